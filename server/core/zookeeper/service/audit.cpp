#include "server/core/zookeeper/service/audit.hpp"

#include "server/core/zookeeper/service/write_type.hpp"
#include "server/core/zookeeper/service/writes.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <conclave/znode_text.hpp>

#include <algorithm>
#include <utility>

namespace conclave::zookeeper {

namespace {

bytes_view node_type_of(opcode type, std::int32_t flags) {
    if (type == opcode::create_container) {
        return "container";
    }
    switch (static_cast<create_mode>(flags)) {
    case create_mode::ephemeral:
        return "ephemeral";
    case create_mode::persistent_sequential:
        return "persistent_sequential";
    case create_mode::ephemeral_sequential:
        return "ephemeral_sequential";
    case create_mode::container:
        return "container";
    case create_mode::persistent_ttl:
        return "persistent_with_ttl";
    case create_mode::persistent_sequential_ttl:
        return "persistent_sequential_with_ttl";
    case create_mode::persistent:
        break;
    }
    return "persistent";
}

bytes text_of(const std::vector<acl_record>& acl) {
    bytes text;
    for (const acl_record& each : acl) {
        text.append(each.scheme.value_or("")).append(":").append(each.id.value_or("")).append(":");
        text += permissions_text(each.permissions);
    }
    return text;
}

template <class Request>
Request read(jute::reader& in) {
    Request request;
    in(request);
    return in.ok() ? request : Request{};
}

audit_event event_of(bytes_view operation, bytes_view path, bytes_view node_type = {}) {
    audit_event made;
    made.operation = operation;
    made.path = path;
    made.node_type = node_type;
    return made;
}

/// Reads one record; nothing for one that is not audited.
std::optional<audit_event> read_event(opcode type, jute::reader& in) {
    switch (write_type_of(type)) {
    case write_type::create:
    case write_type::create2:
    case write_type::create_container: {
        const auto request = read<create_request>(in);
        return event_of("create", request.path, node_type_of(type, request.flags));
    }
    case write_type::create_ttl: {
        const auto request = read<create_ttl_request>(in);
        return event_of("create", request.path, node_type_of(type, request.flags));
    }
    case write_type::remove:
        return event_of("delete", read<delete_request>(in).path);
    case write_type::set_data:
        return event_of("setData", read<set_data_request>(in).path);
    case write_type::set_acl:
    case write_type::multi_set_acl: {
        const auto request = read<set_acl_request>(in);
        audit_event made = event_of("setAcl", request.path);
        made.acl = text_of(request.acl);
        return made;
    }
    case write_type::reconfig:
        return event_of("reconfig", tree::config_path);
    case write_type::check: {
        static_cast<void>(read<check_request>(in));
        return event_of({}, {}); // has its place in a multi, and is not told
    }
    case write_type::check_node:
        static_cast<void>(read<check_node_request>(in));
        return event_of({}, {});
    case write_type::set_metadata:
        return event_of("setMetadata", read<set_metadata_request>(in).path);
    case write_type::other:
        break;
    }
    return std::nullopt;
}

} // namespace

std::vector<audit_event> audit_of_request(opcode type, bytes_view body) {
    std::vector<audit_event> events;
    jute::reader in{body};
    if (type != opcode::multi) {
        if (auto event = read_event(type, in)) {
            events.push_back(*std::move(event));
        }
        return events;
    }
    while (true) {
        multi_header header;
        in(header);
        auto event = in.ok() && !header.done ? read_event(static_cast<opcode>(header.type), in)
                                             : std::nullopt;
        if (!event || !in.ok()) {
            return events;
        }
        events.push_back(*std::move(event));
    }
}

std::vector<audit_event>
audit_of_outcome(std::vector<audit_event> asked, opcode type, const write_result& outcome) {
    const bool failed = outcome.error != errc::ok || !outcome.operations.empty();
    const bool only_checks = !asked.empty() && std::ranges::all_of(asked, [](const auto& each) {
        return each.operation.empty();
    });
    // The heartbeat of a lock's owner is such a multi, and it cannot change anything.
    if (type == opcode::multi && failed && !only_checks) {
        audit_event whole = event_of("multiOperation", {});
        whole.succeeded = false;
        return {std::move(whole)};
    }
    std::vector<audit_event> told;
    for (std::size_t index = 0; index < asked.size(); ++index) {
        audit_event& each = asked[index];
        if (each.operation.empty()) {
            continue;
        }
        each.succeeded = !failed;
        if (!failed && index < outcome.changes.size() && !each.node_type.empty()) {
            each.path = outcome.changes[index].path; // with its sequence number
        }
        told.push_back(std::move(each));
    }
    return told;
}

} // namespace conclave::zookeeper
