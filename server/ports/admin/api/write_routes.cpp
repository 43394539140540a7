/// Of /v1, what changes nodes: through the replica, as a client with a session of its own.
#include "server/ports/admin/facts/values.hpp"
#include "server/ports/admin/http/http_message.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/local_clients.hpp"
#include "server/ports/admin/routing/route_context.hpp"
#include "server/ports/admin/routing/write_log.hpp"

#include <conclave/extensions.hpp>
#include <conclave/identity.hpp>
#include <conclave/znode_text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <limits>
#include <utility>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;
using body_json = nlohmann::json;

/// A request about one node and how its response is told.
struct node_write {
    opcode type{};
    bytes record;
    bytes path;
    std::function<void(const routed_request&, const local_clients::reply&)> tell;
    std::vector<logged_write> parts{}; ///< the operations of a multi
};

/// The operations have the same names as in the audit log.
logged_write describe_write(opcode type, bytes_view path) {
    switch (type) {
    case opcode::set_data:
        return {"setData", "znode", bytes{path}};
    case opcode::set_acl:
        return {"setAcl", "znode", bytes{path}};
    case opcode::remove:
        return {"delete", "znode", bytes{path}};
    default:
        return {"create", "znode", bytes{path}};
    }
}

const std::vector<acl_record>& open_to_everybody() {
    static const std::vector<acl_record> acl{{permission::all, "world", "anyone"}};
    return acl;
}

template <class Record>
bytes encoded(const Record& record) {
    bytes out;
    jute::writer{out}(record);
    return out;
}

/// Carries it out in a session that lasts as long as this takes, if any client could ask for it.
void perform(local_clients& clients, const routed_request& request, node_write what) {
    const routed_request asked = with_write_log(
        request,
        what.type == opcode::multi ? std::move(what.parts)
                                   : std::vector{describe_write(what.type, what.path)}
    );
    if (!clients.fits(what.record)) {
        return asked.exchange->respond(
            problem(413, "the request is larger than jute.maxbuffer allows")
        );
    }
    clients.request_once(
        asked.asked().peer_ip,
        asked.by.who,
        what.type,
        what.record,
        [asked, path = what.path, tell = what.tell](const local_clients::reply& answer) {
            if (answer.error == errc::ok) {
                tell(asked, answer);
            } else {
                respond_error(asked, answer.error, path);
            }
        }
    );
}

/// -1, any version, without the parameter.
std::optional<std::int32_t> version_of(const routed_request& asked) {
    constexpr std::int64_t version_max = std::numeric_limits<std::int32_t>::max();
    const auto version = number_parameter(asked, "version", -1, version_max, -1);
    return version ? std::optional{static_cast<std::int32_t>(*version)} : std::nullopt;
}

void tell_stat(const routed_request& asked, const local_clients::reply& answer) {
    stat about;
    jute::reader{answer.body}(about);
    respond_json(asked, {{"stat", stat_json(about)}});
}

void tell_created(const routed_request& asked, const local_clients::reply& answer) {
    bytes_view path;
    stat about;
    jute::reader{answer.body}(path, about);
    const json told{{"path", path}, {"stat", stat_json(about)}};
    asked.exchange->respond(
        {201,
         "application/json",
         told.dump(-1, ' ', false, json::error_handler_t::replace) + "\n",
         {{"Location", "/v1/znodes" + percent_encoded(path)}}}
    );
}

/// The kinds of nodes that can be made without a session that stays.
std::optional<node_write> creation(const routed_request& asked, const bytes& path) {
    const bytes_view mode = asked.asked().parameter("mode").value_or("persistent");
    const auto ttl = number_parameter(asked, "ttl_ms", 1, ttl_max_ms, 0);
    if (!ttl) {
        return std::nullopt;
    }
    const bytes_view data = asked.asked().body;
    const auto made = [&](opcode type, create_mode kind) {
        const auto flags = static_cast<std::int32_t>(kind);
        bytes record =
            type == opcode::create_ttl
                ? encoded(create_ttl_request{path, data, open_to_everybody(), flags, *ttl})
                : encoded(create_request{path, data, open_to_everybody(), flags});
        return node_write{type, std::move(record), path, tell_created};
    };
    if (mode == "persistent") {
        return *ttl == 0 ? made(opcode::create2, create_mode::persistent)
                         : made(opcode::create_ttl, create_mode::persistent_ttl);
    }
    if (mode == "persistent_sequential") {
        return *ttl == 0 ? made(opcode::create2, create_mode::persistent_sequential)
                         : made(opcode::create_ttl, create_mode::persistent_sequential_ttl);
    }
    if (mode == "container" && *ttl == 0) {
        return made(opcode::create_container, create_mode::container);
    }
    asked.exchange->respond(problem(
        400,
        "the parameter mode must be persistent, persistent_sequential or container; ttl_ms is "
        "not allowed with container. Ephemeral nodes cannot be created over HTTP, because they "
        "need a session"
    ));
    return std::nullopt;
}

