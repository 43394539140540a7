/// Calls of RangeStream: a Range whose answer is sent in parts.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/messages/call_shares.hpp"
#include "server/core/etcd/kv/state/reading.hpp"
#include "server/core/etcd/service/call_turns.hpp"
#include "server/core/replica/instant.hpp"

#include <chrono>
#include <cstdint>
#include <list>
#include <vector>

namespace conclave::etcd {

/// A stream reads only as fast as its client receives, so an answer of any size takes little
/// memory. It fails if its revision is compacted: a slow client must not keep the history alive.
///
/// Owner: `key_calls`; core thread only.
class range_streams {
public:
    static constexpr std::size_t count_max = 256;
    static constexpr std::size_t part_size = std::size_t{256} << 10U;
    static constexpr std::size_t unsent_size_max = 4 * part_size;
    /// At `count_max`, a stream whose client has taken nothing for so long gives way to a new one.
    static constexpr std::chrono::seconds silence_max{5};

    /// All three must outlive this.
    range_streams(const kv::state& keys, call_turns& turns, std::vector<kv::call_output>& output)
        : keys_(keys), turns_(turns), output_(output) {}

    /// Precondition: rights are checked, and a linearizable call has passed its barrier.
    void begin(const kv::call& what, const kv::response_header& as, replica::time_point now);

    void on_sent(kv::call_id of, std::size_t size, replica::time_point now);
    void forget(kv::call_id gone);

    [[nodiscard]] bool has_work() const;

    /// Continues the stream that has waited longest, of those whose connection has its turn.
    void work(std::size_t steps);

private:
    struct stream {
        kv::call_id id;
        kv::reading read;
        std::int64_t revision{};
        replica::time_point taken_at{}; ///< when it began, or its client last took a part
        bytes key{};                    ///< the first one, for the profile and the budgets
        bytes part{};
        std::size_t unsent_size{};
    };

    [[nodiscard]] bool try_make_room(kv::call_id newcomer, replica::time_point now);
    [[nodiscard]] bool awaits_client(const stream& which) const;
    [[nodiscard]] bool can_continue(const stream& which) const;

    /// @return the end of the call, if it is over
    [[nodiscard]] std::optional<kv::error> advance(stream& which, std::size_t steps);

    /// Bytes of the keys that all streams have collected in order to sort them.
    [[nodiscard]] std::size_t collected_size() const;

    const kv::state& keys_;
    call_turns& turns_;
    std::vector<kv::call_output>& output_;
    std::list<stream> streams_;
    kv::call_shares shares_;
};

} // namespace conclave::etcd
