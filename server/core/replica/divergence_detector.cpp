#include "server/core/replica/divergence_detector.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::replica {

namespace {

/// Points of one follower that the leader keeps, and that one report holds.
constexpr std::size_t reported_points_kept = 64;

bytes text_of(const rows::digest& value) {
    return fmt::format("0x{:016x}{:016x}", value.high, value.low);
}

const rows::digest* find_point(const std::deque<digest_point>& in, zxid at) {
    const auto found =
        std::lower_bound(in.begin(), in.end(), at, [](const digest_point& each, zxid wanted) {
            return each.at < wanted;
        });
    return found == in.end() || found->at != at ? nullptr : &found->value;
}

/// Ignores a point that is not newer than the last one.
void append_point(std::deque<digest_point>& to, const digest_point& next, std::size_t kept) {
    if (!to.empty() && next.at <= to.back().at) {
        return;
    }
    to.push_back(next);
    if (to.size() > kept) {
        to.pop_front();
    }
}

} // namespace

bool divergence_detector::compares_at(zxid place) {
    return place.counter() % digest_interval == 0;
}

void divergence_detector::note(zxid at, const rows::digest& value) {
    if (compares_at(at)) {
        append_point(points_, {at, value}, digest_points_kept);
        has_news_ = true;
    }
}

void divergence_detector::restart() {
    followers_.clear();
    reported_ = {};
    has_news_ = true;
}

bool divergence_detector::take_news() {
    return std::exchange(has_news_, false);
}

void divergence_detector::stop_if_undecided() {
    if (undecided_at_ && std::exchange(may_stop_, true)) {
        throw std::runtime_error{fmt::format(
            "the states of the servers have diverged, and no majority agrees on the state at zxid "
            "0x{:x}. Compare the digests in the logs of the servers, choose those whose state is "
            "right, and start the others with empty data directories",
            undecided_at_->value
        )};
    }
}

std::optional<digests_message> divergence_detector::report(epoch in) {
    digests_message message{in, {}};
    for (auto each = points_.rbegin();
         each != points_.rend() && message.points.size() < reported_points_kept;
         ++each) {
        if (each->at <= reported_) {
            break;
        }
        message.points.push_back(*each);
    }
    if (message.points.empty()) {
        return std::nullopt;
    }
    std::reverse(message.points.begin(), message.points.end());
    reported_ = message.points.back().at;
    return message;
}

bytes divergence_detector::on_notice(const divergence_message& what) {
    if (what.is_undecided) {
        undecided_at_ = what.right.at;
        return {};
    }
    return objection_to_own(what.right.at, what.right.value);
}

void divergence_detector::learn(server_id follower, const std::vector<digest_point>& points) {
    std::deque<digest_point>& known = followers_[follower];
    for (const digest_point& each : points) {
        append_point(known, each, reported_points_kept);
    }
}

divergence_detector::findings
divergence_detector::compare(const zab::membership& members, epoch in, time_point now) {
    for (const auto& [follower, points] : followers_) {
        const auto newest_common =
            std::find_if(points.rbegin(), points.rend(), [&](const digest_point& each) {
                return find_point(points_, each.at) != nullptr;
            });
        if (newest_common != points.rend() &&
            *find_point(points_, newest_common->at) != newest_common->value) {
            return judge_at(newest_common->at, members, in, now);
        }
    }
    return {};
}

const rows::digest* divergence_detector::digest_of(server_id which, zxid at) const {
    if (which == self_) {
        return find_point(points_, at);
    }
    const auto reported = followers_.find(which);
    return reported == followers_.end() ? nullptr : find_point(reported->second, at);
}

/// Precondition: two servers differ at that place.
divergence_detector::findings
divergence_detector::judge_at(zxid at, const zab::membership& members, epoch in, time_point now) {
    bool all_have_reported = true;
    for (const zab::member& each : members.members) {
        const rows::digest* candidate = digest_of(each.id, at);
        if (!each.is_voter) {
            continue;
        }
        all_have_reported = all_have_reported && candidate != nullptr;
        const bool is_right =
            candidate != nullptr && members.is_quorum([&](const zab::member& one) {
                const rows::digest* other = digest_of(one.id, at);
                return other != nullptr && *other == *candidate;
            });
        if (is_right) {
            return separate_minority(at, *candidate, in);
        }
    }
    log_undecided(at, now);
    findings found;
    if (all_have_reported) {
        for (const auto& [follower, points] : followers_) {
            found.notices.push_back({follower, {in, {at, {}}, true}});
        }
        undecided_at_ = at;
    }
    return found;
}

divergence_detector::findings
divergence_detector::separate_minority(zxid at, const rows::digest& right, epoch in) {
    const rows::digest of_majority = right; // its place may be among the points that go
    findings found;
    for (auto& [follower, points] : followers_) {
        const rows::digest* reported = find_point(points, at);
        if (reported != nullptr && *reported != of_majority) {
            log(log_level::error,
                "the state of server {} has diverged: at zxid 0x{:x} its digest is {}, that of a "
                "majority is {}. The server will fetch the state again",
                follower.value,
                at.value,
                text_of(*reported),
                text_of(of_majority));
            found.notices.push_back({follower, {in, {at, of_majority}, false}});
            points.clear(); // until the follower reports something newer
        }
    }
    found.own_divergence = objection_to_own(at, of_majority);
    return found;
}

bytes divergence_detector::objection_to_own(zxid at, const rows::digest& right) const {
    const rows::digest* own = find_point(points_, at);
    if (own == nullptr || *own == right) {
        return {};
    }
    return fmt::format(
        "the state of this server has diverged: at zxid 0x{:x} its digest is {}, that of a "
        "majority is {}",
        at.value,
        text_of(*own),
        text_of(right)
    );
}

void divergence_detector::log_undecided(zxid at, time_point now) {
    constexpr std::chrono::minutes log_interval{1};
    if (now < next_log_) {
        return;
    }
    next_log_ = now + log_interval;
    bytes digests = fmt::format("server {}: {}", self_.value, text_of(*find_point(points_, at)));
    for (const auto& [follower, points] : followers_) {
        const rows::digest* reported = find_point(points, at);
        digests += fmt::format(
            ", server {}: {}",
            follower.value,
            reported == nullptr ? bytes{"not reported"} : text_of(*reported)
        );
    }
    log(log_level::error,
        "the states of the servers have diverged, and no majority agrees on the state at zxid "
        "0x{:x} ({})",
        at.value,
        digests);
}

} // namespace conclave::replica
