#include "server/ports/admin/facts/size_tally.hpp"

#include <algorithm>
#include <ranges>

namespace conclave::admin {

size_total& size_total::operator+=(const size_total& more) {
    count += more.count;
    live_size += more.live_size;
    history_size += more.history_size;
    return *this;
}

size_tally::size_tally(names kind, bytes_view root, std::size_t depth)
    : kind_(kind)
    , begin_(root.size() + (kind == names::paths && root != "/" ? 1 : 0))
    , depth_(depth) {}

void size_tally::add(bytes_view name, const size_total& of) {
    constexpr std::size_t group_count_max = 10'000;
    constexpr std::size_t name_size_max = 1024;
    total_ += of;
    name = name.substr(0, begin_ + name_size_max);
    for (std::size_t level = 0, begin = begin_; level < depth_ && begin < name.size(); ++level) {
        const std::size_t slash = std::min(name.find('/', begin), name.size());
        const bytes_view group = name.substr(0, slash + (kind_ == names::keys ? 1 : 0));
        const auto place = groups_.lower_bound(group);
        const bool is_known = place != groups_.end() && place->first == group;
        (is_known ? place : groups_.emplace_hint(place, group, size_total{}))->second += of;
        begin = slash + 1;
    }
    if (groups_.size() > group_count_max) {
        forget_smaller_half();
    }
}

/// Of groups with the middle size, the later names stay, because a sorted walk adds to those.
void size_tally::forget_smaller_half() {
    auto sizes = groups_ | std::views::values | std::views::transform(&size_total::size) |
                 std::ranges::to<std::vector>();
    const auto middle = sizes.begin() + std::ssize(sizes) / 2;
    std::ranges::nth_element(sizes, middle);
    auto equal_count = std::ranges::count(sizes.begin(), middle, *middle);
    std::erase_if(groups_, [&](const auto& each) {
        return each.second.size() < *middle || (each.second.size() == *middle && equal_count-- > 0);
    });
    is_exact_ = false;
}

std::vector<std::pair<bytes, size_total>> size_tally::largest(std::size_t count_max) const {
    std::vector<std::pair<bytes, size_total>> all;
    for (const auto& [name, each] : groups_) {
        const bool is_only_content = !all.empty() && all.back().first.ends_with('/') &&
                                     name.starts_with(all.back().first) &&
                                     each.size() == all.back().second.size();
        (is_only_content ? all.back() : all.emplace_back()) = {name, each};
    }
    std::ranges::stable_sort(all, std::greater{}, [](const auto& each) {
        return each.second.size();
    });
    all.resize(std::min(all.size(), count_max));
    return all;
}

} // namespace conclave::admin
