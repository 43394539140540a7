#include "server/core/etcd/kv/state/link_balance.hpp"

#include <algorithm>
#include <array>

namespace conclave::kv {

namespace {

constexpr std::size_t unfollowed_count_max = std::size_t{1} << 20U;
constexpr std::size_t prefetch_distance = 256;

std::uint64_t hash_link(auto... numbers) {
    const std::array words{static_cast<std::uint64_t>(numbers)...};
    return hash_value({reinterpret_cast<const char*>(words.data()), sizeof(words)});
}

/// Takes the fields that the row of a key and its newest change have in common.
std::uint64_t hash_version(
    bytes_view key, const change_place& at, const auto& of, bool is_deleted, std::size_t value_size
) {
    return hash_link(
        hash_value(key),
        at.revision,
        at.sub,
        is_deleted,
        of.create_revision,
        of.version,
        of.lease,
        of.value_hash,
        value_size
    );
}

std::uint64_t hash_change(const change_place& at, const event_record& of) {
    return hash_version(of.key, at, of, of.type == event_type::deletion, of.value.size());
}

} // namespace

bool needs_previous(const change_place& at, const event_record& change, std::int64_t compacted) {
    const bool follows_put = change.type == event_type::deletion || change.version > 1;
    return follows_put && at.revision > compacted;
}

void link_balance::add_key(bytes_view key, const key_record& record) {
    sum_ += hash_version(key, record.changes.newest, record, record.is_deleted, record.value_size);
    if (record.value && hash_value(*record.value) != record.value_hash) {
        has_fault_ = true;
    }
    if (record.lease != 0) {
        sum_ += hash_link(record.lease, hash_value(key));
    }
}

void link_balance::add_attachment(lease_id to, bytes_view key) {
    sum_ -= hash_link(to.value, hash_value(key));
}

void link_balance::add_change(const change_place& at, const event_record& change) {
    sum_ -= hash_change(at, change);
    const bool is_required = needs_previous(at, change, compacted_);
    // A needless change also counts until a compaction has removed it.
    if (is_required || (change.previous.exists() && at.revision >= swept_)) {
        unfollowed_.push_back(
            {change.previous.revision, change.previous.sub, is_required, hash_value(change.key)}
        );
    }
    if (unfollowed_.size() == unfollowed_count_max) {
        follow_links();
    }
}

/// The links are sorted, so that each page is read once for all of them.
void link_balance::follow_links() {
    std::ranges::sort(unfollowed_);
    std::size_t announced_count = 0;
    for (std::size_t index = 0; index < unfollowed_.size(); ++index) {
        for (; announced_count < std::min(unfollowed_.size(), index + prefetch_distance);
             announced_count += rows::prefetch_count_max) {
            prefetch_targets(announced_count);
        }
        const backward_link& link = unfollowed_[index];
        const change_place at{link.revision, link.sub};
        const std::optional<event_record> target = events_.find_unchecked(at);
        if (target && hash_value(target->key) == link.key_hash) {
            sum_ += hash_change(at, *target);
        } else if (link.is_required) {
            has_fault_ = true;
        }
        after_row_();
    }
    unfollowed_.clear();
}

void link_balance::prefetch_targets(std::size_t first) const {
    std::array<change_place, rows::prefetch_count_max> places{};
    for (std::size_t index = first; index < std::min(unfollowed_.size(), first + places.size());
         ++index) {
        places.at(index - first) = {unfollowed_[index].revision, unfollowed_[index].sub};
    }
    static_cast<void>(events_.prefetch(places)); // the check may wait for the disk
}

bool link_balance::finish() {
    follow_links();
    return sum_ == 0 && !has_fault_;
}

} // namespace conclave::kv
