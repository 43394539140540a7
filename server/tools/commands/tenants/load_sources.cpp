#include "server/tools/commands/tenants/load_sources.hpp"

#include "server/disk/archive/tenant_export.hpp"
#include "server/tools/commands/backup_command.hpp"
#include "server/tools/commands/import_source.hpp"
#include "server/tools/commands/progress_display.hpp"
#include "server/tools/from_etcd/etcd_import.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/refusal.hpp"
#include "server/tools/maintenance/progress.hpp"
#include "server/tools/maintenance/times.hpp"

#include <conclave/output.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace conclave {

namespace {

namespace fs = std::filesystem;
using migration::or_refuse;

bool is_backup(const fs::path& given) {
    return fs::exists(given / "backup.json") ||
           (fs::is_regular_file(given) &&
            migration::beginning_of(given).starts_with(store::snapshot_magic));
}

bool is_etcd_log(const fs::path& given) {
    return fs::is_directory(given) &&
           std::ranges::any_of(fs::directory_iterator{given}, [](const fs::directory_entry& each) {
               return each.path().extension() == ".wal";
           });
}

/// The import of one system has an empty state for the other, which is left out.
void copy(
    core::tenant_state& from,
    bool has_nodes,
    bool has_keys,
    maintenance::tenant_copy& to,
    source_facts& facts
) {
    maintenance::progress::current().begin(
        "copying", from.znodes.nodes().data_size() + from.keys.stored_size()
    );
    from.keys.save(); // its unfinished orders were finished in memory
    archive::tenant_export exported{from.rows, from.znodes.nodes()};
    while (exported.next([&](rows::table in, bytes_view key, bytes_view value) {
        if (rows::facts_of(in).owner == rows::table_owner::etcd ? has_keys : has_nodes) {
            to.add(in, key, value);
        }
    })) {
    }
    facts.of_nodes = has_nodes ? from.znodes.nodes().current_digest() : facts.of_nodes;
    facts.of_keys = has_keys ? from.keys.digest() : facts.of_keys;
}

std::unique_ptr<maintenance::backup_state>
open_backup(const load_sources& from, const fs::path& at) {
    using namespace maintenance;
    if (fs::is_regular_file(from.backup)) {
        return or_refuse(backup_state::load_file(from.backup, at));
    }
    warn_of_unlisted_files(from.backup);
    const auto opened =
        or_refuse(backup_directory::open(from.backup, backup_directory::purpose::reading));
    or_refuse(holds(opened, from.target));
    return or_refuse(backup_state::build(opened, from.target, at));
}

/// @return the report
std::string read_backup(
    const load_sources& from,
    const std::string& tenant,
    const fs::path& at,
    maintenance::tenant_copy& into,
    source_facts& facts
) {
    const progress_display display;
    const auto backup = open_backup(from, at);
    const core::applied_state& all = backup->state();
    // The backup of one tenant has it as `default`. That of a whole cluster has its members.
    const bool is_of_one = all.members().stable.members.empty() && !all.has_tenants();
    const bool has_had_tenants = all.listed_tenants().newest() != tenant_id{};
    const std::string name = !from.tenant_in_backup.empty()  ? from.tenant_in_backup
                             : is_of_one || !has_had_tenants ? std::string{default_tenant}
                                                             : tenant;
    core::tenant_state& chosen = *or_refuse(backup->find_tenant(name, "--from"));
    copy(chosen, true, true, into, facts);
    facts.seen = chosen.znodes.shown(all.last_applied().at);
    facts.is_old = from.target.at || from.target.time_ms;
    facts.names_tenant = name == tenant || is_of_one || !from.tenant_in_backup.empty();
    facts.cluster =
        fmt::format("{:02x}", fmt::join(cluster_id_of(all.password_key().value_or(secret{})), ""));
    return fmt::format(
        "read {}the backup as of zxid {} ({})\n{}",
        is_of_one ? "" : fmt::format("the tenant {} of ", name),
        to_string(all.last_applied().at),
        maintenance::iso_time(all.history().time_ms),
        backup->note()
    );
}

/// @return the exit code
int read_imported(
    const load_sources& from,
    bool has_nodes,
    const fs::path& at,
    maintenance::tenant_copy& into,
    source_facts& facts
) {
    const std::vector<std::string>& files = has_nodes ? from.of_zookeeper : from.of_etcd;
    const std::string log = files.size() > 1 ? files.back() : "";
    if (const int code =
            import_source({files.front(), log, {at.string(), {}}, from.is_snapshot_only});
        code != 0) {
        return code;
    }
    const progress_display display;
    const auto opened =
        or_refuse(maintenance::checkpoint_builder::open(at / "conclave/checkpoint"));
    core::applied_state all{opened->rows()};
    copy(*all.find_tenant(default_tenant), has_nodes, !has_nodes, into, facts);
    facts.seen = has_nodes ? all.last_applied().at : facts.seen;
    facts.is_old |= all.history().awaits_jump;
    return 0;
}

} // namespace

std::string load_sources::classify(const std::vector<std::string>& given) {
    for (const std::string& each : given) {
        if (std::error_code failed; !fs::exists(each, failed)) {
            return fmt::format(
                "cannot read {}: {}",
                each,
                failed ? failed.message() : "there is no such file or directory"
            );
        }
        if (is_backup(each)) {
            backup = each;
        } else {
            (migration::find_etcd_files(each) || is_etcd_log(each) ? of_etcd : of_zookeeper)
                .push_back(each);
        }
    }
    const bool has_two_etcds =
        of_etcd.size() > 2 || (of_etcd.size() == 2 && !is_etcd_log(of_etcd.back()));
    if ((!backup.empty() && given.size() > 1) || of_zookeeper.size() > 2 || has_two_etcds) {
        return "a tenant takes one backup, or one ZooKeeper and one etcd. If a server has its log "
               "in "
               "another directory, name that after its data";
    }
    const bool selects = target.at || target.time_ms;
    if ((selects && !fs::is_directory(backup)) || (!tenant_in_backup.empty() && backup.empty())) {
        return "--to-time, --to-zxid and --from need the directory of a backup";
    }
    return {};
}

result<source_facts, int> read_sources(
    const load_sources& from,
    const std::string& tenant,
    const fs::path& scratch,
    maintenance::tenant_copy& into
) {
    source_facts facts;
    const fs::path at = scratch / "source";
    if (!from.backup.empty()) {
        fmt::print("{}", read_backup(from, tenant, at, into, facts));
        fs::remove_all(at);
    }
    for (const auto* const files : {&from.of_zookeeper, &from.of_etcd}) {
        const bool has_nodes = files == &from.of_zookeeper;
        if (const int code = files->empty() ? 0 : read_imported(from, has_nodes, at, into, facts)) {
            return unexpected{code};
        }
        fs::remove_all(at);
    }
    return facts;
}

} // namespace conclave
