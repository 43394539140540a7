/// Finds the clients that take the time of the core thread.
#pragma once

#include "server/core/replica/instant.hpp"

#include <conclave/types.hpp>

#include <map>
#include <tuple>
#include <vector>

namespace conclave::replica {

/// The origin of some work. Its views are valid during `load_profile::add`.
struct load_source {
    bool is_etcd = false;
    bytes_view address; ///< "ip:port", or "server 2" for the clients of another server
    session_id session; ///< 0: none
    bytes_view name;    ///< a path or a key; empty: none
    bool is_write = false;
};

/// One client's share of the recent work, with one kind of request below one top-level prefix.
struct load_share {
    bool is_etcd = false;
    bytes address; ///< of the host's connection that has most of these steps, if one has
    session_id session;
    bytes prefix; ///< the longest one that its paths or keys have in common; may be empty
    std::uint64_t steps = 0;
    std::uint64_t write_steps = 0;
    std::uint64_t operation_count = 0;
    std::uint64_t lead = 0; ///< of `address` over the other connections, in steps
};

struct load_report {
    std::chrono::milliseconds period{}; ///< that the figures cover: the last 5 to 10 s
    std::uint64_t steps = 0;
    std::chrono::microseconds busy{};
    std::chrono::microseconds longest_stretch{};
    std::vector<load_share> shares; ///< the largest first
};

/// A sampling profiler over steps. Between two samples a request costs one subtraction.
///
/// Its shares decide nothing, and its memory is bounded. Owner: the replica; core thread only.
class load_profile {
public:
    static constexpr std::chrono::seconds period{5};
    static constexpr std::size_t share_count_max = 128; ///< of a period; the smallest gives way
    static constexpr std::size_t prefix_size_max = 128; ///< bytes

    /// Counts work. @return true if `add` must follow with the origin of this work
    [[nodiscard]] bool count(std::size_t steps) {
        unsampled_steps_ += steps;
        return unsampled_steps_ >= interval_;
    }

    /// `operation_count`: of that connection, since its last sample.
    void add(const load_source& from, std::uint64_t operation_count, time_point now);

    /// The core thread has worked for so long without a look at its sockets.
    void add_stretch(std::chrono::microseconds took, time_point now);

    [[nodiscard]] load_report report(time_point now) const;

private:
    /// Protocol, host, top-level prefix, and whether the requests are writes, and long. The cheap
    /// requests of a host would blur the prefix and the rate of its long ones.
    using share_key = std::tuple<bool, bytes, bytes, bool, bool>;

    struct period_figures {
        time_point begun{};
        std::chrono::microseconds busy{};
        std::chrono::microseconds longest_stretch{};
        std::map<share_key, load_share> shares;
    };

    period_figures& period_at(time_point now);
    [[nodiscard]] std::size_t take_intervals();

    std::size_t unsampled_steps_ = 0;
    std::size_t interval_ = 1;
    std::uint64_t sample_count_ = 0;
    period_figures earlier_;
    period_figures present_;
};

} // namespace conclave::replica
