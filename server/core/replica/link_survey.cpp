#include "server/core/replica/link_survey.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace conclave::replica {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::uint32_t padding_size_min = std::uint32_t{4} << 10U;
constexpr std::uint32_t padding_size_max = std::uint32_t{1} << 20U;
constexpr milliseconds measurable_time{100};
constexpr seconds padding_time_max{4};

/// Above this, a result says more about the CPU of the receiver than about the link.
constexpr std::uint64_t rate_max = 32'000'000;

constexpr seconds interval_min{2};
constexpr seconds interval_max{16};

/// An `arrival_meter` has several results in this time.
constexpr seconds under_way_time{4};

} // namespace

void link_survey::count_received(server_id from, std::size_t size) {
    if (const auto found = links_.find(from); found != links_.end()) {
        found->second.received_size += size;
        found->second.arrivals.on_whole_message();
    }
}

void link_survey::begin(bool asks_others) {
    const time_point now = host_.time_of_input().monotonic;
    under_way_until_ = now + under_way_time;
    // Several servers may ask for the same survey.
    if (begun_at_ && now - *begun_at_ < (asks_others ? interval_ : interval_min / 2)) {
        return;
    }
    const bool is_repeated = begun_at_ && now - *begun_at_ < 2 * interval_max;
    interval_ = is_repeated ? std::min<time_point>(2 * interval_, interval_max) : interval_min;
    begun_at_ = now;
    for (auto& [peer, each] : links_) {
        if (host_.members().find(peer) != nullptr && !std::exchange(each.is_probed, true)) {
            host_.send(peer, encode_message(probe_message{padding_size_min, asks_others}));
        }
    }
}

void link_survey::on_probe(server_id from, const probe_message& what) {
    under_way_until_ = host_.time_of_input().monotonic + under_way_time;
    const std::uint32_t size = std::clamp(what.size, padding_size_min, padding_size_max);
    host_.send(from, encode_message(padding_message{}));
    host_.send(from, encode_message(padding_message{bytes(size, '\0')}));
    if (what.begins_survey) {
        begin(false);
    }
}

std::optional<link_rate_message>
link_survey::on_padding(server_id from, const padding_message& what) {
    const auto found = links_.find(from);
    if (found == links_.end() || !found->second.is_probed) {
        return std::nullopt;
    }
    link& measured = found->second;
    const time_point now = host_.time_of_input().monotonic;
    const std::size_t size = what.padding.size();
    if (size == 0) {
        measured.padding_began = now;
        return std::nullopt;
    }
    const time_point took = now - std::exchange(measured.padding_began, {}).value_or(now);
    measured.received_size -= std::min<std::uint64_t>(size, measured.received_size);
    if (took < measurable_time && size < padding_size_max) {
        host_.send(from, encode_message(probe_message{static_cast<std::uint32_t>(4 * size)}));
        return std::nullopt;
    }
    const std::uint64_t capacity = std::min(rate_of(size, took), rate_max);
    const link before = std::exchange(
        measured, {.measured_at = now, .capacity = capacity, .arrivals = measured.arrivals}
    );
    const std::uint64_t load =
        before.measured_at ? rate_of(before.received_size, now - *before.measured_at - took) : 0;
    return link_rate_message{from, std::max(capacity, before.capacity), load};
}

std::optional<link_rate_message>
link_survey::on_arrival(server_id from, std::size_t size, time_point waited, time_point period) {
    const auto found = links_.find(from);
    if (found == links_.end()) {
        return std::nullopt;
    }
    const std::optional<full_link> filled =
        found->second.arrivals.on_arrival(size, waited, period, host_.time_of_input().monotonic);
    // No survey could find a link that is enough faster to replace a leader.
    if (!filled || filled->capacity >= rate_max / 4) {
        return std::nullopt;
    }
    return link_rate_message{from, filled->capacity, filled->load};
}

time_point link_survey::message_time(server_id from) const {
    const auto found = links_.find(from);
    return found == links_.end() ? time_point{} : found->second.arrivals.message_time();
}

bool link_survey::is_blocked_by_padding(server_id from) const {
    const auto found = links_.find(from);
    return found != links_.end() && found->second.padding_began &&
           host_.time_of_input().monotonic - *found->second.padding_began > padding_time_max;
}

bool link_survey::is_under_way() const {
    return host_.time_of_input().monotonic < under_way_until_;
}

} // namespace conclave::replica
