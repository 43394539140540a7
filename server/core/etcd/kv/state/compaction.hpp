/// Removes the history that a compaction has given up.
#pragma once

#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/core/etcd/kv/state/key_table.hpp"
#include "server/core/etcd/kv/state/usage.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <queue>
#include <vector>

namespace conclave::kv {

/// Erases rows that no read needs any more. Each server does it at its own time, so rows may differ
/// between servers, and answers do not.
///
/// A compaction at revision r keeps the newest change of each key at or before r, unless that is a
/// deletion before r. A deletion at r stays until the next compaction, because a watch may begin
/// there. So each change at or before r makes the one before it of the same key needless.
///
/// Those rows are scattered over the history. It collects many of their places and erases them in
/// ascending order, so that they share the pages that a checkpoint rewrites. The position advances
/// only after that; a restart collects the rest again.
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

    /// A collected place takes 24 bytes.
    compaction(
        rows::write_buffer& rows,
        const position& from,
        usage& used,
        std::size_t collected_max = 1'000'000
    )
        : keys_(rows)
        , events_(rows)
        , disk_(rows.turn())
        , usage_(used)
        , collected_max_(collected_max)
        , position_(from)
        , collected_to_(from) {}

    [[nodiscard]] const position& reached() const { return position_; }

    /// Keeps everything that can be read at that revision, which must not be compacted, while the
    /// result lives.
    [[nodiscard]] std::shared_ptr<const std::int64_t> keep(std::int64_t revision);

    [[nodiscard]] bool has_work(std::int64_t compacted) const;

    /// Erases rows up to the compacted revision. One step reads two changes or erases one.
    /// Precondition: the usage is counted.
    void work(std::int64_t compacted, std::size_t& steps);

    /// Estimates the bytes of the pages from which rows were erased since `on_save`. A checkpoint
    /// has all of them on the heap.
    [[nodiscard]] std::size_t unsaved_page_size() const { return unsaved_page_size_; }

    void on_save();

private:
    struct needless_change {
        change_place at;
        bool is_deletion = false;
        bool is_in_memory = false;

        friend auto operator<=>(const needless_change&, const needless_change&) = default;
    };

    /// The newest revision of which the history may be given up.
    [[nodiscard]] std::int64_t limit(std::int64_t compacted) const;
    void collect(std::size_t& steps);
    void fetch_next();
    [[nodiscard]] bool begin_fetch(const needless_change& change) const;
    void erase_fetched(std::size_t& steps);
    void erase(const needless_change& change);

    key_table keys_;
    event_table events_;
    rows::disk_turn& disk_;
    usage& usage_;
    std::size_t collected_max_;
    position position_;
    position collected_to_; ///< becomes `position_` when `needless_` is erased
    std::priority_queue<needless_change, std::deque<needless_change>, std::greater<>> needless_;
    std::deque<needless_change> next_; ///< taken from `needless_`; their rows are being fetched
    bool is_erasing_ = false;
    change_place last_erased_;
    std::size_t unsaved_page_size_ = 0;
    std::vector<std::weak_ptr<const std::int64_t>> kept_;
};

} // namespace conclave::kv
