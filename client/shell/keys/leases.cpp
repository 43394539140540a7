/// The actions on leases.
#include "client/shell/keys/actions.hpp"

#include <fmt/format.h>

namespace conclave::shell::keys {

namespace {

unexpected<failure> no_such_lease(std::int64_t id) {
    return failed_as(
        exit_code::no_node,
        fmt::format("{}: there is no such lease; it may have expired", lease_text(id))
    );
}

json lease_json(const json& response) {
    return {
        {"lease_id", lease_text(number_of(response, "ID"))}, {"ttl_s", number_of(response, "TTL")}};
}

} // namespace

outcome<> list_leases(shell& in, gateway& server, const action_request& /*asked*/) {
    const auto listed = server.call("lease/leases", json::object());
    if (!listed) {
        return unexpected{listed.error()};
    }
    for (const json& each : member_of(*listed, "leases")) {
        const std::string id = lease_text(number_of(each, "ID"));
        print_result(in, {{"lease_id", id}}, id);
    }
    return {};
}

outcome<> grant_lease(shell& in, gateway& server, const action_request& asked) {
    const auto granted = server.call_once("lease/grant", {{"TTL", asked.ttl_s}});
    if (!granted) {
        return unexpected{granted.error()};
    }
    print_result(in, lease_json(*granted), lease_text(number_of(*granted, "ID")));
    return {};
}

outcome<> show_lease(shell& in, gateway& server, const action_request& asked) {
    const auto found =
        server.call("lease/timetolive", {{"ID", std::to_string(asked.lease)}, {"keys", true}});
    if (!found) {
        return unexpected{found.error()};
    }
    const std::int64_t left_s = number_of(*found, "TTL");
    const std::int64_t ttl_s = number_of(*found, "grantedTTL");
    if (left_s < 0) {
        return no_such_lease(asked.lease);
    }
    const json& attached = member_of(*found, "keys");
    std::string text =
        fmt::format("expires in {} s of {} s; keys: {}", left_s, ttl_s, attached.size());
    json names = json::array();
    for (const json& each : attached) {
        const bytes key = bytes_of(each);
        text += '\n' + shown(key);
        names.push_back(data_json(key));
    }
    print_result(
        in,
        {{"lease_id", lease_text(asked.lease)},
         {"ttl_s", ttl_s},
         {"expires_in_s", left_s},
         {"keys", std::move(names)}},
        std::move(text)
    );
    return {};
}

outcome<> renew_lease(shell& in, gateway& server, const action_request& asked) {
    const auto renewed = server.call("lease/keepalive", {{"ID", std::to_string(asked.lease)}});
    if (!renewed) {
        return unexpected{renewed.error()};
    }
    if (number_of(*renewed, "TTL") <= 0) {
        return no_such_lease(asked.lease);
    }
    print_result(in, lease_json(*renewed), {});
    return {};
}

outcome<> revoke_lease(shell& /*in*/, gateway& server, const action_request& asked) {
    const auto revoked = server.call_once("lease/revoke", {{"ID", std::to_string(asked.lease)}});
    return revoked ? outcome<>{} : outcome<>{unexpected{revoked.error()}};
}

} // namespace conclave::shell::keys
