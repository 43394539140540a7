/// Fetches something large from the admin endpoint of a server.
#pragma once

#include "common/network/local_token.hpp"
#include "server/tools/remote/stream.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace conclave {

struct admin_address {
    http_origin origin;
    std::string authorization; ///< value of the Authorization header; empty: no header
    std::shared_ptr<remote::tls_client> keys =
        std::make_shared<remote::tls_client>(remote::tls_files{});
    std::chrono::seconds patience{180}; ///< longest wait for a connection, or for the next bytes
};

/// "HOST:PORT", "[::1]:PORT", "http://HOST:PORT/", "https://HOST:PORT/".
/// @return an error message for anything else
[[nodiscard]] result<admin_address, std::string> parse_admin_address(const std::string& text);

/// "HOST:PORT", for messages.
[[nodiscard]] std::string to_string(const admin_address& address);

struct download_outcome {
    unsigned status = 0;
    std::string problem;       ///< the error message of the server, unless the status is 200
    std::string cluster;       ///< hexadecimal id of the ensemble, if the server sent one
    bool lacks_leader = false; ///< the server has said so
    bool expects_confirmation = false; ///< see `confirm_backup`
    /// If the server has named its token file: the token, or why it cannot be used.
    std::optional<result<local_token, std::string>> token;
};

struct download_failure {
    std::string text;
    bool is_unreached = false; ///< no connection: another server may be reachable
    bool is_aborted = false;   ///< the server has ended the connection within the body
    bool is_untrusted = false; ///< unreached, because its certificate was refused
};

/// Sends a GET, or a POST with a `body`, and passes the body of the answer to `sink` as it arrives,
/// until `sink` returns false. Blocks. `sink` is called only if the status is 200.
/// @return a failure if there was no connection, the server was silent for longer than `patience`,
/// or the connection ended before the body was complete
[[nodiscard]] result<download_outcome, download_failure> download(
    const admin_address& from,
    const std::string& target,
    function_ref<bool(bytes_view)> sink,
    bytes_view body = {}
);

/// Tells the server that its backup is stored and verified. Only then do its metrics count it.
/// @return the reason of a failure
[[nodiscard]] result<void, std::string> confirm_backup(const admin_address& to);

} // namespace conclave
