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

subtree_file_writer::subtree_file_writer(std::ostream& to, bytes_view root) : to_(to) {
    to_ << R"({"format": ")" << format_name << R"(", "version": )" << format_version
        << R"(, "root": )" << json(root).dump() << ", \"nodes\": [\n";
}

void subtree_file_writer::add(
    bytes_view path,
    bytes_view mode,
    std::int64_t ttl_ms,
    const json& acl,
    std::optional<bytes_view> data
) {
    json line{{"path", path}, {"mode", mode}};
    if (mode == "ttl") {
        line["ttl_ms"] = ttl_ms;
    }
    line["acl"] = acl;
    line["data"] = data_json(data);
    to_ << (is_first_ ? "" : ",\n") << line.dump();
    is_first_ = false;
}

void subtree_file_writer::finish() {
    to_ << "\n]}\n";
}

} // namespace conclave
