#include "test/simulation/ensemble/key_versions.hpp"

#include <algorithm>

namespace conclave::ensemble {

namespace {

kv::key_value shown(bytes_view key, const key_version& version) {
    return {key, version.created, version.since, version.version, *version.value, version.lease};
}

std::int64_t size_of(bytes_view key, const key_version& version) {
    return version.exists() ? static_cast<std::int64_t>(key.size() + version.value->size()) : 0;
}

bool is_before(kv::sort_target by, const kv::key_value& left, const kv::key_value& right) {
    switch (by) {
    case kv::sort_target::key:
        return left.key < right.key;
    case kv::sort_target::version:
        return left.version < right.version;
    case kv::sort_target::create:
        return left.create_revision < right.create_revision;
    case kv::sort_target::mod:
        return left.mod_revision < right.mod_revision;
    case kv::sort_target::value:
        return left.value < right.value;
    }
    return false;
}

bool passes_filters(const kv::range_request& asked, const kv::key_value& found) {
    const auto is_between = [](std::int64_t number, std::int64_t least, std::int64_t most) {
        return (least == 0 || number >= least) && (most == 0 || number <= most);
    };
    return is_between(found.mod_revision, asked.min_mod_revision, asked.max_mod_revision) &&
           is_between(found.create_revision, asked.min_create_revision, asked.max_create_revision);
}

template <class Value>
bool is_so(kv::compare_result wanted, const Value& found, const Value& given) {
    switch (wanted) {
    case kv::compare_result::equal:
        return found == given;
    case kv::compare_result::greater:
        return found > given;
    case kv::compare_result::less:
        return found < given;
    case kv::compare_result::not_equal:
        return found != given;
    }
    return false;
}

/// `found`: without any value if there is no such key.
bool is_satisfied(const kv::compare& condition, const kv::key_value& found) {
    switch (condition.target) {
    case kv::compare_target::version:
        return is_so(condition.result, found.version, condition.version);
    case kv::compare_target::create:
        return is_so(condition.result, found.create_revision, condition.create_revision);
    case kv::compare_target::mod:
        return is_so(condition.result, found.mod_revision, condition.mod_revision);
    case kv::compare_target::value:
        return found.version != 0 && is_so(condition.result, found.value, condition.value);
    case kv::compare_target::lease:
        return is_so(condition.result, found.lease, condition.lease);
    }
    return false;
}

} // namespace

bool is_in_range(bytes_view key, bytes_view range_end, bytes_view candidate) {
    if (range_end.empty()) {
        return candidate == key;
    }
    return candidate >= key && (range_end == open_end || candidate < range_end);
}

void key_versions::write(bytes_view key, key_version now) {
    auto known = keys_.find(key);
    if (known == keys_.end()) {
        known = keys_.emplace(key, std::vector<key_version>{}).first;
    }
    std::vector<key_version>& versions = known->second;
    live_size_ += size_of(key, now) - (versions.empty() ? 0 : size_of(key, versions.back()));
    constexpr std::int64_t overhead = 100;
    written_size_ += std::max(size_of(key, now), static_cast<std::int64_t>(key.size())) + overhead;
    events_.push_back({known->first, now});
    if (!versions.empty() && versions.back().since == now.since) {
        versions.back() = std::move(now); // a Txn may change a key twice
    } else {
        versions.push_back(std::move(now));
    }
}

const key_version* key_versions::find(bytes_view key, std::int64_t revision) const {
    const auto known = keys_.find(key);
    if (known == keys_.end()) {
        return nullptr;
    }
    const std::vector<key_version>& versions = known->second;
    const auto after = std::ranges::upper_bound(versions, revision, {}, &key_version::since);
    const bool exists = after != versions.begin() && std::prev(after)->exists();
    return exists ? &*std::prev(after) : nullptr;
}

kv::range_response key_versions::range(const kv::range_request& asked, std::int64_t newest) const {
    kv::range_response found;
    for (const auto& [key, versions] : keys_) {
        if (!is_in_range(asked.key, asked.range_end, key)) {
            continue;
        }
        if (const auto* version = find(key, asked.revision > 0 ? asked.revision : newest)) {
            found.kvs.push_back(shown(key, *version));
        }
    }
    found.count = static_cast<std::int64_t>(found.kvs.size());
    if (asked.count_only) {
        found.kvs.clear();
        return found;
    }
    std::erase_if(found.kvs, [&](const auto& each) { return !passes_filters(asked, each); });
    std::ranges::stable_sort(found.kvs, [&](const auto& left, const auto& right) {
        return asked.sort_order == kv::sort_order::descend
                   ? is_before(asked.sort_target, right, left)
                   : is_before(asked.sort_target, left, right);
    });
    const auto limit = static_cast<std::size_t>(std::max<std::int64_t>(asked.limit, 0));
    found.more = limit > 0 && found.kvs.size() > limit;
    if (found.more) {
        found.kvs.resize(limit);
    }
    if (asked.keys_only) {
        std::ranges::for_each(found.kvs, [](kv::key_value& each) { each.value = {}; });
    }
    return found;
}

bool key_versions::satisfy(const std::vector<kv::compare>& conditions, std::int64_t revision)
    const {
    return std::ranges::all_of(conditions, [&](const kv::compare& each) {
        return satisfy(each, revision);
    });
}

/// Every key of the range must satisfy it; a range without keys counts as one that does not exist.
bool key_versions::satisfy(const kv::compare& condition, std::int64_t revision) const {
    kv::range_request range;
    range.key = condition.key;
    range.range_end = condition.range_end;
    const kv::range_response found = this->range(range, revision);
    if (found.kvs.empty()) {
        return is_satisfied(condition, {});
    }
    return std::ranges::all_of(found.kvs, [&](const kv::key_value& each) {
        return is_satisfied(condition, each);
    });
}

std::set<bytes_view> key_versions::keys_of(std::int64_t lease, std::int64_t revision) const {
    std::set<bytes_view> attached;
    for (const auto& [key, versions] : keys_) {
        const key_version* const version = find(key, revision);
        if (version != nullptr && version->lease == lease) {
            attached.insert(key);
        }
    }
    return attached;
}

std::size_t key_versions::first_event(std::int64_t revision) const {
    const auto since = [](const key_event& each) {
        return each.now.since;
    };
    return static_cast<std::size_t>(
        std::ranges::lower_bound(events_, revision, {}, since) - events_.begin()
    );
}

std::optional<kv::key_value> key_versions::before(const key_event& which) const {
    if (which.now.exists() && which.now.created == which.now.since) {
        return std::nullopt;
    }
    const key_version* const found = find(which.key, which.now.since - 1);
    return found == nullptr ? std::nullopt : std::optional{shown(which.key, *found)};
}

} // namespace conclave::ensemble
