/// Reads of etcd clients whose first key is on disk (decision 4).
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/replica/instant.hpp"
#include "server/core/rows/tables.hpp"

#include <conclave/function_ref.hpp>

#include <cstdint>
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
/// Only the first reads of a connection ask the disk, and they stay first until they begin. The
/// pages of later ones could be evicted before their turn, or be read for a client that has gone.
///
/// Invariant: a connection has a turn due, or the disk will report.
/// Owner: `key_reads`; core thread only.
class cold_reads {
public:
    /// Begins those reads of one connection whose rows are in memory.
    /// @return the others, for which it has asked the disk
    using attempt = function_ref<rows::key_marks(std::span<const waiting_read> group)>;

    /// True if further reads of the connection should not ask the disk before their turn.
    [[nodiscard]] bool has_full_group(std::uint32_t connection) const;

    /// Unless `has_full_group`, the disk must have been asked for its rows.
    void add(waiting_read read);

    void on_rows_fetched();

    [[nodiscard]] bool has_work() const { return !single_.due.empty() || !several_.due.empty(); }

    /// To be called once in each batch.
    void work(replica::time_point now, attempt try_group);

    /// @return the size of its request; 0 if it does not wait here
    std::size_t forget(kv::call_id which);

    /// @return the bytes of its waiting requests
    [[nodiscard]] std::size_t size_of(std::uint32_t connection) const;

private:
    using connection_list = std::list<std::uint32_t>;

    struct turn_queue {
        connection_list due;
        connection_list waiting; ///< for the next report
    };

    struct lane {
        std::list<waiting_read> reads;
        std::size_t size = 0;
        bool has_had_several = false;
        std::uint64_t awaited_report = 0;
        std::size_t vain_turn_count = 0; ///< since a read has last begun
        connection_list::iterator place; ///< in `list_of`
    };

    [[nodiscard]] std::size_t turn_size(const lane& of) const;

    /// @return the number of reads that were tried
    [[nodiscard]] std::size_t take_turn(std::uint32_t connection, attempt try_group);

    /// @return false if none has begun
    [[nodiscard]] static bool try_first(lane& of, std::size_t count, attempt try_group);

    [[nodiscard]] connection_list& list_of(const lane& which);
    void remove_if_empty(std::uint32_t connection);

    std::map<std::uint32_t, lane> lanes_; ///< by connection; none is empty
    turn_queue single_;
    turn_queue several_;
    std::uint64_t report_count_ = 0;
    std::optional<replica::time_point> paused_at_; ///< if the last batch has left work
};

} // namespace conclave::etcd
