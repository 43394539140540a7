/// The secret of operators, which the admin endpoint accepts as `Authorization: Bearer TOKEN`.
#pragma once

#include <string>

namespace conclave {

struct operator_token {
    std::string text; ///< empty: there is none
    std::string file; ///< absolute path of the file that contains it
};

/// Reads the first line of the file that admin.tokenFile names.
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] operator_token read_operator_token(const std::string& path);

/// Returns the token that the file has now, or an empty string if it has no usable one.
[[nodiscard]] std::string reread_operator_token(const std::string& path);

/// For a server without admin.tokenFile: the token in the file `admin-token` of its data directory,
/// which is created if it does not exist, readable by its owner only. Logs where it is; if there
/// can be none, logs why and returns an empty token.
[[nodiscard]] operator_token keep_operator_token(const std::string& data_directory);

} // namespace conclave
