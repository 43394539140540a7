/// Checks of the answers about leases.
#include "test/simulation/ensemble/key_client.hpp"

#include <algorithm>

namespace conclave::ensemble {

using kv::error;
using std::chrono::seconds;

void key_client::on_granted(const asked_call& asked, bytes_view message) {
    const auto told = *kv::decode<kv::lease_grant_response>(message);
    const lease_life* const life = scene_.book.lease(told.id);
    if (life == nullptr || life->ttl != told.ttl || life->granted <= asked.floor) {
        violated("K1: {} is granted lease {}, which the history does not", name(), told.id);
    }
    scene_.promises.on_promise(told.id, seconds{told.ttl}, asked.clocks);
    scene_.newest_seen = std::max(scene_.newest_seen, life->granted);
    if (life->granted <= abandoned_until_) {
        return; // it must expire
    }
    leases_.push_back({told.id, seconds{told.ttl}, random_.chance(0.6), {}});
    constexpr std::size_t lease_count_max = 6;
    if (leases_.size() > lease_count_max) { // it lets the oldest expire
        leases_.erase(leases_.begin());
    }
}

/// `floor`: the history up to here had been shown when the client asked.
void key_client::judge_existence(std::int64_t lease, bool exists, zxid floor) const {
    const lease_life* const life = scene_.book.lease(lease);
    const bool may_exist = life != nullptr && (life->exists() || life->ended > floor);
    const bool may_be_missing = life == nullptr || !life->exists() || life->granted > floor;
    if (exists ? !may_exist : !may_be_missing) {
        violated(
            "K6: {} receives an answer that lease {} {}",
            name(),
            lease,
            exists ? "exists" : "does not exist"
        );
    }
}

/// Renewals of one lease are answered in their order.
void key_client::judge_renewal(bytes_view message) {
    const auto told = kv::decode<kv::lease_keep_alive_response>(message);
    const auto asked = std::ranges::find_if(renewals_, [&](const asked_renewal& each) {
        return told && each.lease == told->id;
    });
    if (asked == renewals_.end()) {
        violated("K1: {} gets a renewal that it did not ask for", name());
    }
    const asked_renewal renewal = std::move(*asked);
    renewals_.erase(asked);
    judge_existence(told->id, told->ttl > 0, renewal.floor);
    const lease_life* const life = scene_.book.lease(told->id);
    if (told->ttl == 0) {
        scene_.reached.renewals_at_end += life != nullptr && life->ended > renewal.floor ? 1 : 0;
        return forget_lease(told->id);
    }
    if (told->ttl != life->ttl) {
        violated("K1: lease {} of {} s is renewed for {} s", told->id, life->ttl, told->ttl);
    }
    ++scene_.reached.renewals;
    scene_.reached.renewals_over_leaders += scene_.reached.leaders != renewal.leader_count ? 1 : 0;
    scene_.promises.on_promise(told->id, seconds{told->ttl}, renewal.clocks);
}

void key_client::forget_lease(std::int64_t id) {
    std::erase_if(leases_, [id](const own_lease& each) { return each.id == id; });
}

void key_client::judge_time_to_live(const asked_call& asked, bytes_view message) {
    const auto told = *kv::decode<kv::lease_time_to_live_response>(message);
    const bool exists = told.ttl >= 0;
    judge_existence(told.id, exists, asked.floor);
    if (!exists) {
        return;
    }
    if (told.granted_ttl != scene_.book.lease(told.id)->ttl || told.ttl > told.granted_ttl) {
        violated("K1: lease {} is said to live {} s", told.id, told.ttl);
    }
    if (told.ttl > 0) { // else its end may be under way
        scene_.promises.on_promise(told.id, seconds{told.ttl}, asked.clocks);
    }
    if (kv::decode<kv::lease_time_to_live_request>(asked.request.message)->keys) {
        judge_keys(asked, told);
    }
}

/// An order under way may have changed some of them already.
void key_client::judge_keys(const asked_call& asked, const kv::lease_time_to_live_response& told) {
    constexpr std::int64_t revision_count_max = 100; // more take too long
    const std::int64_t first = scene_.book.state_at(asked.floor).revision;
    const std::int64_t last = scene_.book.newest().revision;
    if (last - first > revision_count_max) {
        return;
    }
    std::set<bytes_view> missing = scene_.book.keys().keys_of(told.id, first);
    std::set<bytes_view> unknown{told.keys.begin(), told.keys.end()};
    for (const bytes_view each : told.keys) {
        missing.erase(each);
    }
    for (std::int64_t revision = first; revision <= last; ++revision) {
        const std::set<bytes_view> attached = scene_.book.keys().keys_of(told.id, revision);
        std::erase_if(missing, [&](bytes_view each) { return !attached.contains(each); });
        std::erase_if(unknown, [&](bytes_view each) { return attached.contains(each); });
    }
    if (!missing.empty() || !unknown.empty()) {
        violated("K1: {} gets wrong keys of lease {}", name(), told.id);
    }
}

void key_client::judge_lease_list(const asked_call& asked, bytes_view message) {
    std::set<std::int64_t> listed;
    const auto told = *kv::decode<kv::lease_leases_response>(message);
    for (const kv::lease_status& each : told.leases) {
        listed.insert(each.id);
        judge_existence(each.id, true, asked.floor);
    }
    for (const auto& [id, ttl] : scene_.book.ttls()) {
        if (!listed.contains(id)) {
            judge_existence(id, false, asked.floor);
        }
    }
}

} // namespace conclave::ensemble
