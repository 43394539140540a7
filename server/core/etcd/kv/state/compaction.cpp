#include "server/core/etcd/kv/state/compaction.hpp"

#include "server/core/etcd/kv/state/steps.hpp"

#include <algorithm>

namespace conclave::kv {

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
    while (steps != 0 && has_work(compacted)) {
        if (position_.completed == position_.target) {
            position_.target = limit(compacted);
            position_.next = {position_.completed, 0};
        }
        const std::size_t count_max = std::min(steps, batch_size);
        const std::vector<old_change> changes = next_changes(count_max);
        for (const old_change& each : changes) {
            erase_after(each);
        }
        if (changes.size() < count_max) {
            position_.completed = position_.target;
            --steps;
        } else {
            position_.next = {changes.back().at.revision, changes.back().at.sub + 1};
            steps -= changes.size();
        }
    }
}

std::vector<compaction::old_change> compaction::next_changes(std::size_t count_max) const {
    std::vector<old_change> changes;
    events_.for_each_head(position_.next, [&](const change_place& at, const event_record& what) {
        if (at.revision > position_.target) {
            return false;
        }
        const bool is_deletion = what.type == event_type::deletion;
        const bool is_old_deletion = is_deletion && at.revision < position_.target;
        // Before the first version of a key there is a deletion, which removes itself.
        const bool follows_put = is_deletion || what.version > 1;
        changes.push_back(
            {at,
             follows_put ? what.previous : change_place{},
             is_old_deletion ? bytes{what.key} : bytes{}}
        );
        return changes.size() < count_max;
    });
    return changes;
}

void compaction::erase_after(const old_change& change) {
    // The last pass has been at the revision that it completed. It left only deletions to do.
    if (change.needless.exists() && change.at.revision > position_.completed) {
        usage_.remove(events_.erase(change.needless));
    }
    if (!change.deleted_key.empty()) {
        usage_.remove(events_.erase(change.at));
        const std::optional<key_row> row = keys_.find(change.deleted_key);
        if (row && row->record().changes.newest == change.at) {
            keys_.erase(change.deleted_key);
        }
    }
}

} // namespace conclave::kv
