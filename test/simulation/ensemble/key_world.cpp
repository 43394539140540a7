#include "test/simulation/ensemble/key_world.hpp"

#include "server/core/etcd/kv/state/reading.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace conclave::ensemble {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

/// So that these draws have nothing in common with those of the rest of the world.
constexpr std::uint64_t other_source = 0x6b657973;

} // namespace

key_world::key_world(
    std::uint64_t seed,
    std::uint32_t port_count,
    key_server_host& host,
    const server_map& servers,
    schedule& events,
    journal& story,
    coverage& reached
)
    : random_(seed ^ (other_source << 32U))
    , plan_(draw_key_plan(random_.split(), port_count))
    , host_(host)
    , servers_(servers)
    , events_(events)
    , journal_(story)
    , reached_(reached)
    , scene_{book_, promises_, reached, false, {}} {
    for (std::uint32_t number = 0; number < plan_.clients; ++number) {
        clients_.push_back(
            std::make_unique<key_client>(number, plan_, random_.split(), *this, scene_)
        );
    }
}

// ---- the beginning ----

void key_world::begin(bool has_full_disks, bool is_fixed) {
    scene_.has_full_disks = has_full_disks;
    for (std::uint32_t number = 0; number < plan_.clients; ++number) {
        events_.after(random_.between(milliseconds{1}, milliseconds{500}), [this, number] {
            act(number);
        });
    }
    if (clients_.empty() || !is_fixed || !plan_.is_upgrade) {
        return;
    }
    for (const auto& [id, each] : servers_) {
        old_.insert(id);
        events_.after(random_.between(milliseconds{200}, seconds{8}), [this, id = id] {
            upgrade(id);
        });
    }
}

void key_world::upgrade(server_id which) {
    if (old_.erase(which) != 0) {
        ++reached_.members_upgraded;
        journal_.note('s', which.value, "is upgraded");
        host_.restart(*servers_.at(which));
    }
}

std::uint16_t key_world::link_version(server_id one, server_id other) const {
    return old_.contains(one) || old_.contains(other) ? replica::peer_version_min
                                                      : replica::peer_version_max;
}

void key_world::configure(core::settings& of) const {
    if (clients_.empty()) {
        return;
    }
    of.tells_version = !plan_.is_upgrade;
    of.keys.steps_at_once = plan_.steps_at_once;
    of.keys.sweep_pause = std::chrono::milliseconds{plan_.steps_at_once % 2};
    of.keys.client_urls = {fmt::format("http://host-{}:2379", of.self.value)};
    of.tenant_client_urls[bytes{subject::red}] = of.keys.client_urls;
    of.keys.compaction_period = std::chrono::duration_cast<milliseconds>(plan_.compaction_period);
    of.keys.quota = plan_.quota > 0 ? plan_.quota : of.keys.quota;
    of.keys.quota_always_counts_history = true; // `check_size` counts it also after an upgrade
    of.keys.watches.progress_interval =
        std::chrono::duration_cast<milliseconds>(plan_.progress_interval);
    if (plan_.lease_checkpoint_interval.count() > 0) {
        of.keys.lease_checkpoint_interval = plan_.lease_checkpoint_interval;
    }
    if (plan_.uncommitted_size_max > 0) {
        of.flow.uncommitted_size_max = plan_.uncommitted_size_max;
    }
    if (plan_.stream_unsent_max > 0) {
        of.keys.watches.stream_unsent_max = plan_.stream_unsent_max;
        of.keys.watches.reading.batch_size = plan_.stream_unsent_max / 4;
        of.keys.watches.reading.message_size_max = plan_.stream_unsent_max;
    }
}

// ---- what servers do ----

void key_world::on_committed(const zab::entry& committed, const entries::transaction& made) {
    const auto* const order = std::get_if<kv::order>(&made.what);
    if (order == nullptr) {
        return;
    }
    book_.append(committed.at, *order);
    journal_.note(
        'k',
        0,
        "the history has method {} at 0x{:x}: revision {} {} {}",
        static_cast<int>(order->what),
        committed.at.value,
        book_.newest().revision,
        kv::status_of(book_.newest().failed).text,
        order->what == kv::method::lease_grant
            ? kv::decode<kv::lease_grant_request>(order->request)->id
            : 0
    );
    const bool is_expiry = order->what == kv::method::lease_revoke && tag_of(order->request) == 0 &&
                           book_.newest().failed == kv::error::none;
    if (is_expiry) {
        ++reached_.leases_expired;
        promises_.on_expiry(committed.at, kv::decode<kv::lease_request>(order->request)->id);
    }
}

