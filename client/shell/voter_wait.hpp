/// `status -voters`: waits for the end of a membership change.
#pragma once

#include "client/shell/arguments.hpp"
#include "client/shell/shell.hpp"

namespace conclave::shell {

/// Polls the servers that the user has named until they report exactly the voters of `-voters`, and
/// no obstacle. It needs no session, because the change may interrupt one.
[[nodiscard]] outcome<> await_voters(shell& in, const arguments& given);

} // namespace conclave::shell
