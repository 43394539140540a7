#include "server/tools/from_etcd/newer_writes.hpp"

#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/tools/from_etcd/etcd_database.hpp"
#include "server/tools/from_etcd/log_replay.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/member_directory.hpp"
#include "server/tools/from_etcd/stored_fields.hpp"

#include <algorithm>

namespace conclave::migration {

std::string writes_after(const std::filesystem::path& snapshot, const etcd_files& member) {
    const mapped_file snapshot_file{snapshot};
    const mapped_file member_file{member.database};
    const etcd_database saved{snapshot_file.content()};
    const etcd_database present{member_file.content()};
    std::int64_t revision = present.newest_revision();
    std::uint64_t auth_revision = present.auth_revision();
    lease_times leases = present.leases();
    const std::vector<kv::alarm_member> alarms = present.alarms();
    bool is_fenced = alarms.size() == 1 && alarms.front().alarm == kv::alarm_type::corrupt;
    const etcd_log log = read_log(member.log, present.applied_index());
    for (const bytes& each : log.requests()) {
        using enum kv::method;
        const std::optional<logged_write> write = write_in(each);
        if (!write) {
            continue;
        }
        if (write->what == set_alarm) {
            is_fenced &= decoded<kv::alarm_request>(write->request, "an alarm").action ==
                         kv::alarm_action::get;
        } else if (kv::changes_access(write->what)) {
            auth_revision += write->what == auth_enable ? 0 : 1;
        } else if (!is_fenced && write->what == lease_grant) {
            leases.try_emplace(decoded<kv::lease_grant_request>(write->request, "a lease").id);
        } else if (!is_fenced) {
            revision +=
                write->what == put || write->what == delete_range || write->what == txn ? 1 : 0;
        }
    }
    const std::int64_t last_saved = saved.newest_revision();
    if (revision != last_saved) {
        return revision > last_saved ? fmt::format("the writes after revision {}", last_saved) : "";
    }
    if (auth_revision > saved.auth_revision()) {
        return "changes of users or roles";
    }
    const lease_times saved_leases = saved.leases();
    const bool has_all_leases = std::ranges::all_of(leases, [&](const auto& each) {
        return saved_leases.contains(each.first);
    });
    return has_all_leases ? "" : "a lease";
}

} // namespace conclave::migration
