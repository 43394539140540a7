#include "server/core/replica/replica.hpp"

#include "server/core/replica/history_row.hpp"
#include "server/core/rows/corrupt_state.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

#include "conclave/assert.hpp"
#include "conclave/log_line.hpp"

namespace conclave::replica {

namespace {

/// A server that runs alone is the only member of its ensemble.
settings with_members(settings configured) {
    if (configured.ensemble.members.empty()) {
        configured.ensemble.members.emplace_back().id = configured.self;
    }
    return configured;
}

/// Long work and input wait for a checkpoint, so one must be due before they do.
checkpoint_settings checkpoint_settings_of(const settings& configured) {
    checkpoint_settings made = configured.checkpoint;
    made.dirty_size_max = std::min(made.dirty_size_max, configured.limits.long_work_backlog_max());
    return made;
}

} // namespace

replica::replica(settings configured, rows::table_reader& base)
    : is_alone_(configured.ensemble.members.empty())
    , settings_(with_members(std::move(configured)))
    , rows_(base, settings_.fresh_hash_seed)
    , state_(rows_, settings_.fresh_hash_seed, settings_.started_wall_ms)
    , checkpoints_(checkpoint_settings_of(settings_), last_applied())
    , divergence_(settings_.self)
    , throttle_(settings_.connection_throttle, settings_.boot)
    , sessions_({settings_.tick})
    , local_sessions_({settings_.tick})
    , expiry_(std::chrono::milliseconds{settings_.session_timeout_ms_max})
    , next_session_(settings_.first_session)
    , calls_(state_.keys(), settings_, *this)
    , preparation_(state_.nodes(), settings_.preparation)
    , configured_(settings_.self, settings_.ensemble)
    , observations_(settings_.slow_request_threshold) {
    // Until the ensemble has written down its members, the configuration names them.
    const zab::membership_state& members = state_.members();
    if (!members.is_joint && members.stable.version == zxid{}) {
        state_.found(settings_.ensemble);
    }
    recovery_.emplace(state_.reached(), state_.history().time_ms);
    state_.for_each_session([&](session_id id, std::int32_t timeout_ms) {
        sessions_.open(id, std::chrono::milliseconds{timeout_ms}, now_.monotonic);
    });
}

replica::~replica() = default;

result<void, std::string> replica::recover(const zab::log_record& record) {
    CONCLAVE_ASSERT(recovery_.has_value());
    return recovery_->on_record(record, [&](const zab::entry& committed) { apply(committed); });
}

void replica::start(instant now) {
    CONCLAVE_ASSERT(recovery_.has_value());
    now_ = now;
    started_ = now;
    checkpoints_.start(now);
    leaderless_since_ = now.monotonic;
    reap_due_ = now.monotonic + settings_.reaper.check_interval;
    zab::core_settings core;
    core.self = settings_.self;
    core.storage = settings_.storage;
    core.boot = settings_.boot;
    core.seed = settings_.boot;
    core.may_found = settings_.may_found;
    core.may_begin_empty = settings_.may_begin_empty;
    if (settings_.bootstraps_at_once) {
        core.times.bootstrap = {};
    }
    take_over_lone_data();
    core_ = std::make_unique<zab::core>(std::move(core), std::move(*recovery_).finish());
    recovery_.reset();
    check_storage();
    check_beginning();
    core_->start(
        now.monotonic,
        now.wall_ms,
        encode(epoch_start{settings_.fresh_password_key, settings_.boot, settings_.self})
    );
}

connection_id replica::on_connect(peer_address peer, instant now) {
    now_ = now;
    ++counters_.connections_opened;
    const connection_id id = clients_.add(std::move(peer), now).id;
    handshakes_.expect(id, now.monotonic + settings_.limits.handshake_timeout);
    return id;
}

void replica::on_disconnect(connection_id gone) {
    const connection* const closed = clients_.find(gone);
    if (closed == nullptr) {
        return;
    }
    waiting_count_ -= static_cast<std::int64_t>(closed->waiting.size());
    watches_.drop(gone);
    if (clients_.of_session(closed->session) == closed) {
        observations_.note_departure(*closed, now_.wall_ms);
    }
    clients_.remove(*closed);
}

void replica::on_frame(connection_id from, bytes_view frame, instant now, time_point arrived) {
    now_ = now;
    frame_arrived_ = arrived == time_point{} ? now.monotonic : std::min(arrived, now.monotonic);
    connection* sender = clients_.find(from);
    if (sender == nullptr || sender->phase == connection_phase::closing) {
        return;
    }
    ++counters_.packets_received;
    counters_.request_bytes += static_cast<std::int64_t>(frame.size());
    ++sender->statistics.received;
    if (sender->phase == connection_phase::awaiting_handshake) {
        on_handshake(*sender, frame);
    } else if (sender->phase == connection_phase::catching_up || (!is_serving() && !sender->is_local)) {
        sender->held_frames.emplace_back(frame);
    } else {
        on_request(*sender, frame);
    }
    pump();
}

/// The rows of a repeated checkpoint still count, or each attempt would admit as many again.
std::size_t replica::backlog_size() const {
    return rows_.active_size() + disk_.repeated_size();
}

bool replica::has_too_much_in_flight() const {
    return writes_.size() > settings_.limits.uncommitted_size_max ||
           (backlog_size() > settings_.limits.dirty_backlog_max && !disk_.cannot_save()) ||
           lacks_log_room();
}

/// Writes in flight also wait while there is no leader, which the health checks report as such.
std::optional<stall_cause> replica::cause_of_stall() const {
    // A deletion that waits for a slow checkpoint is normal while other requests are taken.
    if (!unfinished_orders_.empty() && !has_room_for_long_work() &&
        (disk_.has_checkpoint_failed() || !wants_calls())) {
        return stall_cause::unsaved_changes;
    }
    if (!has_too_much_in_flight()) {
        const bool awaits_log = core_->durable() < core_->last().at;
        return awaits_log ? std::optional{stall_cause::log_write} : std::nullopt;
    }
    if (writes_.size() > settings_.limits.uncommitted_size_max) {
        return is_serving() ? std::optional{stall_cause::writes_in_flight} : std::nullopt;
    }
    if (lacks_log_room()) {
        return is_serving() ? std::optional{stall_cause::log_room} : std::nullopt;
    }
    return stall_cause::unsaved_changes;
}

/// Continues with the connections whose next request was a write that had to wait for room in the
/// log.
void replica::resume_stalled() {
    if (lacks_log_room()) {
        return;
    }
    for (const connection_id id : std::exchange(stalled_, {})) {
        if (connection* waiting = clients_.find(id)) {
            drain(*waiting);
        }
    }
}

bool replica::wants_input(connection_id from) const {
    const connection* const found = clients_.find(from);
    if (found == nullptr) {
        return true;
    }
    const connection& sender = *found;
    const bool is_parked =
        !is_serving() && !sender.is_local && sender.phase != connection_phase::awaiting_handshake;
    if (is_parked || sender.phase == connection_phase::catching_up) {
        return false;
    }
    const request_queue& waiting = sender.waiting;
    if (waiting.empty()) {
        return !has_too_much_in_flight();
    }
    return waiting.size() < settings_.limits.waiting_per_connection_max &&
           waiting.deferred_count() < settings_.limits.deferred_per_connection_max &&
           waiting.content_size() < settings_.limits.waiting_content_max &&
           writes_.count() <= settings_.limits.outstanding_max && !has_too_much_in_flight();
}

void replica::on_persisted(zab::operation_id operation, instant now) {
    now_ = now;
    core_->persisted(operation);
    writes_.note_durable(core_->durable(), now.monotonic);
    pump();
}

/// Applies what the replication core has committed, until it has no more events.
void replica::pump() {
    while (core_->has_events()) {
        const std::deque<zab::shared_entry> committed = core_->take_committed();
        const std::vector<zab::barrier_result> barriers = core_->take_barriers();
        for (const zab::shared_entry& next : committed) {
            apply(*next);
        }
        for (const zab::barrier_result& each : barriers) {
            on_barrier(each);
        }
    }
    resume_awaited_sessions();
    follow_role();
    resume_held_handshakes();
}

bool replica::end_session(session_id which, instant now) {
    now_ = now;
    if (!may_propose_own() || !sessions_.mark_closing(which)) {
        return false;
    }
    log(log_level::info, "session ended by an operator id=0x{:x}", which.value);
    preparation_.begin(false);
    propose_unrequested(
        prepare_close(preparation_, which, settings_.limits.named_ephemerals_size_max), which
    );
    pump();
    return true;
}

bool replica::hand_over(server_id to, instant now) {
    now_ = now;
    const bool is_begun = begin_hand_over(to);
    if (is_begun) {
        pump();
    }
    return is_begun;
}

bool replica::begin_hand_over(server_id to) {
    const bool is_begun = is_leading() && to != settings_.self && core_->transfer_leadership(to);
    if (is_begun) {
        log(log_level::info, "leadership handed over by an operator to={}", to.value);
    }
    return is_begun;
}

void replica::start_checkpoint_if_due() {
    const std::size_t unsaved_size = rows_.active_size();
    if (!checkpoints_.is_due(unsaved_size, now_.monotonic) || needs_restart() ||
        !checkpoints_.begin(last_applied(), unsaved_size, now_.monotonic)) {
        return;
    }
    disk_.on_checkpoint_begun(unsaved_rows());
    pending_.checkpoint = state_.freeze();
}

void replica::request_checkpoint(instant now) {
    now_ = now;
    checkpoints_.request();
    start_checkpoint_if_due();
}

void replica::on_checkpoint(bool succeeded, instant now) {
    now_ = now;
    checkpoints_.end(succeeded, now);
    if (succeeded) {
        ++counters_.checkpoints;
        pending_.written = rows_.release_frozen();
        pending_.log_needed_from = snapshots_.log_kept_above(checkpoints_.newest().at);
    } else {
        // The log still holds everything; the next attempt includes later changes too.
        rows_.restore_frozen();
    }
    disk_.on_checkpoint_ended(succeeded, last_applied(), unsaved_rows(), now.monotonic);
    calls_.on_checkpoint(succeeded);
}

void replica::take_outputs(outputs& into, instant now) {
    now_ = now;
    expiry_.on_input(has_too_much_in_flight(), now.monotonic);
    if (calls_.request_barriers(now.monotonic)) {
        pump(); // a server that is a quorum by itself confirms them at once
    }
    divergence_.stop_if_undecided();
    compare_digests();
    resume_stalled();
    request_early_checkpoint();
    start_checkpoint_if_due();
    const std::optional<stall_cause> stall = cause_of_stall();
    const zxid reached = stall == stall_cause::log_write ? core_->durable() : last_applied();
    input_stall_.note(stall, reached, now.monotonic);
    note_handed_over();
    clients_.take_output(into.clients);
    zab::core_outputs wanted;
    core_->take_outputs(wanted);
    if (!wanted.disk.records.empty()) {
        into.operation = wanted.disk.operation;
        std::move(
            wanted.disk.records.begin(), wanted.disk.records.end(), std::back_inserter(into.records)
        );
    }
    for (zab::outgoing& each : wanted.messages) {
        into.peers.push_back({each.to, encode(peer_message{std::move(each.what)})});
    }
    std::move(pending_.peers.begin(), pending_.peers.end(), std::back_inserter(into.peers));
    pending_.peers.clear();
    into.history = std::move(wanted.history);
    into.logins = std::exchange(pending_.logins, {});
    std::move(pending_.audit.begin(), pending_.audit.end(), std::back_inserter(into.audit));
    pending_.audit.clear();
    calls_.take_output(into.calls);
    into.members = std::exchange(pending_.members, std::nullopt);
    snapshots_.request(wanted.snapshots);
    open_wanted_snapshots(into);
    end_abandoned_snapshots(into);
    into.snapshot_reads = std::move(wanted.snapshot_reads);
    into.pieces = std::move(wanted.pieces);
    if (pending_.checkpoint != nullptr) {
        into.checkpoint = std::exchange(pending_.checkpoint, nullptr);
    }
    into.written = std::exchange(pending_.written, nullptr);
    if (pending_.log_needed_from) {
        into.log_needed_from = std::exchange(pending_.log_needed_from, std::nullopt);
    }
}

} // namespace conclave::replica
