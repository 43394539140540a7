#include "server/core/replica/prefix_budgets.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>

namespace conclave::replica {

void rate_bucket::take(std::size_t count, std::int64_t rate, time_point now) {
    if (rate > 0 && count > 0) {
        const time_point cost = time_point{std::chrono::seconds{count}} / rate;
        due_ = std::max<time_point>(due_, now - burst) + cost;
    }
}

// ---- requests ----

void prefix_budgets::claim::add(bytes_view name, bool is_write, std::size_t size) {
    // Operations under the same budgets mostly follow each other.
    constexpr std::ptrdiff_t searched_count_max = 4;
    on_.for_each_covering(name, [&](budget_map::value_type& found) {
        const auto first = demands_.end() - std::min(std::ssize(demands_), searched_count_max);
        const auto known = std::ranges::find(first, demands_.end(), &found, &demand::on);
        demand& own = known != demands_.end() ? *known : demands_.emplace_back(demand{&found});
        ++(is_write ? own.write_count : own.read_count);
        own.size += size;
    });
}

time_point prefix_budgets::claim::due() const {
    time_point latest = time_point::min();
    for (const demand& each : demands_) {
        const budget& of = each.on->second;
        latest = std::max(
            {latest,
             of.sizes.due(),
             each.read_count != 0 ? of.reads.due() : latest,
             each.write_count != 0 ? of.writes.due() : latest}
        );
    }
    return latest;
}

double prefix_budgets::claim::answer_share() const {
    const double burst_seconds = std::chrono::duration<double>{rate_bucket::burst}.count();
    double share = 0;
    for (const demand& each : demands_) {
        if (const budget& of = each.on->second; of.limits.byte_rate > 0) {
            share += static_cast<double>(each.read_count * of.answer_size) /
                     (burst_seconds * static_cast<double>(of.limits.byte_rate));
        }
    }
    return share;
}

bytes_view prefix_budgets::claim::prefix() const {
    return demands_.empty() ? bytes_view{} : demands_.front().on->first;
}

void prefix_budgets::claim::pay(time_point now) {
    for (const demand& each : demands_) {
        budget& of = each.on->second;
        of.reads.take(each.read_count, of.limits.read_rate, now);
        of.writes.take(each.write_count, of.limits.write_rate, now);
        of.sizes.take(each.size, of.limits.byte_rate, now);
    }
}

void prefix_budgets::claim::note_delay() {
    if (!demands_.empty()) {
        ++demands_.front().on->second.delayed_count;
    }
}

void prefix_budgets::pay_answer(bytes_view name, std::size_t size, time_point now) {
    // Requests pass in spite of a debt, so that their clients stay connected. Their answers must
    // not close the prefix for hours.
    constexpr std::chrono::seconds debt_max{10};
    for_each_covering(name, [&](budget_map::value_type& found) {
        budget& of = found.second;
        of.sizes.take(of.sizes.due() < now + debt_max ? size : 0, of.limits.byte_rate, now);
        of.answer_size = std::max(size, of.answer_size / 2);
    });
}

// ---- the table ----

bool prefix_budgets::set(bytes_view prefix, const budget_limits& limits) {
    const auto found = budgets_.find(prefix);
    const bool existed = found != budgets_.end();
    if (existed ? found->second.limits == limits : !limits.has_any()) {
        return false;
    }
    const bool limited_watches = limits_watches();
    budget changed{limits};
    if (existed) {
        watch_limit_count_ -= found->second.limits.watch_count >= 0 ? 1 : 0;
        changed.watch_count = found->second.watch_count;
        changed.delayed_count = found->second.delayed_count;
        budgets_.erase(found);
    }
    if (limits.has_any()) {
        watch_limit_count_ += limits.watch_count >= 0 ? 1 : 0;
        budgets_.emplace(prefix, changed);
    }
    const bool counts_again =
        limited_watches != limits_watches() || (limited_watches && existed != limits.has_any());
    if (counts_again) {
        std::ranges::for_each(budgets_, [](auto& each) { each.second.watch_count = 0; });
    }
    return counts_again;
}

/// The last prefix that is not after the name either covers it, or has in common with it all that
/// can.
prefix_budgets::budget_map::value_type*
prefix_budgets::covering(bytes_view name, std::size_t size_max) {
    for (bytes_view probe = name.substr(0, size_max); !probe.empty();) {
        const auto after = budgets_.upper_bound(probe);
        if (after == budgets_.begin()) {
            break;
        }
        budget_map::value_type& candidate = *std::prev(after);
        const bytes_view prefix = candidate.first;
        const auto common =
            static_cast<std::size_t>(std::ranges::mismatch(probe, prefix).in1 - probe.begin());
        if (common < prefix.size()) {
            probe = probe.substr(0, common);
        } else if (names_ == names::keys || common == name.size() || name[common] == '/') {
            return &candidate;
        } else {
            probe = probe.substr(0, common - 1);
        }
    }
    return nullptr;
}

void prefix_budgets::for_each_covering(
    bytes_view name, function_ref<void(budget_map::value_type&)> visit
) {
    for (budget_map::value_type* found = covering(name, name.size()); found != nullptr;
         found = found->first.empty() ? nullptr : covering(name, found->first.size() - 1)) {
        visit(*found);
    }
}

// ---- watches ----

bool prefix_budgets::admits_watch(bytes_view name, time_point now) {
    constexpr std::chrono::minutes silence{1};
    budget_map::value_type* found = nullptr;
    for_each_covering(name, [&](budget_map::value_type& each) {
        const std::int64_t limit = each.second.limits.watch_count;
        found = limit >= 0 && each.second.watch_count >= limit ? &each : found;
    });
    if (found == nullptr) {
        return true;
    }
    budget& of = found->second;
    if (!of.warned_at || now - *of.warned_at >= silence) {
        of.warned_at = now;
        log(log_level::warning,
            "watch limit exceeded {}={} watches={} limit={} refused={}",
            names_ == names::keys ? "key_prefix" : "prefix",
            found->first,
            of.watch_count,
            of.limits.watch_count,
            of.limits.refuses_watches);
    }
    return !of.limits.refuses_watches;
}

void prefix_budgets::count_watch(bytes_view name, int change) {
    for_each_covering(name, [change](auto& found) { found.second.watch_count += change; });
}

} // namespace conclave::replica
