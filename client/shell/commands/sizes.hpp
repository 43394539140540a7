/// The commands that show what fills the store.
#pragma once

#include "client/shell/admin_endpoint.hpp"
#include "client/shell/arguments.hpp"

namespace conclave::shell::commands {

outcome<> disk_usage(shell& in, const arguments& given);

/// `why full`
[[nodiscard]] outcome<> why_full(shell& in, const http_address& at, const std::string& token_file);

/// As the options take it: "1.5M".
[[nodiscard]] std::string binary_size_text(std::int64_t size);

} // namespace conclave::shell::commands
