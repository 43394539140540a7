#include "server/core/replica/write_path.hpp"

#include "server/core/rows/steps.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace conclave::replica {

namespace {

/// Allows for a host with a twentieth of a core. The default request limits are below one step.
std::chrono::seconds delay_of_write(std::uint64_t size) {
    constexpr std::uint64_t size_per_second = std::uint64_t{2} << 20U;
    constexpr std::uint64_t seconds_max = 30;
    return std::chrono::seconds{
        static_cast<std::int64_t>(std::min(size / size_per_second, seconds_max))};
}

bytes encode_forward(forward_message writes) {
    const auto is_of_default = [](const forwarded_request& each) {
        return each.tenant == tenant_id{};
    };
    if (std::ranges::all_of(writes.requests, is_of_default)) {
        return encode_message(writes);
    }
    std::vector<tenant_id> tenants(writes.requests.size());
    std::ranges::transform(writes.requests, tenants.begin(), &forwarded_request::tenant);
    return encode_message(tenant_forward_message{std::move(writes), std::move(tenants)});
}

} // namespace

/// Proposes the write at once if it overtakes nothing, or keeps it for the leader.
std::uint64_t write_path::submit(own_write&& write, bytes_view body) {
    is_announcing_ |= announce_write(body.size());
    // The writes that waited for this epoch must be on their way first. Whether a change of the
    // members can be decided depends on its body, which the request does not hold yet.
    const bool goes_at_once = shared_.is_leading() && resent_in_ == shared_.core->current_epoch() &&
                              !is_announcing_ && !writes_.has_unsent() &&
                              !write.owner->changes_members(write.request) &&
                              can_take(*write.owner, write.request);
    own_write& added = writes_.add(std::move(write));
    added.submitted = shared_.now.monotonic;
    // A standalone server will never have to send the request to another leader.
    if (!goes_at_once || !shared_.is_alone) {
        added.request.body = body;
        writes_.resize(added, body.size() + size_of(added.request.who));
    }
    if (goes_at_once) {
        writes_.mark_sent();
        prepare(added, body);
    }
    return added.request.sequence;
}

/// Own and forwarded writes take turns in being first, because the steps may not suffice for both.
void write_path::send_waiting() {
    has_announced_ = false;
    if (preparing_ && (!shared_.is_leading() || preparing_->in != shared_.core->current_epoch())) {
        preparing_.reset(); // its server asks the next leader
    }
    if (!shared_.is_serving()) {
        return;
    }
    if (preparing_) {
        continue_preparing();
    }
    if (prefers_own_writes_ && writes_.has_unsent()) {
        send_unsent();
    }
    if (forwarded_.has_held() && can_prepare() && room_.accepts(work::forwarded_write)) {
        for (auto& [from, held] : forwarded_.take_held()) {
            on_forward(from, std::move(held));
        }
    }
    if (writes_.has_unsent()) {
        send_unsent();
    }
}

void write_path::on_link_up(server_id peer) {
    if (forwarded_to_ == peer) {
        forwarded_to_ = {};
    }
}

void write_path::resend(new_contact why) {
    const server_id leader = shared_.core->leader();
    // An unbroken link still delivers them, and copies would add to the delay that looked like
    // the leader's death.
    if (std::exchange(forwarded_to_, leader) != leader || why == new_contact::epoch) {
        writes_.send_again();
        forward_window_.restart();
    }
    if (why == new_contact::epoch) {
        resent_in_ = shared_.core->current_epoch();
        forwarded_.restart(); // origins ask again from the first request that is not in the history
        preparing_.reset();
    }
    if (next_announcement_ != time_point::max()) {
        is_announcing_ |= announce_write(writes_.largest_size());
    }
    send_unsent();
}

void write_path::end_batch() {
    prefers_own_writes_ = !prefers_own_writes_;
    has_announced_ |= std::exchange(is_announcing_, false);
}

