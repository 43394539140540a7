/// Notes for operators: who asks what, what was slow, whose sessions ended and why. Nothing in here
/// decides anything, and everything is bounded.
#pragma once

#include "server/core/replica/top_talkers.hpp"
#include "server/core/zookeeper/service/write_stages.hpp"
#include "server/core/zookeeper/sessions/connection.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <unordered_map>
#include <vector>

namespace conclave::zookeeper {

/// A request that took longer than the threshold.
struct slow_request {
    std::int64_t wall_ms = 0; ///< when it was applied, or answered
    session_id session;
    bytes peer; ///< "ip:port"
    opcode type{};
    bytes path; ///< shortened if it is long; of a multi the first one
    xid id;
    zxid at; ///< of a write
    latency_histogram::duration total{};
    stage_times stages{}; ///< of a read: decode and queue alone
};

enum class session_end { closed, expired };

struct ended_session {
    session_id id;
    session_end how{};
    std::int64_t wall_ms = 0;
    zxid at;
    std::chrono::milliseconds timeout{};
    /// At least so long; exact to a tick at the leader. Only the client's server knows it too.
    std::optional<std::chrono::milliseconds> silent;
    bytes peer;                            ///< where its client was, if that was here; else empty
    std::int64_t disconnected_wall_ms = 0; ///< 0: it was connected to the end, or elsewhere
    std::size_t ephemeral_count = 0;
    std::vector<bytes> ephemerals; ///< the first of them
};

struct operation_count {
    opcode type{};
    std::uint64_t count = 0;
    std::uint64_t octets = 0; ///< of requests
};

/// Core thread only.
class observations {
public:
    static constexpr std::size_t slow_kept = 128;
    static constexpr std::size_t ended_kept = 256;
    static constexpr std::size_t ephemerals_kept = 16; ///< of each
    static constexpr std::size_t departed_kept = 4096;
    static constexpr std::size_t path_size_max = 256;

    /// `log_field` ends each line that it logs.
    explicit observations(std::chrono::milliseconds slow_threshold, bytes log_field = {})
        : slow_threshold_(slow_threshold), log_field_(std::move(log_field)) {}

    void note_request(opcode type, bytes_view body, bool is_write);

    void note_read_reply(bytes_view path, std::size_t size) { talkers_.add_reply(path, size); }

    [[nodiscard]] bool is_slow(latency_histogram::duration took) const {
        return took >= slow_threshold_;
    }

    /// Also writes a line to the log, unless there were many within a second.
    void note_slow(slow_request what);

    /// The newest slow request has been handed to the network.
    void complete_slow(std::uint64_t number, latency_histogram::duration reply);

    /// The number of the newest.
    [[nodiscard]] std::uint64_t slow_count() const { return slow_count_; }

    void note_departure(const connection& gone, std::int64_t wall_ms);

    /// `connected` is its connection here; null if there is none.
    void note_end(ended_session what, const connection* connected);

    /// What is counted since a reset.
    void reset() {
        operations_ = {};
        talkers_ = {};
        subtrees_ = {};
    }

    // ---- queries ----

    [[nodiscard]] std::vector<operation_count> operations() const;

    [[nodiscard]] const replica::top_talkers& talkers() const { return talkers_; }

    /// Counts by the first two components: under a chroot, the first one is always the same.
    [[nodiscard]] const replica::top_talkers& subtrees() const { return subtrees_; }

    [[nodiscard]] const std::deque<slow_request>& slow() const { return slow_; }

    [[nodiscard]] std::chrono::milliseconds slow_threshold() const { return slow_threshold_; }

    [[nodiscard]] const std::deque<ended_session>& ended() const { return ended_; }

private:
    static constexpr std::int32_t opcode_min = -128;
    static constexpr std::size_t opcode_count = 256; ///< those from opcode_min on

    struct counted {
        std::uint64_t count = 0;
        std::uint64_t octets = 0;
    };

    struct departed {
        bytes peer;
        std::int64_t wall_ms = 0;
        std::uint64_t number = 0;
    };

    std::chrono::milliseconds slow_threshold_;
    bytes log_field_;
    std::array<counted, opcode_count> operations_{};
    replica::top_talkers talkers_;
    replica::top_talkers subtrees_;
    std::deque<slow_request> slow_; ///< the newest at the end
    std::uint64_t slow_count_ = 0;
    std::int64_t line_second_ = 0; ///< in which `line_count_` lines were logged
    int line_count_ = 0;
    std::deque<ended_session> ended_;
    std::unordered_map<session_id, departed> departed_;
    std::deque<std::pair<session_id, std::uint64_t>> departures_;
    std::uint64_t departure_count_ = 0;
};

[[nodiscard]] bytes text_of(const peer_address& peer);

} // namespace conclave::zookeeper
