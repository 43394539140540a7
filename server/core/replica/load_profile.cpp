#include "server/core/replica/load_profile.hpp"

#include <algorithm>
#include <utility>

namespace conclave::replica {

namespace {

/// The prefix of a key includes its slash; a path is compared as if it ended with one.
bytes_view up_to_last_slash(bytes_view name) {
    return name.substr(0, name.rfind('/') + 1);
}

bytes prefix_of(const load_source& from) {
    bytes prefix{from.name.substr(0, load_profile::prefix_size_max)};
    if (from.is_etcd) {
        return prefix;
    }
    return prefix.size() == from.name.size() ? prefix + '/' : bytes{up_to_last_slash(prefix)};
}

bytes_view top_level_of(bytes_view prefix) {
    const std::size_t slash = prefix.find('/', 1);
    return prefix.substr(0, slash == bytes_view::npos ? 1 : slash);
}

void add_share(load_share& to, const load_share& more) {
    if (to.steps == 0) {
        to.prefix = more.prefix;
    } else if (!more.prefix.starts_with(to.prefix)) {
        const auto end = std::ranges::mismatch(to.prefix, more.prefix).in1;
        const bytes_view common{to.prefix.begin(), end};
        const bool has_no_components = to.is_etcd && common.find('/', 1) == bytes_view::npos;
        to.prefix.resize(has_no_components ? common.size() : up_to_last_slash(common).size());
    }
    to.is_etcd = more.is_etcd;
    // Boyer and Moore's majority vote needs no counter for each connection.
    if (to.address == more.address) {
        to.lead += more.lead;
    } else if (to.lead > more.lead) {
        to.lead -= more.lead;
    } else {
        to.lead = more.lead - to.lead;
        to.address = more.address;
    }
    to.session = to.address == more.address ? more.session : to.session;
    to.steps += more.steps;
    to.write_steps += more.write_steps;
    to.operation_count += more.operation_count;
}

} // namespace

load_profile::period_figures& load_profile::period_at(time_point now) {
    if (now - present_.begun >= period) {
        earlier_ = std::exchange(present_, {});
        present_.begun = now;
    }
    return present_;
}

/// The steps beyond the last interval remain, or long requests would get those of short ones.
std::size_t load_profile::take_intervals() {
    // An interval that varies cannot fall into step with a client's pattern.
    constexpr std::size_t sample_interval_min = 500;
    constexpr std::size_t interval_stride = 617;
    constexpr std::size_t interval_spread = 1000;
    std::size_t taken = 0;
    while (unsampled_steps_ >= interval_) {
        unsampled_steps_ -= interval_;
        taken += interval_;
        interval_ = sample_interval_min + ++sample_count_ * interval_stride % interval_spread;
    }
    return taken;
}

void load_profile::add(const load_source& from, std::uint64_t operation_count, time_point now) {
    load_share sample{from.is_etcd, bytes{from.address}, from.session, prefix_of(from)};
    sample.steps = sample.lead = take_intervals();
    sample.write_steps = from.is_write ? sample.steps : 0;
    sample.operation_count = operation_count;

    auto& shares = period_at(now).shares;
    constexpr std::uint64_t short_steps_max = 250;
    const share_key key{
        from.is_etcd,
        from.address.substr(0, from.address.rfind(':')),
        top_level_of(sample.prefix),
        from.is_write,
        !from.is_write && sample.steps > short_steps_max * operation_count};
    if (shares.size() == share_count_max && !shares.contains(key)) {
        shares.erase(std::ranges::min_element(shares, {}, [](const auto& each) {
            return each.second.steps;
        }));
    }
    add_share(shares[key], sample);
}

void load_profile::add_stretch(std::chrono::microseconds took, time_point now) {
    period_figures& figures = period_at(now);
    figures.busy += took;
    figures.longest_stretch = std::max(figures.longest_stretch, took);
}

load_report load_profile::report(time_point now) const {
    load_report made;
    std::map<share_key, load_share> shares;
    for (const period_figures* each : {&earlier_, &present_}) {
        const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(now - each->begun);
        if (each->begun == time_point{} || age > 2 * period) {
            continue;
        }
        made.period = std::max(made.period, age);
        made.busy += each->busy;
        made.longest_stretch = std::max(made.longest_stretch, each->longest_stretch);
        for (const auto& [key, share] : each->shares) {
            add_share(shares[key], share);
            made.steps += share.steps;
        }
    }
    for (auto& [key, share] : shares) {
        if (!share.is_etcd && share.prefix.ends_with('/')) {
            share.prefix.pop_back();
        }
        made.shares.push_back(std::move(share));
    }
    std::ranges::stable_sort(made.shares, std::ranges::greater{}, &load_share::steps);
    return made;
}

} // namespace conclave::replica
