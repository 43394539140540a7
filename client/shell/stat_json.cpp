#include "client/shell/stat_json.hpp"

#include "client/shell/access_text.hpp"
#include "client/shell/data_text.hpp"

#include <conclave/znode_text.hpp>

#include <fmt/format.h>

namespace conclave::shell {

const json& member_of(const json& object, std::string_view name) {
    static const json nothing;
    const auto found = object.find(std::string{name});
    return found == object.end() ? nothing : *found;
}

std::string text_of(const json& object, std::string_view name) {
    const json& value = member_of(object, name);
    return value.is_string() ? value.get<std::string>() : std::string{};
}

json stat_json(const client::node_stat& of) {
    const stat plain{
        of.czxid,
        of.mzxid,
        of.ctime.time_since_epoch().count(),
        of.mtime.time_since_epoch().count(),
        of.version.value,
        of.cversion.value,
        of.aversion.value,
        of.ephemeral_owner,
        of.data_length,
        of.num_children,
        of.pzxid};
    return conclave::stat_json(plain);
}

json acl_json(const client::acl& entries) {
    json text = json::array();
    for (const client::acl_entry& entry : entries) {
        text.push_back(acl_entry_json(entry.who.scheme, entry.who.id, entry.permissions));
    }
    return text;
}

outcome<bytes> parse_data(const json& written) {
    if (!written.is_object() || !written.contains("value")) {
        return failed_because("data is no object with the members encoding and value");
    }
    if (!written["value"].is_string()) {
        return failed_because(fmt::format(
            "the value is of type {}, not a string: put it in double quotes, or write \"data\": "
            "null for a node without data",
            written["value"].type_name()
        ));
    }
    const std::string encoding = text_of(written, "encoding");
    if (encoding == "utf-8") {
        return text_of(written, "value");
    }
    auto data = encoding == "base64" ? parse_base64(text_of(written, "value")) : std::nullopt;
    if (!data) {
        return failed_because("data is neither of encoding utf-8 nor valid base64");
    }
    return *std::move(data);
}

outcome<client::acl> parse_acl_json(const json& written) {
    client::acl entries;
    if (!written.is_array()) {
        return failed_because("acl is no array");
    }
    for (const json& line : written) {
        const bool has_letters = member_of(line, "permissions").is_string();
        const auto permissions =
            has_letters ? parse_permissions(text_of(line, "permissions")) : std::nullopt;
        if (!permissions) {
            return failed_because("acl has an entry without permissions of the letters cdrwa");
        }
        if (text_of(line, "scheme").empty() || (line.contains("id") && !line["id"].is_string())) {
            return failed_because("acl has an entry whose scheme or id is not a string");
        }
        entries.emplace_back(*permissions, text_of(line, "scheme"), text_of(line, "id"));
    }
    return entries;
}

} // namespace conclave::shell