own_write* write_path::find_own(const zab::entry& committed) {
    const zab::origin& from = committed.from;
    const bool is_own =
        from.sequence != 0 && from.boot == settings_.boot && from.server == settings_.self;
    return is_own && !writes_.empty() ? &writes_.oldest() : nullptr;
}

own_write write_path::take_own(const zab::entry& committed) {
    forward_window_.on_applied(committed.from.sequence, shared_.now.monotonic);
    return writes_.take_committed(committed.from.sequence);
}

/// Hands what waits to the leader, in order: itself, or in messages.
void write_path::send_unsent() {
    writes_.erase_abandoned();
    if (is_announcing_) {
        return;
    }
    if (shared_.is_following()) {
        return forward_unsent();
    }
    while (shared_.is_leading() && writes_.has_unsent()) {
        own_write& next = writes_.next_unsent();
        if (!can_take(*next.owner, next.request)) {
            return;
        }
        prepare(next, next.request.body);
        writes_.mark_sent();
    }
}

void write_path::forward_unsent() {
    const server_id leader = shared_.core->leader();
    const bool is_linked = shared_.link_versions.contains(leader);
    const auto request_echo_if_due = [&] {
        const auto request =
            is_linked ? forward_window_.take_echo_request(shared_.now.monotonic) : std::nullopt;
        if (request) {
            shared_.pending.peers.push_back({leader, encode_message(*request), true});
        }
    };
    forward_window_.shrink_if_unused(shared_.now.monotonic);
    request_echo_if_due();
    const auto may_send = [&] {
        return writes_.has_unsent() && (!is_linked || forward_window_.has_room());
    };
    // A link with too much output is closed, and everything would be sent again.
    const flow_limits& flow = settings_.flow;
    std::size_t sent_size =
        may_send() && writes_.size() >= flow.forward_window ? writes_.sent_size() : 0;
    while (may_send() && sent_size < flow.forward_window) {
        bytes frame = encode_forward(writes_.take_message(
            shared_.core->current_epoch(), settings_.boot, flow.forward_size_max
        ));
        sent_size += frame.size();
        forward_window_.note_sent(
            writes_.last_sent().request.sequence, frame.size(), shared_.now.monotonic
        );
        shared_.pending.peers.push_back({leader, std::move(frame), true});
    }
    request_echo_if_due();
}

void write_path::on_echo(server_id from, const echo_message& what) {
    if (what.is_answer) {
        forward_window_.on_echo(what, shared_.now.monotonic);
    } else {
        shared_.send(from, echo_message{what.number, true});
    }
}

void write_path::on_forward(server_id from, forward_message what) {
    if (shared_.configured.is_witness() || shared_.core->leader() != settings_.self ||
        what.in != shared_.core->current_epoch()) {
        return; // it asks again when it knows the leader
    }
    // A follower may serve before this server's own disk has the EpochStart.
    if (!shared_.core->can_propose() || !room_.accepts(work::forwarded_write) ||
        forwarded_.has_held()) {
        return forwarded_.hold(from, std::move(what));
    }
    if (!forwarded_.continues(from, what)) {
        return;
    }
    for (auto next = what.requests.begin(); next != what.requests.end(); ++next) {
        const forwarded_request& request = *next;
        if (!forwarded_.is_new(from, request)) {
            continue; // sent again after a broken link
        }
        const auto owner = std::ranges::find_if(shared_.services, [&](service* each) {
            return each->takes(request);
        });
        CONCLAVE_ASSERT(owner != shared_.services.end());
        if (!can_take(**owner, request)) {
            what.requests.erase(what.requests.begin(), next);
            return forwarded_.hold(from, std::move(what));
        }
        forwarded_.note_received(from, request);
        prepare(**owner, {{from, what.boot, request.sequence}, request, request.body});
    }
}

