/// Answers a Range.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/state/page_counts.hpp"
#include "server/core/etcd/kv/state/versions.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <deque>

namespace conclave::kv {

/// The state that a Range sees.
struct seen_state {
    std::int64_t revision{};
    std::int64_t key_count{}; ///< at that revision
    std::int64_t compacted{}; ///< older revisions cannot be read
};

/// Writes the response to a Range, in steps.
///
/// Keys are written as they are found if their order and the request allow it. Otherwise they are
/// collected in a heap: it gives them in order one by one, so that this can be interrupted, too.
class range_walk {
public:
    /// `request` must live as long as this. Its revision must be readable.
    /// With `pages`, which must also live that long, the revision must be finished.
    range_walk(const range_request& request, const seen_state& seen, page_counts* pages = nullptr);

    /// Appends the fields of the response that come after its header.
    /// @return true once the response is complete
    [[nodiscard]] bool work(const versions& from, bytes& answer, std::size_t& steps);

    /// Bytes of memory that the collected keys take.
    [[nodiscard]] std::size_t collected_size() const { return collected_size_; }

private:
    struct collected_key {
        std::int64_t number{};
        bytes text;
        std::int64_t index{}; ///< its place among the found ones
        change_place at;
    };

    /// Keys of equal rank stay in the order of their names.
    struct comes_later {
        bool is_descending = false;

        bool operator()(const collected_key& left, const collected_key& right) const;
    };

    [[nodiscard]] bool is_filtered() const;
    [[nodiscard]] bool passes(const key_value& found) const;
    [[nodiscard]] bool is_full(std::int64_t count) const;
    [[nodiscard]] key_needs needs() const;
    /// @return false if no further key matters
    [[nodiscard]] bool visit(
        const versions& from, bytes_view key, const key_row& row, bytes& answer, std::size_t& steps
    );
    void collect(const versions& from, key_version& found, std::size_t& steps);
    void write(const versions& from, key_version& found, bytes& answer, std::size_t& steps);
    void fetch_collected(const event_table& from) const;
    [[nodiscard]] bool write_collected(const versions& from, bytes& answer, std::size_t& steps);

    const range_request& request_;
    std::int64_t revision_;
    bool is_collecting_;
    bool is_count_known_;
    std::int64_t count_;

    page_counts* pages_;
    bytes last_written_;            ///< the key that filled the page
    std::int64_t passed_count_ = 0; ///< keys of the range up to that one

    bool is_walked_ = false;
    bytes next_key_;
    std::int64_t found_count_ = 0;
    std::int64_t written_count_ = 0;
    bool has_more_ = false;
    /// Only if it is collecting. A vector of a million keys would take long to grow.
    std::optional<std::deque<collected_key>> collected_;
    std::size_t collected_size_ = 0;
};

/// Checks the revision that a Range asks for.
[[nodiscard]] error check_revision(std::int64_t asked, std::int64_t newest, std::int64_t compacted);

} // namespace conclave::kv
