/// One request on a connection of its own, with or without TLS, and its answer.
#pragma once

#include "client/shell/event_loop.hpp"
#include "common/network/http_client.hpp"

#include <conclave/client/settings.hpp>
#include <conclave/result.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

namespace conclave::shell {

using clock = std::chrono::steady_clock;

/// Ends a wait, as Ctrl-C does too.
struct wait_limit {
    clock::time_point deadline;
    std::function<bool()> is_stopped = {};
};

/// The answer of one server, and the facts about its connection.
struct whole_answer {
    std::error_code failed;             ///< why there is no answer
    std::string text;                   ///< 64 MiB at most
    bool is_this_machine = false;       ///< the server runs where this program does
    std::vector<std::string> addresses; ///< "IP:port" that its name stands for, in any order
    bool is_connected = false;          ///< a program listens there
    bool is_encrypted = false;          ///< the answer came over TLS
};

/// Returns "host:port", with brackets around an IPv6 address.
[[nodiscard]] std::string host_and_port(const client::server_address& server);

enum class reading : std::uint8_t {
    /// Reads until the server closes, also while the owner waits for another exchange. The
    /// addresses of a name are tried in their order, so that questions reach the same server.
    whole,
    /// Reads only while the owner waits for a line, so a slow owner slows the server down. The
    /// addresses are tried in random order, so that another attempt may reach another server.
    by_line,
};

/// The connection closes with this object. Errors are those of the network, `std::errc::timed_out`,
/// `interrupted`, and `message_size` for a whole answer above 64 MiB or a line above 1 GiB.
class exchange {
public:
    /// Begins to connect and to send.
    /// @param security  only its members for TLS count
    exchange(
        event_loop& loop,
        const client::server_address& server,
        const client::settings& security,
        std::string request,
        reading how
    );

    /// The same for HTTP. The answer is the body of the response, and `std::errc::bad_message` is
    /// the error for a server that sends no such head.
    exchange(
        event_loop& loop,
        const client::server_address& server,
        const client::settings& security,
        const http_call& request,
        reading how
    );

    exchange(exchange&&) = default;
    exchange& operator=(exchange&&) = delete;
    ~exchange();

    /// Waits for the end of the answer. @pre `reading::whole`
    [[nodiscard]] whole_answer take_answer(const wait_limit& limit);

    /// Waits until the request is on its way. After an error nothing was sent.
    /// @pre `reading::by_line`, and this is the first call
    [[nodiscard]] std::error_code await_connection(const wait_limit& limit);

    /// The next line, without its end. It may be called again after a timeout.
    [[nodiscard]] result<std::string, std::error_code> next_line(const wait_limit& limit);

    /// @pre it is for HTTP
    [[nodiscard]] const response_reader& response() const;

    /// @pre it has connected
    [[nodiscard]] int descriptor() const;

private:
    struct state;

    [[nodiscard]] std::error_code await(const wait_limit& limit);

    event_loop& loop_;
    std::shared_ptr<state> state_; ///< shared with handlers
};

} // namespace conclave::shell
