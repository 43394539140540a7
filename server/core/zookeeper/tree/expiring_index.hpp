/// Which container and TTL nodes may go, and when.
#pragma once

#include "server/core/zookeeper/tree/node.hpp"
#include "server/core/zookeeper/tree/node_key.hpp"

#include <conclave/function_ref.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace conclave::tree {

/// Holds exactly the container and TTL nodes that have no children, by the time at which they may
/// go: a node leaves with its first child and comes back with the loss of its last. A hash stands
/// for the path, which table `expiring` knows, so an entry takes 64 octets however long paths are.
///
/// The mtime of a node is the wall clock of a leader, which may have been wrong and set right
/// since. So a node's age counts from the moment at which this server saw the write, by a clock
/// that never jumps. That moment is kept where it is not the mtime, which takes as much memory
/// again.
///
/// Owner: the tree; core thread only. Time is given, never read.
class expiring_index {
public:
    /// It is `now_ms`, by a clock that begins with the wall clock and never jumps. With
    /// `sees_writes`, nodes that change from here on are written now. Without, they were written
    /// earlier (the checkpoint and the log are read): at their mtime, or now if that is in the
    /// future or of a clock that had not been set. Before the first call, mtimes are believed.
    void set_time(std::int64_t now_ms, bool sees_writes);

    /// The node changed from `before` to `after`; null: it was or is not there. Persistent and
    /// ephemeral nodes are ignored.
    void on_change(const path_hash& path, const node_head* before, const node_head* after);

    /// Nodes that may go at `now_ms` (of the same clock), longest due first, until the visitor
    /// returns false. Containers that never had a child go `container_never_used_ms` after their
    /// creation, or stay if that is 0.
    void for_each_due(
        std::int64_t now_ms,
        std::int64_t container_never_used_ms,
        function_ref<bool(const path_hash& path)> visit
    ) const;

    [[nodiscard]] std::size_t size() const { return due_.size() + unused_containers_.size(); }

private:
    struct entry {
        std::int64_t time_ms{};
        path_hash path{};

        /// An array would compare `char`, which is signed on some processors only.
        friend bool operator<(const entry& left, const entry& right) {
            return std::pair{left.time_ms, as_view(left.path)} <
                   std::pair{right.time_ms, as_view(right.path)};
        }
    };

    /// The set and the entry of a node, if it is a candidate.
    struct place {
        std::set<entry>* in = nullptr;
        std::int64_t time_ms{};

        friend bool operator==(const place&, const place&) = default;
    };

    [[nodiscard]] place place_of(const path_hash& path, const node_head* node);
    void note_write(const path_hash& path, const node_head* before, const node_head* after);
    [[nodiscard]] std::int64_t written_at(std::int64_t mtime_ms) const;

    std::optional<std::int64_t> now_ms_;
    bool sees_writes_ = false;
    std::map<path_hash, std::int64_t> written_; ///< of nodes whose mtime is not the time to go by
    std::set<entry> due_;                       ///< by the last millisecond of its life
    std::set<entry> unused_containers_;         ///< by the time of their creation
};

} // namespace conclave::tree
