/// Tells systemd the state of the server, and the priority of its log lines. Without systemd,
/// nothing here has an effect.
#pragma once

#include <conclave/log_line.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace conclave {

/// Sends lines such as "READY=1" to the socket that NOTIFY_SOCKET names. Never blocks.
void notify_systemd(std::string_view message);

/// Returns the beginning that gives a line its priority; empty unless `descriptor` is the journal.
[[nodiscard]] std::string_view journal_priority(int descriptor, log_level level);

/// The text that `systemctl status` shows. Figures in it change all the time, so the details are
/// sent at most every few seconds.
class status_line {
public:
    static constexpr std::chrono::seconds interval{3};

    /// `text` is a state, which "; " and details may follow.
    /// @return the message for `notify_systemd`; empty if none is due
    [[nodiscard]] std::string
    update(std::string_view text, std::chrono::steady_clock::time_point time);

private:
    std::string sent_;
    std::chrono::steady_clock::time_point sent_at_;
};

/// Completes `systemctl start` once the server serves, so that a loop of restarts keeps the quorum.
///
/// Scripts also start the servers of a stopped ensemble one after the other, and the first one
/// cannot serve alone. So the start also completes after a minute without a leader.
class start_report {
public:
    enum class state { waiting, catching_up, serving };

    static constexpr std::chrono::seconds waiting_time_max{60};

    /// Returns the message for `notify_systemd` once, and otherwise an empty text.
    [[nodiscard]] std::string update(state now, std::chrono::steady_clock::time_point time);

private:
    std::optional<state> reported_;
    std::chrono::steady_clock::time_point updated_at_;
    std::chrono::steady_clock::duration waited_{}; ///< in all; a leader may come and go
    bool is_complete_ = false;
};

} // namespace conclave
