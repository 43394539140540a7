#include "server/core/replica/prefix_budgets.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>

namespace conclave::replica {

namespace {

time_point cost_of(std::size_t count, std::int64_t rate) {
    const std::chrono::duration<double> time{
        static_cast<double>(count) / static_cast<double>(rate)};
    constexpr std::chrono::duration<double> time_max = std::chrono::hours{24 * 365};
    return rate > 0 ? std::chrono::round<time_point>(std::min(time, time_max)) : time_point{};
}

/// The bytes in a full bucket.
std::size_t burst_size_of(const prefix_budgets::budget& which) {
    const std::int64_t size =
        which.limits.byte_rate / (std::chrono::seconds{1} / rate_bucket::burst);
    return static_cast<std::size_t>(std::max<std::int64_t>(size, 1));
}

} // namespace

void rate_bucket::take(std::size_t count, std::int64_t rate, time_point now) {
    if (rate > 0 && count > 0) {
        due_ = std::max<time_point>(due_, now - burst) + cost_of(count, rate);
    }
}

time_point prefix_budgets::loan::end() const {
    return std::max({reads_until, writes_until, sizes_until});
}

// ---- requests ----

void prefix_budgets::claim::add(bytes_view name, bool is_write, std::size_t size) {
    on_.for_each_with_rates(name, [&](budget_map::value_type& found) {
        budget& of = found.second;
        if (of.demand_index >= demands_.size() || demands_[of.demand_index].on != &found) {
            of.demand_index = demands_.size();
            demands_.push_back({&found});
        }
        demand& own = demands_[of.demand_index];
        own.write_count += is_write && of.limits.write_rate > 0 ? 1 : 0;
        own.read_count += !is_write && of.limits.read_rate > 0 ? 1 : 0;
        first_ = first_ != nullptr ? first_ : &found;
        if (of.limits.byte_rate > 0) {
            own.size += size;
            answer_share_ += is_write ? 0
                                      : static_cast<double>(of.answer_size) /
                                            static_cast<double>(burst_size_of(of));
        }
    });
}

void prefix_budgets::claim::add_debt(std::size_t& unpaid_size) {
    for (demand& each : demands_) {
        if (each.on->second.limits.byte_rate > 0) {
            debt_ = std::exchange(unpaid_size, 0);
            each.size += debt_;
            return;
        }
    }
}

bool prefix_budgets::claim::is_long() const {
    return std::ranges::any_of(
               demands_, [](const demand& each) { return each.read_count + each.write_count > 1; }
           ) &&
           duration() > std::chrono::seconds{1};
}

time_point prefix_budgets::claim::due() const {
    time_point latest =
        !has_begun_ && is_long() ? first_->second.reserved_until : time_point::min();
    for (const demand& each : demands_) {
        const budget& of = each.on->second;
        latest = std::max(
            {latest,
             of.sizes.due(),
             each.read_count != 0 ? of.reads.due() : latest,
             each.write_count != 0 ? of.writes.due() : latest}
        );
    }
    return std::max(latest, repaid_at());
}

time_point prefix_budgets::claim::repaid_at() const {
    time_point latest = time_point::min();
    for (const demand& each : demands_) {
        const auto& loans = each.on->second.loans;
        if (const auto found = loans.find(by_); found != loans.end()) {
            latest = std::max(
                {latest,
                 found->second.sizes_until,
                 each.read_count != 0 ? found->second.reads_until : latest,
                 each.write_count != 0 ? found->second.writes_until : latest}
            );
        }
    }
    return latest;
}

void prefix_budgets::claim::borrow(time_point now) {
    constexpr std::size_t loan_count_max = 256;
    const auto extend = [now](time_point& until, std::size_t count, std::int64_t rate) {
        until = std::max(until, now) + cost_of(count, rate);
    };
    for (const demand& each : std::exchange(demands_, {})) {
        budget& of = each.on->second;
        loan& own = of.loans[by_];
        extend(own.reads_until, each.read_count, of.limits.read_rate);
        extend(own.writes_until, each.write_count, of.limits.write_rate);
        extend(own.sizes_until, each.size, of.limits.byte_rate);
        if (of.loans.size() > loan_count_max) { // the loan that ends first is usually repaid
            of.loans.erase(std::ranges::min_element(of.loans, {}, [](const auto& entry) {
                return entry.second.end();
            }));
        }
    }
}

time_point prefix_budgets::claim::duration() const {
    time_point longest{};
    for (const demand& each : demands_) {
        const budget_limits& rates = each.on->second.limits;
        longest = std::max(
            {longest,
             cost_of(each.read_count, rates.read_rate),
             cost_of(each.write_count, rates.write_rate),
             cost_of(each.size, rates.byte_rate)}
        );
    }
    return longest;
}

bool prefix_budgets::claim::pay(time_point now, std::size_t count_max) {
    const auto take =
        [now](rate_bucket& from, std::int64_t rate, std::size_t& left, std::size_t part) {
            from.take(std::min(left, part), rate, now);
            left -= std::min(left, part);
        };
    for (; !demands_.empty() && count_max != 0 && due() <= now; --count_max) {
        ++on_.instalment_count_;
        has_begun_ = true;
        std::size_t unpaid_size = 0;
        for (demand& each : demands_) {
            budget& of = each.on->second;
            take(of.reads, of.limits.read_rate, each.read_count, 1);
            take(of.writes, of.limits.write_rate, each.write_count, 1);
            take(of.sizes, of.limits.byte_rate, each.size, burst_size_of(of));
            unpaid_size = std::max(unpaid_size, each.size);
        }
        std::erase_if(demands_, [](const demand& each) {
            return each.read_count + each.write_count + each.size == 0;
        });
        debt_ = std::min(debt_, unpaid_size);
        if (is_long()) {
            first_->second.reserved_until = std::max(now, due()) + 2 * rate_bucket::burst;
        }
    }
    return demands_.empty();
}

void prefix_budgets::claim::note_delay() {
    if (first_ != nullptr) {
        ++first_->second.delayed_count;
    }
}

void prefix_budgets::pay_answer(
    bytes_view name, std::size_t size, time_point now, std::size_t& unpaid_size
) {
    std::size_t rest = 0;
    for_each_with_rates(name, [&](budget_map::value_type& found) {
        if (budget& of = found.second; of.limits.byte_rate > 0) {
            const bool is_empty = of.sizes.due() > now + rate_bucket::burst;
            const std::size_t paid = is_empty ? 0 : std::min(size, burst_size_of(of));
            of.sizes.take(paid, of.limits.byte_rate, now);
            of.answer_size = std::max(size, of.answer_size / 2);
            rest = std::max(rest, size - paid);
        }
    });
    unpaid_size += rest;
}

// ---- the table ----

bool prefix_budgets::set(bytes_view prefix, const budget_limits& limits) {
    const auto found = budgets_.find(prefix);
    const bool existed = found != budgets_.end();
    if (existed ? found->second.limits == limits : !limits.has_any()) {
        return false;
    }
    const bool limited_watches = counts_watches();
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
        limited_watches != counts_watches() || (limited_watches && existed != limits.has_any());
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

// ---- tenants ----

bool prefix_budgets::has_tenant_rates() const {
    if (tenant_ == nullptr) {
        return false;
    }
    const budget_limits& set = tenant_->rates.second.limits;
    return set.read_rate > 0 || set.write_rate > 0 || set.byte_rate > 0;
}

void prefix_budgets::for_each_with_rates(
    bytes_view name, function_ref<void(budget_map::value_type&)> visit
) {
    for_each_covering(name, visit);
    if (has_tenant_rates()) {
        visit(tenant_->rates);
    }
}

/// A server that catches up applies many old writes at once, so the debt is bounded.
void prefix_budgets::tenant_budget::pay_for_other_server(time_point now) {
    if (budget& own = rates.second; own.writes.due() < now + rate_bucket::burst) {
        own.writes.take(1, own.limits.write_rate, now);
    }
}

// ---- watches ----

bool prefix_budgets::admits_watch(bytes_view name, time_point now) {
    constexpr std::chrono::minutes silence{1};
    budget_map::value_type* found = nullptr;
    const auto check = [&](budget_map::value_type& each) {
        const std::int64_t limit = each.second.limits.watch_count;
        found = limit >= 0 && each.second.watch_count >= limit ? &each : found;
    };
    for_each_covering(name, check);
    if (tenant_ != nullptr) {
        tenant_->rates.second.watch_count = tenant_->count_watches();
        check(tenant_->rates);
    }
    if (found == nullptr) {
        return true;
    }
    budget& of = found->second;
    if (!of.warned_at || now - *of.warned_at >= silence) {
        of.warned_at = now;
        log(log_level::warning,
            "watch limit exceeded {}={} watches={} limit={} refused={}",
            tenant_ != nullptr && found == &tenant_->rates ? "tenant"
            : names_ == names::keys                        ? "key_prefix"
                                                           : "prefix",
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
