/// `conclave cert`: the certificates of a cluster that `conclaved init` has created.
#pragma once

#include "client/shell/arguments.hpp"

#include <string>

namespace conclave::shell {

class shell;

namespace cert {

/// Every step can be repeated, so the same command finishes what a failure has left undone.
[[nodiscard]] outcome<> run(shell& in, const arguments& given);

/// Does nothing without the folder of `conclaved init`.
[[nodiscard]] outcome<> revoke_all_of_tenant(shell& in, const std::string& tenant);

} // namespace cert

} // namespace conclave::shell
