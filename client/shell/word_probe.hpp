/// Four-letter words: what servers tell operators, without a session.
#pragma once

#include "client/shell/exchange.hpp"
#include "client/shell/shell.hpp"

#include <conclave/client/settings.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace conclave::shell {

/// Sends `word` to all servers at once, and waits for `limit` at most. The answers are in the order
/// of the servers. Ctrl-C ends the wait: what is missing then is `std::errc::interrupted`.
/// @param security  only its members for TLS count
[[nodiscard]] std::vector<whole_answer> ask_servers(
    event_loop& loop,
    const std::vector<client::server_address>& servers,
    std::string_view word,
    std::chrono::milliseconds limit,
    const client::settings& security = {}
);

/// Asks with the shell's options for TLS. A port that does not answer that way is asked again
/// without TLS, because the options may be meant for the admin endpoint.
[[nodiscard]] std::vector<whole_answer> ask_client_ports(
    shell& in,
    const std::vector<client::server_address>& servers,
    std::string_view word,
    std::chrono::milliseconds limit
);

/// A line "Name: value" of an answer; "" if there is none.
[[nodiscard]] std::string line_value(std::string_view text, std::string_view name);

} // namespace conclave::shell