/// K6: remembers when a leader wants to end a lease.
void key_world::note_proposals(const server& of, const std::vector<zab::log_record>& records) {
    for (const zab::log_record& record : records) {
        const bool is_own = record.type == zab::record_type::entry && record.what != nullptr &&
                            record.what->kind == zab::entry_kind::application &&
                            record.what->from.server == of.id && record.what->from.sequence == 0;
        const auto made = is_own ? of.tested.transaction_in(record.what->body) : std::nullopt;
        const auto* const order = made ? std::get_if<kv::order>(&made->what) : nullptr;
        if (order != nullptr && order->what == kv::method::lease_revoke) {
            promises_.on_proposal(record.what->at, of.id, host_.clock_of(of).monotonic);
        }
    }
}

key_world::seen_server& key_world::seen(const server& of) {
    seen_server& known = seen_[of.id];
    if (known.boot != of.boot) {
        known = {};
        known.boot = of.boot;
    }
    return known;
}

void key_world::observe(const server& of) {
    const kv::state& keys = of.etcd().keys();
    if (!keys.is_active()) {
        return;
    }
    seen_server& known = seen(of);
    const std::size_t behind_count = of.etcd().key_watches().behind_count();
    reached_.watches_behind += behind_count > known.behind_count ? 1 : 0;
    known.behind_count = behind_count;
    if (keys.compacted() != std::exchange(known.compacted, keys.compacted())) {
        reached_.compactions_over_watches += behind_count > 0 ? 1 : 0;
    }
    const bool had_unfinished = std::exchange(known.has_unfinished, keys.has_unfinished());
    reached_.long_orders += known.has_unfinished && !had_unfinished ? 1 : 0;
    const zxid applied = of.running->last_applied();
    if (known.has_unfinished || applied == std::exchange(known.finished, applied)) {
        return;
    }
    const decided_order& expected = book_.state_at(applied);
    if (keys.revision() != expected.revision || keys.compacted() != expected.compacted) {
        violated(
            "K7: server {} is at revision {} at 0x{:x} and compacted at {}, not {} and {}",
            of.id.value,
            keys.revision(),
            applied.value,
            keys.compacted(),
            expected.revision,
            expected.compacted
        );
    }
    const auto [same, is_new] = digests_.emplace(applied, keys.digest());
    if (!is_new && same->second != keys.digest()) {
        violated("K7: server {} has other keys at 0x{:x}", of.id.value, applied.value);
    }
}

void key_world::on_stop(const server& of) {
    reached_.long_orders_interrupted += of.etcd().keys().has_unfinished() ? 1 : 0;
    for (const auto& [which, each] : connections_) {
        if (each.server == of.id && each.boot == of.boot) {
            events_.after(
                random_.between(microseconds{50}, milliseconds{50}),
                [this, which = which] { lose(which); }
            );
        }
    }
}

// ---- the end ----

void key_world::behave() {
    is_healing_ = true;
    for (const server_id each : std::set{old_}) {
        upgrade(each);
    }
    for (const auto& each : clients_) {
        each->behave();
    }
    std::vector<std::pair<std::uint32_t, std::uint32_t>> unread;
    for (const auto& [which, each] : connections_) {
        for (const auto& [stream, gathered] : each.stalled) {
            unread.emplace_back(which, stream);
        }
    }
    for (const auto& [which, stream] : unread) {
        read_on(which, stream);
    }
}

void key_world::stop_asking() {
    for (const auto& each : clients_) {
        each->stop_asking();
    }
}

bool key_world::is_settled() {
    constexpr std::int64_t short_ttl = 60; // seconds
    const bool all_expired = std::ranges::none_of(book_.ttls(), [](const auto& each) {
        return each.second < short_ttl;
    });
    const auto is_idle = [](const auto& each) {
        const core::server* const one = each.second->running.get();
        return one != nullptr && !one->has_work() && !each.second->etcd().keys().has_unfinished() &&
               !each.second->etcd().keys().has_to_sweep();
    };
    return all_expired && std::ranges::all_of(servers_, is_idle) &&
           std::ranges::all_of(clients_, [](const auto& each) { return each->is_settled(); });
}

