/// The shell's session, asked as if each call blocked.
#pragma once

#include "client/shell/event_loop.hpp"
#include "client/shell/failure.hpp"

#include <conclave/client/session.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace conclave::shell {

template <class Operation>
using reply_to = result<typename Operation::result_type, std::error_code>;

/// One session. A call starts its operations and runs the event loop until the answers are there,
/// so watch events are seen meanwhile, and Ctrl-C cancels (`std::errc::interrupted`).
///
/// Owner: the shell; on its one thread. The loop must outlive it.
class connection {
public:
    /// @param limit  for each operation, the wait for a server included
    /// @throws std::invalid_argument if the settings make no sense
    connection(event_loop& loop, const client::settings& chosen, std::chrono::milliseconds limit);

    connection(const connection&) = delete;
    connection& operator=(const connection&) = delete;

    /// Begins to look for a server, for as long as `settings::connect_timeout` says.
    void open();

    /// Waits until a server has accepted the session, or says why none has.
    std::error_code await_open(std::chrono::milliseconds limit);

    /// @param limit  instead of that of the constructor
    template <class Operation>
    reply_to<Operation>
    ask(Operation what, std::optional<std::chrono::milliseconds> limit = std::nullopt);

    /// All at once; the replies in the same order. On Ctrl-C those that are missing are
    /// `std::errc::interrupted`.
    template <class Operation>
    std::vector<reply_to<Operation>> ask_all(
        std::vector<Operation> what, std::optional<std::chrono::milliseconds> limit = std::nullopt
    );

    /// Two kinds of operations in one round trip.
    template <class First, class Second>
    std::pair<std::vector<reply_to<First>>, std::vector<reply_to<Second>>>
    ask_both(std::vector<First> first, std::vector<Second> second);

    std::error_code add_auth(std::string_view scheme, bytes_view data);

    /// Ends the session at the server; waits a second for the confirmation.
    void close();

    /// Called with each state that follows, for as long as this object lives.
    void on_state(std::function<void(client::session_state)> callback);

    /// Called when a call has waited for a second.
    void on_slow(std::function<void()> callback) { is_slow_ = std::move(callback); }

    [[nodiscard]] client::session_state state() const { return session_.state(); }

    [[nodiscard]] std::error_code lost_reason() const { return session_.lost_reason(); }

    [[nodiscard]] const client::session& session() const { return session_; }

    [[nodiscard]] event_loop& loop() { return loop_; }

private:
    template <class Operation>
    struct pending_replies;

    template <class Operation>
    std::shared_ptr<pending_replies<Operation>>
    start_all(std::vector<Operation> what, std::optional<std::chrono::milliseconds> limit);
    template <class Operation>
    std::vector<reply_to<Operation>> await_all(pending_replies<Operation>& pending);

    void await_state();
    wait_end wait_until(const std::function<bool()>& is_done);
    [[nodiscard]] std::error_code explained(const boost::system::error_code& failed) const;

    event_loop& loop_;
    std::chrono::milliseconds limit_;
    client::session session_;
    client::state_watch states_;
    std::function<void(client::session_state)> state_changed_;
    std::function<void()> is_slow_;
    std::optional<std::error_code> opened_;
    std::shared_ptr<bool> lives_ = std::make_shared<bool>(true);
};

} // namespace conclave::shell
