/// The admin endpoint of the servers: where it is, and what it answers.
#pragma once

#include "client/shell/http_client.hpp"
#include "client/shell/shell.hpp"
#include "common/network/socket_table.hpp"

#include <nlohmann/json_fwd.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace conclave::shell {

inline constexpr std::uint16_t usual_admin_port = 2180;

/// Reads "[https://]host[:port]".
[[nodiscard]] outcome<http_address>
parse_admin_endpoint(const std::string& text, std::uint16_t usual_port = usual_admin_port);

/// The answer of a server to the four-letter word `admn`. ZooKeeper does not know this word:
/// then there is no id.
struct server_identity {
    std::string id;       ///< of its `server.N` line; "0" without one
    std::string admin;    ///< "[https://]host:port" or "none"
    std::string tenant{}; ///< of the connection; "": `default`
};

[[nodiscard]] server_identity identity_in(std::string_view answer);

/// The endpoint that the user has named, or else the one that a server names.
///
/// An endpoint that listens only on the loopback address of another machine cannot be used: the
/// failure says so. For servers that do not know the question it is port 2180 of the first one.
[[nodiscard]] outcome<http_address> find_admin_endpoint(shell& in);

/// The endpoint that the user has named, or else all that the servers of the shell name and that
/// can be reached from here.
[[nodiscard]] std::vector<http_address> find_admin_endpoints(shell& in);

/// Asks the servers which tenant their port selects, as the search for an endpoint does.
void learn_tenant(shell& in);

/// Gets a JSON object, with the token of the first line of `token_file` ("": none). HTTPS uses
/// the shell's options for TLS. The request is about the shell's tenant.
[[nodiscard]] outcome<nlohmann::ordered_json> ask_admin(
    shell& in,
    const http_address& at,
    std::string_view target,
    const std::string& token_file,
    std::string_view method = "GET",
    std::string_view body = {},
    std::chrono::milliseconds patience = {}
);

} // namespace conclave::shell
