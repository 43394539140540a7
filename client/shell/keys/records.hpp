/// Keys and leases as the JSON gateway writes them, and as the shell shows them.
#pragma once

#include "client/shell/shell.hpp"
#include "client/shell/stat_json.hpp"

#include <cstdint>
#include <string>

namespace conclave::shell::keys {

// The gateway omits members with default values, and writes numbers as text and bytes in base64.
[[nodiscard]] std::int64_t number_of(const json& object, const char* name);
[[nodiscard]] bytes bytes_of(const json& value);
[[nodiscard]] std::int64_t revision_of(const json& response);

/// A key at some revision.
struct record {
    bytes key;
    bytes value;
    std::int64_t create_revision = 0;
    std::int64_t mod_revision = 0;
    std::int64_t version = 0; ///< 0: the key was deleted
    std::int64_t lease = 0;
};

[[nodiscard]] record record_of(const json& key_value);

/// The first key in the response to a Range.
[[nodiscard]] std::optional<record> first_record(const json& response);

/// The members `key` and `range_end` of a request.
[[nodiscard]] json range_of(bytes_view key, bool is_prefix);

/// 16 hexadecimal digits, as etcdctl writes them.
[[nodiscard]] std::string lease_text(std::int64_t id);
[[nodiscard]] outcome<std::int64_t> parse_lease(std::string_view text);

/// A key or a value on one line, harmless for a terminal.
[[nodiscard]] std::string shown(bytes_view data);

/// The form for `--output json`, with the names of the admin endpoint.
[[nodiscard]] json record_json(const record& of);

/// Prints the one or the other, as `--output` says.
void print_result(shell& in, const json& for_programs, std::string for_people);

} // namespace conclave::shell::keys
