/// Access control lists as people write and read them.
#pragma once

#include "client/shell/failure.hpp"

#include <conclave/client/node.hpp>
#include <conclave/znode_text.hpp>

#include <string>
#include <string_view>

namespace conclave::shell {

/// "scheme:id:permissions", separated by commas. The id may hold colons.
/// The failure says which entry is wrong, in zkCli.sh's words.
[[nodiscard]] outcome<client::acl> parse_acl(std::string_view text);

} // namespace conclave::shell