void key_world::check_final_state(const server& of) const {
    const kv::state& keys = of.etcd().keys();
    if (book_.orders().empty()) {
        return;
    }
    const decided_order& expected = book_.newest();
    if (keys.revision() != expected.revision || keys.compacted() != expected.compacted ||
        keys.live_size() != expected.live_size || keys.has_unfinished() || keys.has_to_sweep()) {
        violated("K8: server {} has not finished its work on keys", of.id.value);
    }
    const std::int64_t oldest = std::max<std::int64_t>(expected.compacted, 1);
    for (const std::int64_t part : {0, 1, 2, 3, 4}) {
        check_reads(of, oldest + (expected.revision - oldest) * part / 4);
    }
    for (const auto& each : clients_) {
        each->check_redirected_writes();
    }
    check_size(of);
    check_changes(of);
    check_leases(of);
    check_watches(of);
}

/// A server counts what it keeps, and the puts since the last compaction are within the quota.
void key_world::check_size(const server& of) const {
    const kv::state& keys = of.etcd().keys();
    keys.check_rows([] {});
    std::int64_t size = 0;
    keys.for_each_change({keys.compacted() + 1, 0}, [&](const kv::change& each) {
        const bool is_put = each.type == kv::event_type::put;
        size += is_put ? static_cast<std::int64_t>(each.now.key.size() + each.now.value.size()) : 0;
        return true;
    });
    if (plan_.quota > 0 && size > plan_.quota) {
        violated("server {} keeps {} bytes of puts, more than the quota", of.id.value, size);
    }
}

/// K7: all servers give the same answers, however much of the old history each has removed.
void key_world::check_reads(const server& of, std::int64_t revision) const {
    kv::range_request all;
    all.key = all.range_end = open_end;
    all.revision = revision;
    const bytes request = kv::encode(all);
    kv::reading begun{of.etcd().keys(), kv::method::range, request, {}};
    std::size_t steps = std::numeric_limits<std::size_t>::max();
    if (!begun.work(steps) || begun.failed() != kv::error::none) {
        violated("K7: server {} cannot read revision {}", of.id.value, revision);
    }
    const bytes answer = begun.take_answer();
    auto found = kv::decode<kv::range_response>(answer).value();
    found.header.reset();
    if (found != book_.keys().range(all, revision)) {
        violated("K7: server {} has other keys at revision {}", of.id.value, revision);
    }
}

void key_world::check_changes(const server& of) const {
    const std::vector<key_event>& events = book_.keys().events();
    const std::int64_t first = book_.newest().compacted + 1;
    std::size_t next = book_.keys().first_event(first);
    of.etcd().keys().for_each_change({first, 0}, [&](const kv::change& each) {
        const bool is_same = next < events.size() && events[next].key == each.now.key &&
                             events[next].now.since == each.at.revision &&
                             events[next].now.version == each.now.version;
        if (!is_same) {
            violated(
                "K7: server {} has another change at revision {}", of.id.value, each.at.revision
            );
        }
        ++next;
        return true;
    });
    if (next != events.size()) {
        violated("K7: server {} lacks the newest changes of keys", of.id.value);
    }
}

void key_world::check_leases(const server& of) const {
    std::map<std::int64_t, std::int64_t> found;
    of.etcd().keys().for_each_lease([&](const kv::granted_lease& each) {
        found.emplace(each.id.value, each.ttl);
    });
    const auto& expected = book_.ttls();
    if (found != expected) {
        violated(
            "K7: server {} has {} leases instead of {}", of.id.value, found.size(), expected.size()
        );
    }
}

void key_world::check_watches(const server& of) const {
    std::size_t expected = 0;
    for (const auto& [which, each] : connections_) {
        expected +=
            each.server == of.id && each.client_is_there ? clients_[each.client]->watch_count() : 0;
    }
    const kv::watch_streams& watches = of.etcd().key_watches();
    if (watches.watch_count() != expected || watches.behind_count() != 0) {
        violated(
            "K8: server {} has {} watches, {} of them behind; its clients have {}",
            of.id.value,
            watches.watch_count(),
            watches.behind_count(),
            expected
        );
    }
}

std::string key_world::describe() const {
    std::string all;
    for (const auto& each : clients_) {
        all += "\n  " + each->describe();
    }
    for (const auto& [id, ttl] : book_.ttls()) {
        all += fmt::format("\n  lease {} ttl={}", id, ttl);
    }
    return all;
}

} // namespace conclave::ensemble
