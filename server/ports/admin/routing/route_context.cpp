#include "server/ports/admin/routing/route_context.hpp"

#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/pretty_json.hpp"

#include <conclave/path.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <utility>

namespace conclave::admin {

namespace {

struct error_answer {
    errc code;
    unsigned status;
    bytes_view what;
};

constexpr error_answer error_answers[] = {
    {errc::no_node, 404, "no such node"},
    {errc::no_auth, 403, "permission denied by the ACL (try a name and password)"},
    {errc::bad_version,
     412,
     "version mismatch, the node has another one or was replaced: read it again"},
    {errc::node_exists, 409, "the node already exists"},
    {errc::not_empty, 409, "the node has children, delete them first"},
    {errc::no_children_for_ephemerals, 409, "an ephemeral node cannot have children"},
    {errc::bad_arguments, 400, "invalid path or arguments"},
    {errc::invalid_acl, 422, "invalid ACL"},
    {errc::quota_exceeded, 507, "quota exceeded"},
    {errc::reconfig_disabled, 403, "reconfiguration is disabled (reconfigEnabled is not set)"},
    {errc::reconfig_in_progress, 409, "another reconfiguration is in progress, retry later"},
    {errc::new_config_no_quorum, 409, "no quorum of the new members is connected"},
    {errc::unimplemented, 409, "TTL nodes are disabled (extendedTypesEnabled is not set)"},
    {errc::marshalling_error,
     503,
     "the leader runs an earlier release, or finds the write too large"},
    {errc::not_read_only, 503, "writes are refused, see /readyz"},
    {errc::connection_loss,
     503,
     "the server could not complete the request, see /readyz; it may or may not have been "
     "executed"},
};

} // namespace

void note(
    const audit_port& audit,
    const http_request& asked,
    const identities& by,
    bytes_view operation,
    bytes target,
    bool succeeded
) {
    if (!audit) {
        return;
    }
    replica::audit_event event;
    event.operation = operation;
    event.who = by;
    for (identity& each : event.who) {
        each.id = each.scheme == "super" && each.id.empty() ? "operator" : each.id;
    }
    if (event.who.empty()) {
        event.who.push_back({"ip", asked.peer_ip});
    }
    event.tenant = asked.certified_tenant;
    event.target = std::move(target);
    event.succeeded = succeeded;
    audit(std::move(event));
}

void respond_json(const routed_request& to, const nlohmann::ordered_json& body, unsigned status) {
    to.exchange->respond({status, "application/json", compact(body) + "\n", {}});
}

http_response refusal_without_data(bool is_witness) {
    if (is_witness) {
        return problem(503, fmt::format("{}; use another server", witness_text));
    }
    return problem(
        503,
        "this server has not received the data of its ensemble yet: use another server, or wait "
        "until this one is ready"
    );
}

void respond_error(const routed_request& to, errc failed, bytes_view path) {
    for (const error_answer& each : error_answers) {
        if (each.code == failed) {
            return to.exchange->respond(
                problem(each.status, fmt::format("{}: {} ({})", each.what, path, name(failed)))
            );
        }
    }
    to.exchange->respond(problem(500, fmt::format("{}: {}", name(failed), path)));
}

std::optional<std::int64_t> number_parameter(
    const routed_request& of,
    bytes_view name,
    std::int64_t low,
    std::int64_t high,
    std::int64_t fallback
) {
    const std::optional<bytes_view> text = of.asked().parameter(name);
    if (!text) {
        return fallback;
    }
    const std::optional<std::int64_t> value = text::to_number<std::int64_t>(*text);
    if (!value || *value < low || *value > high) {
        of.exchange->respond(problem(
            400, fmt::format("the parameter {} must be a number from {} to {}", name, low, high)
        ));
        return std::nullopt;
    }
    return value;
}

std::optional<std::int64_t> page_limit(const routed_request& of) {
    constexpr std::int64_t most = 1000;
    constexpr std::int64_t fallback = 100;
    return number_parameter(of, "limit", 1, most, fallback);
}

std::optional<bytes> node_path_of(const routed_request& asked) {
    if (!path::is_valid(asked.tail)) {
        asked.exchange->respond(problem(
            400,
            "invalid node path: a component must not be empty, the path must not end with a slash, "
            "and control characters are not allowed"
        ));
        return std::nullopt;
    }
    return asked.tail;
}

std::optional<session_id> session_id_of(const routed_request& asked) {
    if (const std::optional<std::int64_t> number = parse_hex(bytes_view{asked.tail}.substr(1))) {
        return session_id{*number};
    }
    asked.exchange->respond(problem(400, "invalid session id; it must be hexadecimal, such as 0x1f")
    );
    return std::nullopt;
}

} // namespace conclave::admin
