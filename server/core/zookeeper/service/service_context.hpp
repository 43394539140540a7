/// The facts that all parts of the service for ZooKeeper clients share.
#pragma once

#include "server/core/replica/host.hpp"
#include "server/core/zookeeper/service/settings.hpp"
#include "server/core/zookeeper/service/status.hpp"
#include "server/core/zookeeper/service/znode_state.hpp"
#include "server/core/zookeeper/sessions/client_table.hpp"

#include <conclave/rate_limited_log.hpp>

#include <optional>

namespace conclave::zookeeper {

/// The circumstances in which a request is carried out.
struct turn {
    time_point arrived{};
    latency_histogram::duration decoding{}; ///< from there until the core looked at it
    bool is_first = false;                  ///< it waited, and everything before it is answered
    bool is_resumption = false;             ///< see `write_notes`
};

/// The entry that is being applied. Between two batches, a part of it may show in the tree.
struct unfinished_entry {
    zxid at; ///< as clients see it
    entries::transaction what;
    std::vector<opcode> operations{}; ///< of an own multi: the type of each result
    time_point begun{};
    entry_progress progress{};
    bool is_long = false;       ///< it has taken more than one batch
    std::size_t steps = 0;      ///< that are left in this batch
    std::size_t step_count = 0; ///< that it has taken
};

/// Each part derives from this, and has its own data beside it. Only the service changes the state.
struct service_context {
    replica::service& service_;
    const settings& settings_;
    replica::host& host_;
    const znode_state& state_;
    const std::optional<unfinished_entry>& applying_;
    const zxid& changed_at_; ///< of the newest entry of this service, finished or not
    client_table& clients_;
    counters& counters_;
    rate_limited_log& complaints_; ///< lines that clients can cause as often as they like
    const replica::settings& server_ = host_.configured();
    const replica::applied_history& history_ = host_.history();
    const instant& now_ = host_.time_of_input();
    replica::turn_schedule& turns_ = host_.turns();
    replica::load_profile& profile_ = host_.profile();

    [[nodiscard]] const tree::tree& nodes() const { return state_.nodes(); }

    [[nodiscard]] zxid last_applied() const { return history_.last_applied().at; }

    /// The zxid that replies show as the position of this server.
    [[nodiscard]] zxid newest_zxid() const {
        return state_.zxids() ? state_.zxids()->newest : last_applied();
    }

    template <log_level Level = log_level::info, class... Arguments>
    void complain(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
        complaints_.line(
            std::chrono::steady_clock::time_point{now_.monotonic},
            Level,
            format,
            std::forward<Arguments>(arguments)...
        );
    }

    template <class Message>
    void send(server_id to, const Message& what) {
        host_.send(to, replica::encode_message(what));
    }
};

} // namespace conclave::zookeeper
