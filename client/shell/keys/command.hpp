/// The command `kv`, for the keys of etcd clients.
#pragma once

#include "client/shell/arguments.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace conclave::shell {
class shell;
} // namespace conclave::shell

namespace conclave::shell::keys {

outcome<> run(shell& in, const arguments& given);

/// Actions or keys that begin with `typed` and may follow these words of the command. Keys end
/// after their next slash.
[[nodiscard]] std::vector<std::string>
next_words(shell& in, const std::vector<std::string>& words, const std::string& typed);

} // namespace conclave::shell::keys
