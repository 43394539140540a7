/// Finds the token that a server on this machine has created for its operators.
#pragma once

#include "common/network/http_client.hpp"
#include "common/network/url.hpp"

#include <optional>
#include <string>

namespace conclave {

struct local_token {
    std::string authorization; ///< the value of that header field
    endpoint server;           ///< the only address that may get it
};

/// True for a refusal that names the file with the token.
[[nodiscard]] bool names_token_file(const response_reader& refusal);

/// Reads that file. Any user can open a port and name a file, so the file must have a token that a
/// server has created, and the program that has answered must run on this machine, as the owner of
/// the file. Root is no exception, because its port may be a forwarder such as docker-proxy.
/// @param connection  the descriptor of the refusal's connection, which is still open
/// @return otherwise a message that says what to do
[[nodiscard]] result<local_token, std::string>
read_local_token(const response_reader& refusal, const http_origin& from, int connection);

} // namespace conclave
