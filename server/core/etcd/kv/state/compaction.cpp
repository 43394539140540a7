#include "server/core/etcd/kv/state/compaction.hpp"

#include "server/core/etcd/kv/state/steps.hpp"

#include <algorithm>

namespace conclave::kv {

namespace {

constexpr std::size_t rewritten_page_size = 4096;

/// Estimates the part of a page between two changes, as if those between them had that size too.
std::size_t page_share(const change_place& from, const change_place& to, std::size_t row_size) {
    constexpr std::size_t share_min = rewritten_page_size / 16;
    if (to < from) {
        return rewritten_page_size;
    }
    const auto revisions = static_cast<std::size_t>(to.revision - from.revision);
    const std::size_t distance = revisions == 0 ? to.sub - from.sub : revisions + to.sub;
    return std::clamp(distance * row_size, share_min, rewritten_page_size);
}

} // namespace

std::shared_ptr<const std::int64_t> compaction::keep(std::int64_t revision) {
    std::erase_if(kept_, [](const auto& each) { return each.expired(); });
    auto kept = std::make_shared<const std::int64_t>(revision);
    kept_.push_back(kept);
    return kept;
}

std::int64_t compaction::limit(std::int64_t compacted) const {
    std::int64_t lowest = compacted;
    for (const auto& each : kept_) {
        if (const auto revision = each.lock()) {
            lowest = std::min(lowest, *revision);
        }
    }
    return lowest;
}

bool compaction::has_work(std::int64_t compacted) const {
    return position_.completed < position_.target || position_.completed < limit(compacted);
}

void compaction::work(std::int64_t compacted, std::size_t& steps) {
    while (steps != 0 && !disk_.has_paused && has_work(compacted)) {
        if (position_.completed == position_.target) {
            position_.target = limit(compacted);
            position_.next = {position_.completed, 0};
            collected_to_ = position_;
        }
        if (is_erasing_) {
            fetch_next();
            erase_fetched(steps);
        } else {
            collect(steps);
        }
        if (needless_.empty() && next_.empty()) {
            position_ = collected_to_;
            is_erasing_ = false;
        }
    }
}

void compaction::collect(std::size_t& steps) {
    constexpr std::size_t changes_per_step = 2;
    const std::size_t count_max = changes_per_step * std::min(steps, batch_size);
    std::size_t count = 0;
    const change_place from = collected_to_.next;
    const std::optional<change_place> last = events_.prefetch_heads(from);
    if (disk_.pause_if(last && !last->exists())) {
        return;
    }
    bool is_at_target = true;
    events_.for_each_head(from, [&](const change_place& at, const event_record& what) {
        if (at.revision > position_.target) {
            return false;
        }
        const bool is_deletion = what.type == event_type::deletion;
        // Before the first version of a key there is a deletion, which removes itself.
        const bool follows_put = what.previous.exists() && (is_deletion || what.version > 1);
        // The last pass has been at the revision that it completed. It left only deletions to do.
        if (follows_put && at.revision > position_.completed) {
            needless_.push({what.previous, false});
        }
        if (is_deletion && at.revision < position_.target) {
            needless_.push({at, true});
        }
        collected_to_.next = {at.revision, at.sub + 1};
        is_at_target = ++count < count_max && at != last;
        return is_at_target;
    });
    spend(steps, std::max<std::size_t>(count / changes_per_step, 1));
    if (is_at_target) {
        collected_to_.completed = position_.target;
    }
    is_erasing_ = is_at_target || needless_.size() >= collected_max_;
}

void compaction::fetch_next() {
    constexpr std::size_t count_max = 256;
    for (; next_.size() < count_max && !needless_.empty(); needless_.pop()) {
        next_.push_back(needless_.top());
    }
    for (needless_change& each : next_) {
        each.is_in_memory = each.is_in_memory || !begin_fetch(each);
    }
}

/// @return true if erasing the change would wait for the disk
bool compaction::begin_fetch(const needless_change& change) const {
    return events_.begin_fetch(change.at, rows::value_part::first_page) ||
           (change.is_deletion && keys_.may_be_on_disk() && events_.contains(change.at) &&
            keys_.begin_fetch(events_.read_head(change.at).key));
}

void compaction::erase_fetched(std::size_t& steps) {
    for (; steps != 0 && !next_.empty(); --steps, next_.pop_front()) {
        if (disk_.pause_if(!next_.front().is_in_memory)) {
            return;
        }
        erase(next_.front());
    }
}

void compaction::on_save() {
    unsaved_page_size_ = 0;
    for (needless_change& each : next_) {
        each.is_in_memory = false; // the work may have paused for seconds
    }
}

void compaction::erase(const needless_change& change) {
    // In an imported history, a later change may have named this deletion as needless too.
    if (change.is_deletion && events_.contains(change.at)) {
        const bytes key{events_.read_head(change.at).key};
        const std::optional<key_row> row = keys_.find(key);
        if (row && row->record().changes.newest == change.at) {
            keys_.erase(key);
            unsaved_page_size_ += rewritten_page_size;
        }
    }
    const std::size_t size = events_.erase(change.at);
    usage_.remove(size);
    unsaved_page_size_ += page_share(last_erased_, change.at, size);
    last_erased_ = change.at;
}

} // namespace conclave::kv
