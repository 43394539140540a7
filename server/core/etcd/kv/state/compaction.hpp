/// Removes the history that a compaction has given up.
#pragma once

#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/core/etcd/kv/state/key_table.hpp"
#include "server/core/etcd/kv/state/usage.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <memory>
#include <vector>

namespace conclave::kv {

/// Erases rows that no read needs any more. Each server does it at its own time, so rows may differ
/// between servers, and answers do not.
///
/// A compaction at revision r keeps the newest change of each key at or before r, unless that is a
/// deletion before r. A deletion at r stays until the next compaction, because a watch may begin
/// there. So each change at or before r makes the one before it of the same key needless.
class compaction {
public:
    struct position {
        std::int64_t completed{}; ///< everything that a compaction there gives up is gone
        std::int64_t target{};    ///< the revision that the current pass will complete
        change_place next;        ///< of the current pass

        static void fields(auto& archive, auto& record) {
            archive(record.completed, record.target, record.next);
        }
    };

    compaction(rows::write_buffer& rows, const position& from, usage& used)
        : keys_(rows), events_(rows), usage_(used), position_(from) {}

    [[nodiscard]] const position& reached() const { return position_; }

    /// Keeps everything that can be read at that revision, which must not be compacted, while the
    /// result lives.
    [[nodiscard]] std::shared_ptr<const std::int64_t> keep(std::int64_t revision);

    [[nodiscard]] bool has_work(std::int64_t compacted) const;

    /// Erases rows up to the compacted revision. One step is one change.
    /// Precondition: the usage is counted.
    void work(std::int64_t compacted, std::size_t& steps);

private:
    /// A change that makes rows needless.
    struct old_change {
        change_place at;
        change_place needless; ///< the change before it, if that is a put
        bytes deleted_key;     ///< empty: it is a put, or the deletion must stay
    };

    /// The newest revision of which the history may be given up.
    [[nodiscard]] std::int64_t limit(std::int64_t compacted) const;
    [[nodiscard]] std::vector<old_change> next_changes(std::size_t count_max) const;
    void erase_after(const old_change& change);

    key_table keys_;
    event_table events_;
    usage& usage_;
    position position_;
    std::vector<std::weak_ptr<const std::int64_t>> kept_;
};

} // namespace conclave::kv
