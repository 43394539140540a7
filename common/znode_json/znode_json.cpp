#include "common/znode_json/znode_json.hpp"

#include <conclave/identity.hpp>
#include <conclave/path.hpp>
#include <conclave/znode_text.hpp>

#include <nlohmann/json.hpp>

#include <ostream>

namespace conclave {

using json = nlohmann::ordered_json;

json stat_json(const stat& of) {
    json members;
    for (const named_value& each : stat_members(of)) {
        std::visit([&](const auto& value) { members[bytes{each.name}] = value; }, each.value);
    }
    return members;
}

json data_json(std::optional<bytes_view> data, bool prefers_base64) {
    if (!data) {
        return nullptr;
    }
    if (!prefers_base64 && utf8::is_valid(*data)) {
        return {{"encoding", "utf-8"}, {"value", *data}};
    }
    return {{"encoding", "base64"}, {"value", base64(*data)}};
}

json acl_entry_json(bytes_view scheme, bytes_view id, std::int32_t permissions) {
    return {{"scheme", scheme}, {"id", id}, {"permissions", permissions_text(permissions)}};
}

bytes_view mode_name(create_mode mode) {
    switch (mode) {
    case create_mode::ephemeral:
        return "ephemeral";
    case create_mode::container:
        return "container";
    case create_mode::persistent_ttl:
        return "ttl";
    default:
        return "persistent";
    }
}

void add_metadata(json& to, const lifetime& life, std::optional<std::uint32_t> next_sequence) {
    to["mode"] = mode_name(life.mode);
    if (life.mode == create_mode::persistent_ttl) {
        to["ttl_ms"] = life.ttl_ms;
    }
    if (next_sequence) {
        to["next_sequence"] = *next_sequence;
    }
}

subtree_file_writer::subtree_file_writer(std::ostream& to, bytes_view root) : to_(to) {
    to_ << R"({"format": ")" << format_name << R"(", "version": )" << format_version
        << R"(, "root": )" << json(root).dump() << ", \"nodes\": [\n";
}

void subtree_file_writer::add(
    bytes_view path,
    const lifetime& life,
    std::optional<std::uint32_t> next_sequence,
    const json& acl,
    std::optional<bytes_view> data
) {
    json line{{"path", path}};
    add_metadata(line, life, next_sequence);
    line["acl"] = acl;
    line["data"] = data_json(data);
    to_ << (is_first_ ? "" : ",\n") << line.dump();
    is_first_ = false;
}

void subtree_file_writer::finish() {
    to_ << "\n]}\n";
}

} // namespace conclave
