#include "server/core/rows/write_buffer.hpp"

#include <conclave/assert.hpp>

#include <algorithm>

namespace conclave::rows {

namespace {

/// The part of an index of added keys that starts with `prefix`, consumed from the front.
class added_keys {
public:
    added_keys() = default;

    added_keys(const key_index& keys, bytes_view prefix, bytes_view from)
        : next_(keys.lower_bound(std::max(prefix, from))), prefix_(prefix) {}

    [[nodiscard]] bool empty() const {
        return next_.is_at_end() || !next_.key().starts_with(prefix_);
    }

    [[nodiscard]] bytes_view front() const { return next_.key(); }

    void pop_if_front(bytes_view key) {
        if (!empty() && front() == key) {
            next_.advance();
        }
    }

private:
    key_index::position next_;
    bytes_view prefix_;
};

} // namespace

write_buffer::write_buffer(table_reader& base, std::uint64_t hash_seed)
    : base_(base), hash_seed_(hash_seed), active_(std::make_shared<change_set>(hash_seed)) {}

std::optional<write_buffer::found_row>
write_buffer::find(table in, bytes_view key, value_part wanted) const {
    if (is_of_tenant()) {
        return whole_->find(stored_table(in), stored_key(tenant_, in, key), wanted);
    }
    std::optional<change_set::row> changed = active_->find(in, key);
    if (!changed && frozen_ != nullptr) {
        changed = frozen_->find(in, key);
    }
    if (changed) {
        return *changed ? std::optional{found_row{**changed, true}} : std::nullopt;
    }
    const std::optional<bytes_view> value = base_.get_part(in, key, wanted);
    return value ? std::optional{found_row{*value, false}} : std::nullopt;
}

std::optional<bytes_view> write_buffer::get(table in, bytes_view key, value_part wanted) const {
    const std::optional<found_row> found = find(in, key, wanted);
    return found ? std::optional{found->value} : std::nullopt;
}

char* write_buffer::assign(
    table in, bytes_view key, std::size_t value_size, change_set::below state
) {
    CONCLAVE_ASSERT(!key.empty() && key.size() <= key_size_max());
    return is_of_tenant()
               ? whole_->assign(stored_table(in), stored_key(tenant_, in, key), value_size, state)
               : active_->assign(in, key, value_size, state);
}

void write_buffer::put(table in, bytes_view key, bytes_view value) {
    char* const space = assign(in, key, value.size(), change_set::below::unknown);
    value.copy(space, value.size());
}

void write_buffer::insert(table in, bytes_view key, bytes_view value) {
    value.copy(insert_space(in, key, value.size()), value.size());
}

void write_buffer::update(table in, bytes_view key, bytes_view value) {
    value.copy(update_space(in, key, value.size()), value.size());
}

char* write_buffer::insert_space(table in, bytes_view key, std::size_t value_size) {
    // It may be erased in the frozen set. That is enough: if the set is restored, the row stops
    // being new.
    return assign(in, key, value_size, change_set::below::absent);
}

char* write_buffer::update_space(table in, bytes_view key, std::size_t value_size) {
    return assign(in, key, value_size, change_set::below::present);
}

std::span<char> write_buffer::edit(table in, bytes_view key, bytes_view value) {
    // An active row keeps its memory as long as it keeps its size.
    char* const space = update_space(in, key, value.size());
    if (space != value.data()) {
        value.copy(space, value.size());
    }
    return {space, value.size()};
}

void write_buffer::expect_insert(table in, bytes_view key) const {
    if (!is_of_tenant()) {
        active_->changes_of(in).rows.prefetch(key);
    }
}

key_marks write_buffer::prefetch(table in, std::span<bytes_view> keys, value_part wanted) const {
    CONCLAVE_ASSERT(keys.size() <= prefetch_count_max);
    if (is_of_tenant()) {
        return prefetch_of_tenant(in, keys, wanted);
    }
    for (const bytes_view key : keys) {
        active_->changes_of(in).rows.prefetch(key);
        if (frozen_ != nullptr) {
            frozen_->changes_of(in).rows.prefetch(key);
        }
    }
    for (bytes_view& key : keys) {
        if (active_->find(in, key) || (frozen_ != nullptr && frozen_->find(in, key))) {
            key = {};
        }
    }
    return base_.prefetch(in, keys, wanted);
}

std::optional<bytes_view> write_buffer::prefetch_scan(table in, const scan_part& next) const {
    return is_of_tenant() ? prefetch_scan_of_tenant(in, next) : base_.prefetch_scan(in, next);
}

void write_buffer::erase(table in, bytes_view key) {
    is_of_tenant() ? whole_->erase(stored_table(in), stored_key(tenant_, in, key))
                   : active_->erase(in, key);
}

void write_buffer::scan(
    table in, bytes_view prefix, function_ref<bool(bytes_view key, bytes_view value)> visit
) const {
    scan_from(in, prefix, {}, visit);
}

void write_buffer::scan_from(
    table in,
    bytes_view prefix,
    bytes_view from,
    function_ref<bool(bytes_view key, bytes_view value)> visit,
    value_part wanted
) const {
    const auto pass = [](bytes_view /*key*/) {
        return true;
    };
    scan_from(in, prefix, from, visit, pass, wanted);
}

void write_buffer::scan_from(
    table in,
    bytes_view prefix,
    bytes_view from,
    function_ref<bool(bytes_view key, bytes_view value)> visit,
    erased_visitor pass,
    value_part wanted
) const {
    if (is_of_tenant()) {
        return scan_of_tenant(in, prefix, from, visit, pass, wanted);
    }
    added_keys active{active_->changes_of(in).added, prefix, from};
    added_keys frozen;
    if (frozen_ != nullptr) {
        frozen = added_keys{frozen_->changes_of(in).added, prefix, from};
    }
    const auto visit_newest = [&](bytes_view key, std::optional<bytes_view> base_value) {
        std::optional<change_set::row> changed = active_->find(in, key);
        if (!changed && frozen_ != nullptr) {
            changed = frozen_->find(in, key);
        }
        if (!changed) {
            return visit(key, *base_value);
        }
        return *changed ? visit(key, **changed) : pass(key);
    };
    const auto next_added = [&]() -> std::optional<bytes_view> {
        if (active.empty() && frozen.empty()) {
            return std::nullopt;
        }
        if (active.empty() || (!frozen.empty() && frozen.front() < active.front())) {
            return frozen.front();
        }
        return active.front();
    };
    const auto pop = [&](bytes_view key) {
        active.pop_if_front(key);
        frozen.pop_if_front(key);
    };

    bool goes_on = true;
    const auto visit_base = [&](bytes_view key, bytes_view value) {
        for (auto added = next_added(); goes_on && added && *added < key; added = next_added()) {
            goes_on = visit_newest(*added, std::nullopt);
            pop(*added);
        }
        if (goes_on) {
            pop(key);
            goes_on = visit_newest(key, value);
        }
        return goes_on;
    };
    base_.scan_parts(in, prefix, from, wanted, visit_base);
    for (auto added = next_added(); goes_on && added; added = next_added()) {
        goes_on = visit_newest(*added, std::nullopt);
        pop(*added);
    }
}

std::size_t write_buffer::weighted_size() const {
    constexpr std::uint64_t page_size = 4096;
    constexpr std::uint64_t history_per_rewritten_byte = 4;
    constexpr std::size_t extra_weight = 7;
    std::uint64_t excess = active_->changes_of(table::kv_event).rows.size() +
                           active_->changes_of(table::tenant_event).rows.size();
    for (const table each : all_tables) {
        if (excess != 0 && !holds_history(each) && active_->has_rows(each)) {
            const std::uint64_t rewritten_size = std::min(
                active_->changes_of(each).rows.row_count() * page_size, base_.size_of(each)
            );
            excess -= std::min(excess, history_per_rewritten_byte * rewritten_size);
        }
    }
    return active_size() + extra_weight * excess;
}

std::shared_ptr<const change_set> write_buffer::freeze(bool wants_shrinking) {
    CONCLAVE_ASSERT(!is_of_tenant() && frozen_ == nullptr);
    active_->wants_shrinking_ = wants_shrinking;
    frozen_ = std::exchange(active_, std::make_shared<change_set>(hash_seed_));
    return frozen_;
}

std::shared_ptr<const change_set> write_buffer::release_frozen() {
    CONCLAVE_ASSERT(frozen_ != nullptr);
    base_.refresh();
    return std::exchange(frozen_, nullptr);
}

void write_buffer::restore_frozen() {
    CONCLAVE_ASSERT(frozen_ != nullptr);
    active_->put_under(*frozen_);
    frozen_.reset();
}

} // namespace conclave::rows