bool write_path::can_prepare() const {
    return shared_.core->can_propose() && !preparing_ && !shared_.is_within_entry &&
           shared_.turns.may_prepare();
}

/// While the ensemble admits a new disk, a change of the members waits for a moment. Refusing it
/// with "another change is in progress" would be hard to understand for the client.
bool write_path::can_take(const service& by, const forwarded_request& request) const {
    return can_prepare() && by.can_decide(request) &&
           !(shared_.core->is_admitting() && by.changes_members(request));
}

bool write_path::may_propose() const {
    return shared_.is_leading() && shared_.core->can_propose() && room_.accepts(work::expiry);
}

/// Precondition: `can_take`.
void write_path::prepare(own_write& which, bytes_view body) {
    const time_point begun = settings_.stopwatch_time(shared_.now);
    which.may_be_logged = true;
    which.is_prepared = false;
    const zab::origin origin{settings_.self, settings_.boot, which.request.sequence};
    prepare(*which.owner, {origin, which.request, body, &which});
    which.preparing = between(begun, settings_.stopwatch_time(shared_.now));
}

void write_path::prepare(service& by, const write_request& asked) {
    constexpr std::size_t steps_per_write = 2;
    if (!by.prepare(asked)) {
        preparing_ = {&by, asked.from, asked.request, shared_.core->current_epoch()};
        preparing_->request.body = asked.body;
    }
    rows::spend(
        shared_.turns.preparing_steps(),
        steps_per_write + asked.body.size() / rows::entry_bytes_per_step
    );
}

/// No other write is sent meanwhile, so an own one is the last that was.
void write_path::continue_preparing() {
    if (!shared_.core->can_propose() || shared_.is_within_entry || !shared_.turns.may_prepare()) {
        return;
    }
    const unfinished_write& write = *preparing_;
    own_write* const own = write.from.server == settings_.self ? &writes_.last_sent() : nullptr;
    if (write.by->prepare({write.from, write.request, write.request.body, own})) {
        preparing_.reset();
    }
}

zxid write_path::propose(const zab::origin& from, own_write* own, bytes entry) {
    count_proposal(entry.size());
    if (own == nullptr) {
        forwarded_.on_proposed(entry.size());
        return shared_.core->propose(from, shared_.now.wall_ms, std::move(entry));
    }
    writes_.resize(*own, entry.size() + size_of(own->request.who));
    own->is_prepared = true;
    own->at = shared_.core->propose(from, shared_.now.wall_ms, std::move(entry));
    return own->at;
}

void write_path::count_proposal(std::size_t size) {
    counters& all = shared_.counted;
    ++all.proposals;
    all.proposal_size_last = static_cast<std::int64_t>(size);
    all.proposal_size_min = all.proposal_size_min < 0
                                ? all.proposal_size_last
                                : std::min(all.proposal_size_min, all.proposal_size_last);
    all.proposal_size_max = std::max(all.proposal_size_max, all.proposal_size_last);
}

// ---- large writes ----

void write_path::expect_write(std::uint64_t size) {
    shared_.core->note_time(shared_.now.monotonic);
    shared_.core->extend_timeout(delay_of_write(size));
}

/// @return true if the write is large, so that the announcement must leave before any work on it
bool write_path::announce_write(std::uint64_t size) {
    if (delay_of_write(size).count() == 0 || shared_.link_versions.empty()) {
        return false;
    }
    next_announcement_ = shared_.now.monotonic + std::chrono::seconds{1};
    // A write that waits for a dead leader must not postpone the election.
    if (shared_.available == availability::serving) {
        expect_write(size);
        for (const auto& [peer, version] : shared_.link_versions) {
            shared_.send(peer, large_write_message{size});
        }
    }
    return true;
}

void write_path::on_tick() {
    if (shared_.now.monotonic >= next_announcement_ && !announce_write(writes_.largest_size())) {
        next_announcement_ = time_point::max();
    }
}

} // namespace conclave::replica
