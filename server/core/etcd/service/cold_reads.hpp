/// Reads of etcd clients whose first key is on disk (decision 4).
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/replica/instant.hpp"
#include "server/core/rows/tables.hpp"

#include <conclave/function_ref.hpp>

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace conclave::etcd {

/// A read that has not begun, and owns its request.
struct waiting_read {
    kv::call_id from;
    kv::method what{};
    bytes request;
    bytes user;
    bytes known_fields{};

    [[nodiscard]] kv::call view() const { return {from, what, request, false, user}; }
};

/// Trying a cold read costs several times as much as answering a warm one, and every client waits
/// for the whole batch. So after a report of the disk, each batch tries only a few groups.
///
/// Connections take turns. Those with a single waiting read, such as a client whose hot key was
/// evicted, have a queue apart from those that send many at once.
///
/// A read that needs another page after its turn waits in a short queue: during a second wait in a
/// long one, its first page could be evicted again.
///
/// Owner: `key_reads`; core thread only.
class cold_reads {
public:
    /// Begins the reads whose rows are in memory. @return the others, for which it asked the disk
    using attempt = function_ref<rows::key_marks(std::span<const waiting_read> group)>;

    /// The disk must have been asked for its rows, so that `on_rows_fetched` follows.
    void add(waiting_read read);

    void on_rows_fetched();

    [[nodiscard]] bool has_work() const {
        return has_due_retry() || (has_room() && (single_.has_work() || several_.has_work()));
    }

    /// To be called once in each batch.
    void work(replica::time_point now, attempt try_group);

    /// @return the size of its request; 0 if it does not wait here
    std::size_t forget(kv::call_id which);

private:
    /// No turn begins while so many wait for a retry. They suffice to keep the disk busy.
    static constexpr std::size_t retry_count_max = 256;

    struct turn_queue {
        std::list<std::uint32_t> connections;
        std::size_t due_count = 0; ///< so many reads may be tried before the next report

        [[nodiscard]] bool has_work() const { return due_count != 0 && !connections.empty(); }
    };

    struct lane {
        std::list<waiting_read> reads;
        bool has_had_several = false; ///< it is in `several_`, and otherwise in `single_`
        std::list<std::uint32_t>::iterator place;
    };

    [[nodiscard]] bool has_room() const { return retries_.size() < retry_count_max; }

    [[nodiscard]] bool has_due_retry() const { return due_retry_count_ != 0 && !retries_.empty(); }

    void retry_group(attempt try_group);
    bool begin_or_keep(std::vector<waiting_read> group, attempt try_group);
    [[nodiscard]] std::size_t forget_in_lane(kv::call_id which);
    [[nodiscard]] std::vector<waiting_read> take_group(turn_queue& from);

    std::map<std::uint32_t, lane> lanes_; ///< by connection; none is empty
    std::size_t read_count_ = 0;          ///< in `lanes_`
    turn_queue single_;
    turn_queue several_;
    std::deque<waiting_read> retries_; ///< in the order in which the disk reads them
    std::size_t due_retry_count_ = 0;
    std::optional<replica::time_point> paused_at_; ///< if the last batch has left work
};

} // namespace conclave::etcd
