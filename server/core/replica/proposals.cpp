/// From a request to a proposal: writes on their way to the leader, and what the leader makes of
/// them (zab 4.5).
#include "server/core/replica/replica.hpp"
#include "server/core/rows/steps.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <utility>

namespace conclave::replica {

/// Proposes the write at once if it overtakes nothing, or keeps it for the leader.
std::uint64_t replica::submit(own_write&& write, bytes_view body) {
    is_announcing_ |= announce_write(body.size());
    // The writes that waited for this epoch must be on their way first. Whether a change of the
    // members can be decided depends on its body, which the request does not hold yet.
    const bool goes_at_once = is_leading() && served_epoch_ == core_->current_epoch() &&
                              !is_announcing_ && !writes_.has_unsent() &&
                              !write.owner->changes_members(write.request) &&
                              can_take(*write.owner, write.request);
    own_write& added = writes_.add(std::move(write));
    added.submitted = now_.monotonic;
    // A standalone server will never have to send the request to another leader.
    if (!goes_at_once || !is_alone()) {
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
void replica::send_waiting_writes() {
    if (preparing_) {
        continue_preparing();
    }
    if (prefers_own_writes_ && writes_.has_unsent()) {
        send_unsent();
    }
    if (forwarded_.has_held() && can_prepare() && !limits_.lacks_room_for_forwarded() &&
        !limits_.has_full_backlog()) {
        for (auto& [from, held] : forwarded_.take_held()) {
            on_forward(from, std::move(held));
        }
    }
    if (writes_.has_unsent()) {
        send_unsent();
    }
}

/// Hands what waits to the leader, in order: itself, or in messages.
void replica::send_unsent() {
    writes_.erase_abandoned();
    if (is_announcing_) {
        return;
    }
    if (is_following()) {
        return forward_unsent();
    }
    while (is_leading() && writes_.has_unsent()) {
        own_write& next = writes_.next_unsent();
        if (!can_take(*next.owner, next.request)) {
            return;
        }
        prepare(next, next.request.body);
        writes_.mark_sent();
    }
}

void replica::forward_unsent() {
    const server_id leader = core_->leader();
    const bool is_linked = link_versions_.contains(leader);
    const auto request_echo_if_due = [&] {
        const auto request =
            is_linked ? forward_window_.take_echo_request(now_.monotonic) : std::nullopt;
        if (request) {
            pending_.peers.push_back({leader, encode_message(*request), true});
        }
    };
    forward_window_.shrink_if_unused(now_.monotonic);
    request_echo_if_due();
    const auto may_send = [&] {
        return writes_.has_unsent() && (!is_linked || forward_window_.has_room());
    };
    // A link with too much output is closed, and everything would be sent again.
    const flow_limits& flow = settings_.flow;
    std::size_t sent_size =
        may_send() && writes_.size() >= flow.forward_window ? writes_.sent_size() : 0;
    while (may_send() && sent_size < flow.forward_window) {
        bytes frame = encode_message(
            writes_.take_message(core_->current_epoch(), settings_.boot, flow.forward_size_max)
        );
        sent_size += frame.size();
        forward_window_.note_sent(
            writes_.last_sent().request.sequence, frame.size(), now_.monotonic
        );
        pending_.peers.push_back({leader, std::move(frame), true});
    }
    request_echo_if_due();
}

void replica::on_echo(server_id from, const echo_message& what) {
    if (what.is_answer) {
        forward_window_.on_echo(what, now_.monotonic);
    } else {
        port_.send(from, encode_message(echo_message{what.number, true}));
    }
}

void replica::on_forward(server_id from, forward_message what) {
    if (is_witness() || core_->leader() != settings_.self || what.in != core_->current_epoch()) {
        return; // it asks again when it knows the leader
    }
    // A follower may serve before this server's own disk has the EpochStart.
    if (!core_->can_propose() || limits_.lacks_room_for_forwarded() || limits_.has_full_backlog() ||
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
        const auto owner =
            std::ranges::find_if(services_, [&](service* each) { return each->takes(request); });
        CONCLAVE_ASSERT(owner != services_.end());
        if (!can_take(**owner, request)) {
            what.requests.erase(what.requests.begin(), next);
            return forwarded_.hold(from, std::move(what));
        }
        forwarded_.note_received(from, request);
        prepare(**owner, {{from, what.boot, request.sequence}, request, request.body});
    }
}

bool replica::can_prepare() const {
    return core_->can_propose() && !preparing_ && !is_within_entry_ && turns_.may_prepare();
}

/// While the ensemble admits a new disk, a change of the members waits for a moment. Refusing it
/// with "another change is in progress" would be hard to understand for the client.
bool replica::can_take(const service& by, const forwarded_request& request) const {
    return can_prepare() && by.can_decide(request) &&
           !(core_->is_admitting() && by.changes_members(request));
}

bool replica::may_propose_own() const {
    return is_leading() && core_->can_propose() && limits_.has_room_for(0) &&
           !limits_.lacks_room_for_expiry();
}

/// Precondition: `can_take`.
void replica::prepare(own_write& which, bytes_view body) {
    const time_point begun = settings_.stopwatch_time(now_);
    which.may_be_logged = true;
    which.is_prepared = false;
    const zab::origin origin{settings_.self, settings_.boot, which.request.sequence};
    prepare(*which.owner, {origin, which.request, body, &which});
    which.preparing = between(begun, settings_.stopwatch_time(now_));
}

void replica::prepare(service& by, const write_request& asked) {
    constexpr std::size_t steps_per_write = 2;
    if (!by.prepare(asked)) {
        preparing_ = {&by, asked.from, asked.request, core_->current_epoch()};
        preparing_->request.body = asked.body;
    }
    rows::spend(
        turns_.preparing_steps(), steps_per_write + asked.body.size() / rows::entry_bytes_per_step
    );
}

/// No other write is sent meanwhile, so an own one is the last that was.
void replica::continue_preparing() {
    if (!core_->can_propose() || is_within_entry_ || !turns_.may_prepare()) {
        return;
    }
    const unfinished_write& write = *preparing_;
    own_write* const own = write.from.server == settings_.self ? &writes_.last_sent() : nullptr;
    if (write.by->prepare({write.from, write.request, write.request.body, own})) {
        preparing_.reset();
    }
}

zxid replica::propose(const zab::origin& from, own_write* own, bytes entry) {
    note_proposal(entry.size());
    if (own == nullptr) {
        forwarded_.on_proposed(entry.size());
        return core_->propose(from, now_.wall_ms, std::move(entry));
    }
    writes_.resize(*own, entry.size() + size_of(own->request.who));
    own->is_prepared = true;
    own->at = core_->propose(from, now_.wall_ms, std::move(entry));
    return own->at;
}

void replica::note_proposal(std::size_t size) {
    counters& all = counters_;
    ++all.proposals;
    all.proposal_size_last = static_cast<std::int64_t>(size);
    all.proposal_size_min = all.proposal_size_min < 0
                                ? all.proposal_size_last
                                : std::min(all.proposal_size_min, all.proposal_size_last);
    all.proposal_size_max = std::max(all.proposal_size_max, all.proposal_size_last);
}

} // namespace conclave::replica
