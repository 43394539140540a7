/// One request on a connection of its own, and the lines of its answer.
#pragma once

#include "client/shell/event_loop.hpp"

#include <conclave/client/settings.hpp>
#include <conclave/result.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <system_error>

namespace conclave::shell::keys {

using clock = std::chrono::steady_clock;

/// Ends a wait, as Ctrl-C does too.
struct wait_limit {
    clock::time_point deadline;
    std::function<bool()> is_stopped = {};
};

/// It reads only while its owner waits for a line, so a slow owner slows the server down. The
/// connection closes with it.
///
/// Errors are those of the network, `std::errc::timed_out`, `interrupted`, and `message_size` for a
/// line above 1 GiB.
class line_exchange {
public:
    /// Connects and begins to send. After an error nothing was sent.
    /// @param security  only its members for TLS count
    [[nodiscard]] static result<line_exchange, std::error_code> begin(
        event_loop& loop,
        const client::server_address& server,
        const client::settings& security,
        std::string request,
        const wait_limit& limit
    );

    line_exchange(line_exchange&&) = default;
    line_exchange& operator=(line_exchange&&) = delete;
    ~line_exchange();

    /// The next line, without its end. It may be called again after a timeout.
    [[nodiscard]] result<std::string, std::error_code> next_line(const wait_limit& limit);

private:
    struct state;

    explicit line_exchange(event_loop& loop);
    [[nodiscard]] std::error_code await(const wait_limit& limit);
    void read_more();

    event_loop& loop_;
    std::shared_ptr<state> state_; ///< shared with handlers
};

} // namespace conclave::shell::keys
