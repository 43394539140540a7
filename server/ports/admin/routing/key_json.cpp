#include "server/ports/admin/routing/key_json.hpp"

#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/ports/admin/routing/api_json.hpp"

#include <nlohmann/json.hpp>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

} // namespace

lease_facts facts_of_lease(const server_view& view, kv::lease_id id, replica::instant now) {
    const core::server& server = view.server();
    lease_facts facts;
    facts.id = id;
    facts.ttl_s = view.etcd().keys().find_lease(id).value_or(kv::granted_lease{}).ttl;
    if (const auto* const state = server.is_leading() ? view.etcd().leases().find(id) : nullptr) {
        facts.expires_in_ms =
            replica::between(now.monotonic, state->deadline) / std::chrono::milliseconds{1};
    }
    if (const etcd_client* const client = view.calls().client_of(id)) {
        facts.client = *client;
    }
    return facts;
}

json lease_id_json(kv::lease_id id) {
    return id == kv::lease_id{} ? json(nullptr) : json(kv::lease_text(id));
}

json lease_json(const lease_facts& of) {
    json written{
        {"lease_id", lease_id_json(of.id)},
        {"ttl_s", of.ttl_s},
        {"expires_in_ms", of.expires_in_ms ? json(*of.expires_in_ms) : json(nullptr)}};
    add_client(written, of.client);
    return written;
}

json key_list_json(const std::vector<bytes>& keys) {
    json list = json::array();
    for (const bytes& each : keys) {
        list.push_back(data_json(each));
    }
    return list;
}

void add_client(json& to, const etcd_client& of) {
    to["address"] = of.address.empty() ? json(nullptr) : json(of.address);
    to["user"] = of.user.empty() ? json(nullptr) : json(utf8::replace_invalid(of.user));
}

json key_status_json(const key_facts& of) {
    json written{
        {"has_port", of.has_port}, {"authentication_enabled", of.is_authentication_enabled}};
    for (const auto& [name, value] :
         {std::pair<const char*, std::int64_t>{"key_count", of.key_count},
          {"size_bytes", of.size},
          {"stored_bytes", of.stored_size},
          {"quota_used_bytes", of.quota_used},
          {"quota_bytes", of.quota},
          {"revision", of.revision},
          {"compacted_revision", of.compacted},
          {"lease_count", of.lease_count},
          {"leases_expired_total", of.expired_lease_count},
          {"watcher_count", of.watcher_count},
          {"behind_watcher_count", of.behind_watcher_count}}) {
        written[name] = value;
    }
    return written;
}

json talkers_json(const char* name, const std::vector<replica::top_talkers::talker>& talkers) {
    json list = json::array();
    for (const replica::top_talkers::talker& each : talkers) {
        list.push_back(
            {{name, each.name},
             {"count", each.count},
             {"count_error_max", each.overestimate},
             {"writes", each.writes},
             {"bytes", each.octets}}
        );
    }
    return list;
}

call_report::call_report(const call_observer& of, bool shows_keys)
    : totals(of.totals()), hosts(of.hosts().list()), slow(of.slow().rbegin(), of.slow().rend()) {
    if (shows_keys) {
        prefixes = of.prefixes().list();
        return;
    }
    for (slow_call& each : slow) {
        each.key.clear();
    }
}

json call_report::top_json() const {
    json methods = json::array();
    for (const kv::method_description& each : kv::public_methods()) {
        const call_totals::of_method& counted =
            totals.methods.at(static_cast<std::size_t>(each.what));
        if (counted.count != 0) {
            methods.push_back(
                {{"method", each.name()},
                 {"count", counted.count},
                 {"failed_count", counted.failed_count},
                 {"bytes", counted.size}}
            );
        }
    }
    return {
        {"methods", std::move(methods)},
        {"hosts", talkers_json("host", hosts)},
        {"prefixes", prefixes ? talkers_json("prefix", *prefixes) : json(nullptr)}};
}

json call_report::slow_json() const {
    json list = json::array();
    for (const slow_call& each : slow) {
        const bytes_view error = each.end ? kv::status_of(*each.end).text : "timed out or canceled";
        list.push_back(
            {{"at_ms", each.wall_ms},
             {"method", kv::describe(each.what).name()},
             {"key", each.key.empty() ? json(nullptr) : data_json(each.key)},
             {"address", each.address},
             {"total_ms", std::chrono::duration<double, std::milli>(each.took).count()},
             {"error", each.end == kv::error::none ? json(nullptr) : json(error)}}
        );
    }
    return list;
}

} // namespace conclave::admin
