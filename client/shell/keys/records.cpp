#include "client/shell/keys/records.hpp"

#include <conclave/control_characters.hpp>
#include <conclave/identity.hpp>
#include <conclave/path.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

namespace conclave::shell::keys {

std::int64_t number_of(const json& object, const char* name) {
    const json& value = member_of(object, name);
    return value.is_number_integer()
               ? value.get<std::int64_t>()
               : text::to_number<std::int64_t>(text_of(object, name)).value_or(0);
}

bytes bytes_of(const json& value) {
    return value.is_string() ? base64_decoded(value.get<std::string>()).value_or("") : bytes{};
}

std::int64_t revision_of(const json& response) {
    return number_of(member_of(response, "header"), "revision");
}

record record_of(const json& key_value) {
    return {
        bytes_of(member_of(key_value, "key")),
        bytes_of(member_of(key_value, "value")),
        number_of(key_value, "create_revision"),
        number_of(key_value, "mod_revision"),
        number_of(key_value, "version"),
        number_of(key_value, "lease")};
}

std::optional<record> first_record(const json& response) {
    const json& found = member_of(response, "kvs");
    return found.empty() ? std::nullopt : std::optional{record_of(found.front())};
}

json range_of(bytes_view key, bool is_prefix) {
    if (!is_prefix) {
        return {{"key", base64(key)}};
    }
    constexpr bytes_view unbounded{"\0", 1};
    bytes end{key.substr(0, key.find_last_not_of('\xff') + 1)};
    if (end.empty()) {
        end = unbounded;
    } else {
        ++end.back();
    }
    return {{"key", base64(key.empty() ? unbounded : key)}, {"range_end", base64(end)}};
}

std::string lease_text(std::int64_t id) {
    return fmt::format("{:016x}", static_cast<std::uint64_t>(id));
}

outcome<std::int64_t> parse_lease(std::string_view text) {
    const auto id = text::to_number<std::uint64_t>(text.substr(text.starts_with("0x") ? 2 : 0), 16);
    if (!id) {
        return misused(fmt::format(
            "\"{}\" is not the id of a lease: expected hexadecimal digits, as kv lease list shows "
            "them",
            text::printable(text)
        ));
    }
    return static_cast<std::int64_t>(*id);
}

std::string shown(bytes_view data) {
    if (utf8::is_valid(data)) {
        // The line separators stay as they are in a pipe. The screen escapes them on a terminal.
        return text::with_byte_escapes(data, "\t\u2028\u2029");
    }
    std::string escaped;
    for (const char each : data) {
        escaped += text::printable({&each, 1});
    }
    return escaped;
}

json record_json(const record& of) {
    return {
        {"key", data_json(of.key)},
        {"value", of.version == 0 ? json(nullptr) : data_json(of.value)},
        {"create_revision", of.create_revision},
        {"mod_revision", of.mod_revision},
        {"version", of.version},
        {"lease_id", of.lease == 0 ? json(nullptr) : json(lease_text(of.lease))}};
}

void print_result(shell& in, const json& for_programs, std::string for_people) {
    if (in.output().chosen_look() == look::json) {
        in.print(answer::document{for_programs.dump()});
    } else {
        in.print(answer::done{std::move(for_people)});
    }
}

} // namespace conclave::shell::keys
