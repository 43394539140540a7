/// Parts that answers about etcd clients share.
#pragma once

#include "server/ports/admin/view/server_view.hpp"

#include <nlohmann/json_fwd.hpp>

namespace conclave::admin {

struct lease_facts {
    kv::lease_id id;
    std::int64_t ttl_s = 0;                    ///< 0: there is no such lease
    std::optional<std::int64_t> expires_in_ms; ///< only the leader knows it
    etcd_client client;                        ///< empty if it uses another server
};

/// Core thread.
[[nodiscard]] lease_facts
facts_of_lease(const server_view& view, kv::lease_id id, replica::instant now);

[[nodiscard]] nlohmann::ordered_json lease_id_json(kv::lease_id id);
[[nodiscard]] nlohmann::ordered_json lease_json(const lease_facts& of);
[[nodiscard]] nlohmann::ordered_json key_list_json(const std::vector<bytes>& keys);

/// Sets the members `address` and `user`.
void add_client(nlohmann::ordered_json& to, const etcd_client& of);

[[nodiscard]] nlohmann::ordered_json key_status_json(const key_facts& of);

/// A copy of the statistics of calls.
struct call_report {
    /// Core thread. Unless `shows_keys`, the report contains no key and no prefix.
    call_report(const call_observer& of, bool shows_keys);

    [[nodiscard]] nlohmann::ordered_json top_json() const;
    [[nodiscard]] nlohmann::ordered_json slow_json() const;

    call_totals totals;
    std::vector<replica::top_talkers::talker> hosts;
    std::optional<std::vector<replica::top_talkers::talker>> prefixes;
    std::vector<slow_call> slow; ///< the newest first
};

/// `name`: the member for the name of a talker.
[[nodiscard]] nlohmann::ordered_json
talkers_json(const char* name, const std::vector<replica::top_talkers::talker>& talkers);

} // namespace conclave::admin
