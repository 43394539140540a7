#include "server/tools/from_etcd/new_directory.hpp"

#include "server/core/applied_state.hpp"
#include "server/core/etcd/kv/state/access_table.hpp"
#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/disk/archive/sha256.hpp"
#include "server/tools/maintenance/founding.hpp"
#include "server/tools/maintenance/progress.hpp"
#include "server/tools/maintenance/snapshot_file.hpp"
#include "server/tools/preflight/free_space.hpp"

namespace conclave::migration {

namespace {

/// The digest alone would not do: operators can see it without the right to read any key.
bytes make_secret(secret_origin origin, rows::write_buffer& tables, const rows::digest& sum) {
    archive::sha256 hash;
    bytes fields;
    const auto add = [&](const auto&... values) {
        fields.clear();
        jute::writer{fields}(values...);
        hash.add(fields);
        return true;
    };
    add(sum.high, sum.low);
    if (origin == secret_origin::random) {
        add(maintenance::founding::draw_number(), maintenance::founding::draw_number());
    } else {
        tables.scan(rows::table::kv_access, {}, add);
        kv::event_table{tables}.for_each_head({}, [&](const auto& at, const auto& change) {
            return add(at.revision, change.key, change.value_hash);
        });
    }
    return hash.finish().substr(0, sizeof(secret));
}

std::string content_text(const core::applied_state& of) {
    const kv::state& keys = of.keys();
    std::size_t lease_count = 0;
    keys.for_each_lease([&](const kv::granted_lease&) { ++lease_count; });
    return fmt::format(
        "{} keys, {} leases, {} users and {} roles as of revision {}\n"
        "the history begins at revision {}; authentication is {}\n"
        "digest {}\n",
        keys.key_count(),
        lease_count,
        keys.access().users().size(),
        keys.access().roles().size(),
        keys.revision(),
        std::max<std::int64_t>(keys.compacted(), 1),
        keys.access().is_enabled() ? "enabled" : "disabled",
        maintenance::digest_text(of.digest().high, of.digest().low)
    );
}

} // namespace

new_directory::new_directory(const maintenance::data_place& where)
    : founding_(or_refuse(maintenance::founding::begin(files_, where))) {
    clear();
}

void new_directory::clear() {
    keys_.reset();
    checkpoint_.reset();
    std::filesystem::remove_all(founding_->checkpoint_path());
    checkpoint_ = or_refuse(maintenance::checkpoint_builder::open(founding_->checkpoint_path()));
}

void new_directory::put(rows::table in, bytes_view key, bytes_view value) {
    checkpoint_->rows().put(in, key, value);
    after_change();
}

key_copy& new_directory::keys() {
    return keys_ ? *keys_ : keys_.emplace(checkpoint_->rows(), [this] { after_change(); });
}

void new_directory::after_change() {
    maintenance::progress::current().stop_if_interrupted();
    if (checkpoint_->has_much_to_save()) {
        flush();
    }
}

void new_directory::flush() {
    if (keeps_space_free_) { // Pages may be half empty, and a commit keeps those that it replaces.
        const auto size = static_cast<std::int64_t>(3 * checkpoint_->rows().active_size());
        preflight::require_space(founding_->checkpoint_path(), size);
    }
    or_refuse(checkpoint_->save());
}

std::string new_directory::finish(secret_origin origin, epoch used) {
    keys().compact(keys().state().compacted()); // removes the rows that it has left
    keys().state().save();
    if (origin != secret_origin::first_leader) { // such a member keeps the limit that etcd had
        keys().note_large_values();
    }
    std::string report;
    zxid last;
    {
        core::applied_state whole{checkpoint_->rows(), maintenance::founding::draw_number()};
        replica::history_row history =
            maintenance::imported_history(zxid{epoch{1}, 1}, whole.digest(), 0);
        if (origin != secret_origin::first_leader) {
            history.password_key = make_secret(origin, checkpoint_->rows(), whole.digest());
        }
        history.awaits_jump = is_restored_;
        whole.save(history);
        last = history.applied.at.at;
        report = content_text(whole);
    }
    if (is_restored_) {
        report += "the first leader skips all revisions that clients may have seen, and compacts "
                  "the history\n";
    }
    for (const std::string& each : keys().notes()) {
        report += fmt::format("note: {}\n", each);
    }
    flush();
    keys_.reset();
    checkpoint_.reset();
    or_refuse(founding_->finish(last, std::max(used, last.in_epoch())));
    return report;
}

} // namespace conclave::migration