/// Takes the reply to a multi of a check and `what`, and answers as if `what` had been sent alone.
void tell_guarded(const routed_request& asked, const node_write& what, bytes_view reply) {
    jute::reader in{reply};
    for (int index = 0; index < 2; ++index) {
        multi_header header;
        in(header);
        std::int32_t code = 0;
        if (header.type == static_cast<std::int32_t>(opcode::error)) {
            in(code);
        }
        if (code != 0) {
            return respond_error(asked, static_cast<errc>(code), what.path);
        }
    }
    local_clients::reply alone;
    alone.body = in.rest();
    what.tell(asked, alone);
}

/// With the parameter czxid, the write fails if the node was deleted and created again.
void perform_guarded(local_clients& clients, const routed_request& asked, node_write what) {
    const std::optional<bytes_view> text = asked.asked().parameter("czxid");
    if (!text) {
        return perform(clients, asked, std::move(what));
    }
    const std::optional<zxid> czxid = parse_zxid(*text);
    if (!czxid) {
        return asked.exchange->respond(
            problem(400, "the parameter czxid must be a zxid, such as 0x100000002")
        );
    }
    const auto header = [](opcode type) {
        return encoded(multi_header{static_cast<std::int32_t>(type), type == opcode::error, -1});
    };
    bytes record = header(opcode::check_node) + encoded(check_node_request{what.path, *czxid}) +
                   header(what.type) + std::exchange(what.record, {}) + header(opcode::error);
    const auto tell = [what](const routed_request& to, const local_clients::reply& answer) {
        tell_guarded(to, what, answer.body);
    };
    perform(
        clients,
        asked,
        {opcode::multi, std::move(record), what.path, tell, {describe_write(what.type, what.path)}}
    );
}

void create_node(local_clients& clients, const routed_request& asked) {
    const bytes& path = asked.tail; // a sequential one may end with a slash: the replica judges it
    if (auto write = creation(asked, path)) {
        perform(clients, asked, *std::move(write));
    }
}

void set_node(local_clients& clients, const routed_request& asked) {
    const std::optional<bytes> path = node_path_of(asked);
    const auto version = path ? version_of(asked) : std::nullopt;
    if (version) {
        const bytes_view data = asked.asked().body;
        perform_guarded(
            clients,
            asked,
            {opcode::set_data, encoded(set_data_request{*path, data, *version}), *path, tell_stat}
        );
    }
}

void delete_node(local_clients& clients, const routed_request& asked) {
    const std::optional<bytes> path = node_path_of(asked);
    const auto version = path ? version_of(asked) : std::nullopt;
    if (version) {
        const auto tell = [](const routed_request& to, const local_clients::reply&) {
            to.exchange->respond({204, "", "", {}});
        };
        perform_guarded(
            clients, asked, {opcode::remove, encoded(delete_request{*path, *version}), *path, tell}
        );
    }
}

// ---- ACLs ----

/// Views into `body`.
std::optional<std::vector<acl_record>> acl_of(const body_json& body) {
    if (!body.is_object() || !body.contains("acl") || !body["acl"].is_array()) {
        return std::nullopt;
    }
    std::vector<acl_record> acl;
    for (const body_json& each : body["acl"]) {
        const bool is_whole = each.is_object() && each.contains("scheme") &&
                              each["scheme"].is_string() && each.contains("id") &&
                              each["id"].is_string() && each.contains("permissions") &&
                              each["permissions"].is_string();
        const auto permissions =
            is_whole ? parse_permissions(each["permissions"].get<std::string>()) : std::nullopt;
        if (!permissions) {
            return std::nullopt;
        }
        acl.push_back(
            {*permissions,
             bytes_view{each["scheme"].get_ref<const std::string&>()},
             bytes_view{each["id"].get_ref<const std::string&>()}}
        );
    }
    return acl;
}

void set_acl(local_clients& clients, const routed_request& asked) {
    const std::optional<bytes> path = node_path_of(asked);
    const auto version = path ? version_of(asked) : std::nullopt;
    if (!version) {
        return;
    }
    const std::optional<body_json> body = parse_body(asked.asked().body);
    const auto acl = body ? acl_of(*body) : std::nullopt;
    if (!acl) {
        return asked.exchange->respond(problem(
            400,
            "the body must be {\"acl\": [{\"scheme\": \"digest\", \"id\": \"NAME:HASH\", "
            "\"permissions\": \"cdrwa\"}]}, with one or more letters of cdrwa"
        ));
    }
    perform(
        clients,
        asked,
        {opcode::set_acl, encoded(set_acl_request{*path, *acl, *version}), *path, tell_stat}
    );
}

// ---- several at once ----

constexpr bytes_view multi_usage =
    "the body must be {\"operations\": [{\"op\": OP, \"path\": PATH, ...}]}, 1 to 1000 of them. OP "
    "is create, set, delete or check; create and set take \"data\": {\"encoding\": \"utf-8\" or "
    "\"base64\", \"value\": TEXT}, all but create take \"version\": N";

