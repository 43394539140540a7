#include "server/disk/store/database/pinned_commit.hpp"

#include <conclave/jute.hpp>

namespace conclave::store {

/// A commit may end between the pin and the look at the layout, or be unfinished. Either is safe:
/// LMDB keeps the pages of all commits from the one before the pinned one on.
pinned_commit::pinned_commit(environment& in, environment::pin held)
    : environment_(in)
    , pin_(std::move(held))
    , layout_(in.file().newest())
    , pages_(in.pages_of(*layout_))
    , owners_(layout_->page_count) {}

result<std::unique_ptr<pinned_commit>, store_error> pinned_commit::of(environment& in) {
    auto held = in.begin_read();
    if (!held) {
        return unexpected{held.error()};
    }
    return std::unique_ptr<pinned_commit>{new pinned_commit{in, std::move(*held)}};
}

std::optional<stored_row> pinned_commit::find(
    rows::table in, bytes_view key, rows::value_part wanted, row_place guess
) const {
    table_cursor rows = cursor(in);
    const bool is_change = rows::holds_history(in);
    if (!rows.find_near(is_change && guess.page == 0 ? last_change_ : guess, key) &&
        !rows.find(key)) {
        return std::nullopt;
    }
    if (is_change) {
        last_change_ = {rows.place().page, rows.place().index + 1};
    }
    return rows.row(wanted);
}

std::optional<bytes_view> pinned_commit::get(rows::table in, bytes_view key) const {
    const std::optional<stored_row> found = find(in, key, rows::value_part::whole);
    return found ? std::optional{found->value} : std::nullopt;
}

/// The earlier pin has kept LMDB from reusing any page, so a page that both use is the same.
void pinned_commit::succeed(pinned_commit& earlier) {
    const page_set freed = earlier.layout_->used.without(layout_->used);
    owners_.take_over(std::move(earlier.owners_), freed);
}

void pinned_commit::expect(const stored_row& found, row_place at) const {
    owners_.prefetch(at.page);
    const bool is_inside = found.value.data() == found.key.data() + found.key.size();
    const std::size_t size = found.key.size() + (is_inside ? found.value.size() : 0);
    pages_.prefetch({found.key.data() - node_header_size, node_header_size + size});
    if (!is_inside) {
        pages_.prefetch(found.value.substr(0, 1));
    }
}

std::int32_t pinned_commit::format() const {
    jute::reader in{get(rows::table::meta, format_version_key).value_or("")};
    std::int32_t version = 0;
    in(version);
    if (!in.ok() || version < 1) {
        throw rows::corrupt_state{
            rows::table::meta, format_version_key, "the format version is missing or damaged"};
    }
    return version;
}

} // namespace conclave::store
