#include "server/core/etcd/kv/state/revision_jump.hpp"
#include "server/core/etcd/kv/state/space_needed.hpp"
#include "server/core/zab/clock_epoch.hpp"
#include "server/disk/pacing/paced_writeback.hpp"
#include "server/tools/commands/admin_arguments.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/data_arguments.hpp"
#include "server/tools/commands/progress_display.hpp"
#include "server/tools/commands/tenants/load_sources.hpp"
#include "server/tools/commands/tenants/load_transfer.hpp"
#include "server/tools/from_etcd/key_copy.hpp"
#include "server/tools/maintenance/progress.hpp"
#include "server/tools/maintenance/temporary_directory.hpp"

#include <conclave/output.hpp>

#include <fmt/format.h>

#include <thread>

namespace conclave {

namespace {

struct load_order {
    std::string tenant;
    load_sources from;
    bool replaces = false;
    bool is_dry_run = false;
};

/// Returns a revision above all that clients may have seen, also those that the old tenant still
/// makes during the load. It stays with the clock if it can, so that a later restore exceeds it.
std::int64_t revision_after(std::int64_t seen) {
    using namespace std::chrono;
    constexpr std::int64_t per_ms = kv::revisions_per_epoch / 1000;
    constexpr std::int64_t margin = 2 * entries::tenant_load::revision_margin;
    const std::int64_t now_ms = system_clock::now().time_since_epoch() / 1ms;
    const epoch now = zab::epoch_at(now_ms);
    const std::int64_t of_clock = now.value * kv::revisions_per_epoch + now_ms % 1000 * per_ms;
    if (seen > of_clock) {
        return seen + kv::revisions_to_skip(seen, now);
    }
    std::this_thread::sleep_for(milliseconds{(seen + margin - of_clock) / per_ms});
    return std::max(of_clock, seen + margin);
}

/// The earlier revisions count as compacted, so that watchers list again.
void skip_revisions(maintenance::tenant_copy& of, std::int64_t of_old_tenant) {
    maintenance::progress::current().begin("compacting the history");
    migration::key_copy keys{of.rows(), [&of] {
                                 of.save_if_large();
                             }};
    keys.compact(revision_after(std::max(keys.state().revision(), of_old_tenant)));
    keys.state().save();
}

/// Verifies the copy against its sources, and returns the facts for its publication.
entries::tenant_load settle(
    maintenance::tenant_copy& copy, const source_facts& source, const load_target& old, bool rewinds
) {
    const progress_display display;
    copy.verify(source.of_nodes);
    if (source.of_keys && copy.state().keys.digest() != *source.of_keys) {
        throw std::runtime_error{"the digest of the keys differs from that of the source"};
    }
    if (rewinds && (copy.state().keys.is_active() || old.revision > 1)) {
        skip_revisions(copy, old.revision);
    }
    const kv::state keys{copy.rows()};
    entries::tenant_load facts;
    facts.size = copy.state().znodes.nodes().stored_size() + keys.stored_size();
    keys.for_each_lease([&](const kv::granted_lease&) { facts.size += kv::lease_size; });
    facts.revision = keys.revision();
    facts.seen = source.seen;
    facts.rewinds = rewinds;
    return facts;
}

int load(const load_order& order, load_transfer& to) {
    const load_target old = to.describe_target();
    if (old.has_data && !order.replaces) {
        return failure(
            fmt::format("the tenant {} has data: add --replace to replace it", order.tenant)
        );
    }
    // A server on this machine may have its log on the disk of the temporary files.
    pacing::log_activity of_a_server;
    of_a_server.begin_sync();
    pacing::io_pacer pacer{of_a_server, 4 * pacing::transfer_rate};
    const pacing::paced_writeback writeback{pacer};
    const auto scratch = migration::or_refuse(maintenance::temporary_directory::make());
    maintenance::tenant_copy copy{
        scratch.path() / "copy", maintenance::tenant_copy::form::of_further_tenant};
    const auto source = read_sources(order.from, order.tenant, scratch.path(), copy);
    if (!source) {
        return source.error();
    }
    if (source->seen.in_epoch() > entries::tenant_load::epoch_max) {
        return failure(fmt::format(
            "the zxid {} of the source leaves too few epochs for a tenant: use conclaved import",
            to_string(source->seen)
        ));
    }
    const bool is_own_backup = std::ranges::contains(old.own_backups, source->cluster);
    if (is_own_backup && !source->names_tenant) {
        return failure(fmt::format(
            "the tenant {} did not exist at that time. To load the tenant default, add --from "
            "default",
            order.tenant
        ));
    }
    const bool rewinds = old.has_data || source->is_old || is_own_backup;
    entries::tenant_load facts = settle(copy, *source, old, rewinds);
    facts.replaces_data = order.replaces;
    if (facts.size > old.size_max) {
        return failure(fmt::format(
            "the data has {1} bytes, and the tenant {0} may have {2}: raise that with conclave "
            "tenant set {0} --bytes",
            order.tenant,
            facts.size,
            old.size_max
        ));
    }
    if (!order.is_dry_run) {
        const progress_display display;
        maintenance::progress::current().begin("sending", facts.size);
        to.send(old.id, copy.rows(), facts);
    }
    fmt::print(
        "{} {} znodes and {} keys, {} bytes, into the tenant {}, verified; its revision {} {}\n{}",
        order.is_dry_run ? "a load would put" : "loaded",
        copy.state().znodes.nodes().node_count() - 1,
        copy.state().keys.key_count(),
        facts.size,
        order.tenant,
        order.is_dry_run ? "would be" : "is",
        facts.revision,
        rewinds ? "this ends its sessions and the history of its keys, so watchers list again\n"
                : ""
    );
    return EXIT_SUCCESS;
}

} // namespace

int run_load(int count, char** values) {
    load_order order;
    admin_arguments admin;
    target_arguments target;
    std::vector<std::string> sources;
    CLI::App command{
        "Load a tenant of a running cluster from the files of a stopped ZooKeeper or etcd, or from "
        "a backup. The data is verified, staged invisibly and published at once. The command needs "
        "twice its size in TMPDIR. `conclave tenant load` runs it, and finds the servers.",
        "conclaved load"};
    command.add_option("tenant", order.tenant, "The tenant, which must exist")
        ->required()
        ->option_text("TENANT");
    command
        .add_option(
            "sources",
            sources,
            "A backup of Conclave; or ZooKeeper's zoo.cfg or dataDir and dataLogDir, and etcd's "
            "snapshot or data directory"
        )
        ->required()
        ->option_text("SOURCE...");
    command.add_flag(
        "--replace", order.replaces, "Replace all znodes and keys that the tenant has"
    );
    command.add_flag(
        "--dry-run", order.is_dry_run, "Read and verify the sources, and change nothing"
    );
    add_option(
        command,
        "--from",
        "TENANT",
        order.from.tenant_in_backup,
        "The tenant in the backup. Default: the one of the same name"
    );
    command.add_flag(
        "--snapshot-only",
        order.from.is_snapshot_only,
        "Read the newest snapshot of ZooKeeper or etcd without its log. Later changes are lost"
    );
    target.add_options(command);
    admin.add_options(command);
    command.footer(
        "Examples:\n"
        "  conclaved load red /var/lib/zookeeper etcd-snapshot.db\n"
        "  conclaved load red --replace --to-time 2026-11-27T20:15:03Z /backup/conclave\n\n"
        "Exit codes: 0 success, 1 the load failed, 2 an argument is wrong."
    );
    if (const auto done = parse(command, "[OPTIONS] TENANT SOURCE...", count, values)) {
        return *done;
    }
    if (order.tenant == default_tenant) {
        return usage_error(
            "the tenant default cannot be replaced while the cluster runs: load another tenant, or "
            "use conclaved import or conclaved restore"
        );
    }
    const auto servers = admin.servers();
    for (const std::string& problem :
         {objection_to_tenant_name(order.tenant).value_or(""),
          servers ? "" : servers.error(),
          target.parse(command, order.from.target),
          order.from.classify(sources)}) {
        if (!problem.empty()) {
            return usage_error(problem);
        }
    }
    load_transfer transfer{*servers, order.tenant};
    return load(order, transfer);
}

} // namespace conclave