/// Nothing if it is malformed; without `data` the node has no octets.
std::optional<bytes> data_of(const body_json& operation) {
    if (!operation.contains("data")) {
        return bytes{};
    }
    const body_json& data = operation["data"];
    if (!data.is_object() || !data.contains("value") || !data["value"].is_string()) {
        return std::nullopt;
    }
    const auto& text = data["value"].get_ref<const std::string&>();
    if (!data.contains("encoding") || data["encoding"] == "utf-8") {
        return text;
    }
    return data["encoding"] == "base64" ? base64_decoded(text) : std::nullopt;
}

/// -1, any version, without one; nothing if it is no version.
std::optional<std::int32_t> node_version_in(const body_json& operation) {
    if (!operation.contains("version")) {
        return -1;
    }
    const body_json& version = operation["version"];
    // The library compares a large unsigned number with a signed one as if it were negative.
    const bool fits = version.is_number_unsigned()
                          ? std::in_range<std::int32_t>(version.get<std::uint64_t>())
                          : version.is_number_integer() && version >= -1;
    return fits ? std::optional{version.get<std::int32_t>()} : std::nullopt;
}

/// Appends one operation, and adds it to `parts` if it is a write; false if it is malformed.
bool append_operation(
    jute::writer& to, std::vector<logged_write>& parts, const body_json& operation
) {
    const bool is_whole = operation.is_object() && operation.contains("op") &&
                          operation.contains("path") && operation["path"].is_string();
    if (!is_whole) {
        return false;
    }
    const bytes_view path = operation["path"].get_ref<const std::string&>();
    const std::optional<std::int32_t> given_version = node_version_in(operation);
    const std::optional<bytes> data = data_of(operation);
    if (!given_version || !data) {
        return false;
    }
    const std::int32_t version = *given_version;
    const auto append = [&](opcode type, const auto& record) {
        to(multi_header{static_cast<std::int32_t>(type), false, -1}, record);
        if (type != opcode::check) {
            parts.push_back(describe_write(type, path));
        }
        return true;
    };
    const body_json& op = operation["op"];
    if (op == "create") {
        return append(opcode::create2, create_request{path, *data, open_to_everybody(), 0});
    }
    if (op == "set") {
        return append(opcode::set_data, set_data_request{path, *data, version});
    }
    if (op == "delete") {
        return append(opcode::remove, delete_request{path, version});
    }
    return op == "check" && append(opcode::check, check_request{path, version});
}

/// The result of each operation; for those of a failed one the codes.
json multi_results(bytes_view body, bool& succeeded) {
    json results = json::array();
    jute::reader in{body};
    while (true) {
        multi_header header;
        in(header);
        if (!in.ok() || header.done) {
            return results;
        }
        if (header.type == -1) {
            std::int32_t code = 0;
            in(code);
            succeeded = false;
            results.push_back({{"error", name(static_cast<errc>(code))}});
            continue;
        }
        json told = json::object();
        const auto type = static_cast<opcode>(header.type);
        if (type == opcode::create2) {
            bytes_view path;
            in(path);
            told["path"] = path;
        }
        if (type == opcode::create2 || type == opcode::set_data) {
            stat about;
            in(about);
            told["stat"] = stat_json(about);
        }
        results.push_back(std::move(told));
    }
}

void tell_multi(const routed_request& asked, const local_clients::reply& answer) {
    constexpr unsigned conflict = 409;
    bool succeeded = true;
    const json results = multi_results(answer.body, succeeded);
    respond_json(
        asked, {{"succeeded", succeeded}, {"results", results}}, succeeded ? 200 : conflict
    );
}

void multi(local_clients& clients, const routed_request& asked) {
    constexpr std::size_t count_max = 1000;
    const body_json body = parse_body(asked.asked().body).value_or(nullptr);
    const bool is_list = body.is_object() && body.contains("operations") &&
                         body["operations"].is_array() && !body["operations"].empty() &&
                         body["operations"].size() <= count_max;
    bytes record;
    jute::writer to{record};
    std::vector<logged_write> parts;
    bool is_whole = is_list;
    if (is_list) {
        for (const body_json& each : body["operations"]) {
            is_whole = is_whole && append_operation(to, parts, each);
        }
    }
    if (!is_whole) {
        return asked.exchange->respond(problem(400, multi_usage));
    }
    to(multi_header{-1, true, -1});
    perform(
        clients,
        asked,
        {opcode::multi, std::move(record), "one of the operations", tell_multi, std::move(parts)}
    );
}

} // namespace

void add_write_routes(route_table& to, local_clients& clients) {
    constexpr std::size_t data_size_max = std::size_t{1} << 20U;
    constexpr std::size_t multi_size_max = std::size_t{2} << 20U;
    const auto add = [&](bytes_view method, bytes_view path, auto serve, std::size_t size_max) {
        to.add(
            {bytes{method},
             bytes{path},
             operation::write_node,
             [&clients, serve](const routed_request& asked) { serve(clients, asked); },
             size_max}
        );
    };
    add("POST", "/v1/znodes/*", create_node, data_size_max);
    add("PUT", "/v1/znodes/*", set_node, data_size_max);
    add("DELETE", "/v1/znodes/*", delete_node, 0);
    add("PUT", "/v1/acls/*", set_acl, data_size_max);
    add("POST", "/v1/multi", multi, multi_size_max);
}

} // namespace conclave::admin
