#include "server/core/replica/replica.hpp"

#include "server/core/rows/missing_row.hpp"
#include "server/core/zab/clock_epoch.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::replica {

namespace {

/// A server that runs alone is the only member of its ensemble.
settings with_members(settings configured) {
    if (configured.ensemble.members.empty()) {
        configured.ensemble.members.emplace_back().id = configured.self;
    }
    return configured;
}

/// A server that falls behind applies more in each batch, but not so much that it misses
/// heartbeats.
std::size_t catching_up_steps(std::size_t committed_size) {
    constexpr std::size_t tolerated_size = std::size_t{16} << 20U;
    constexpr std::size_t size_per_step = 1024;
    constexpr std::size_t steps_max = 4000;
    return std::min(
        steps_max, (std::max(committed_size, tolerated_size) - tolerated_size) / size_per_step
    );
}

/// Long work and input wait for a checkpoint, so one must be due before they do.
checkpoint_settings checkpoint_settings_of(const settings& configured) {
    checkpoint_settings made = configured.checkpoint;
    made.dirty_size_max = std::min(made.dirty_size_max, configured.flow.long_work_backlog_max());
    return made;
}

} // namespace

replica::replica(
    const settings& configured, std::chrono::milliseconds timeout_max, rows::table_reader& base
)
    : is_alone_(configured.ensemble.members.empty())
    , settings_(with_members(configured))
    , rows_(base, settings_.fresh_hash_seed)
    , history_(rows_)
    , checkpoints_(checkpoint_settings_of(settings_), last_applied())
    , expiry_(timeout_max) {
    if (!rows_.get(rows::table::meta, history_key)) {
        rows::require_new(rows_, rows::table_owner::zookeeper, rows::table::meta, history_key);
    }
    // Until the ensemble has written down its members, the configuration names them.
    const zab::membership_state& members = history_.members();
    if (!members.is_joint && members.stable.version == zxid{}) {
        history_.found(settings_.ensemble);
    }
    recovery_.emplace(history_.reached(), history_.row().time_ms);
}

replica::~replica() = default;

result<void, std::string>
replica::recover(const zab::log_record& record, function_ref<void()> between_steps) {
    CONCLAVE_ASSERT(recovery_.has_value());
    std::size_t applied_count = 0;
    return recovery_->on_record(record, [&](const zab::entry& committed) {
        const std::deque<zab::shared_entry>& next = recovery_->tail();
        if (applied_count++ % rows::prefetch_count_max == 0) {
            for (const service* each : services_) {
                each->expect(next, std::min(next.size(), rows::prefetch_count_max));
            }
        }
        replay(committed, between_steps);
    });
}

/// Otherwise a server that has run out of memory would need as much again at each start.
void replica::save_long_replay(function_ref<bool(const rows::change_set&)> commit) {
    CONCLAVE_ASSERT(recovery_.has_value());
    const bool is_long = rows_.active_size() > settings_.flow.dirty_backlog_max / 4 ||
                         rows_.active_scattered_count() / 2 > settings_.flow.scattered_count_max;
    if (!is_long || !unfinished().can_be_saved ||
        !checkpoints_.begin(last_applied(), rows_.active_size(), now_.monotonic)) {
        return;
    }
    const bool succeeded = commit(*freeze_state());
    checkpoints_.end(succeeded, now_);
    if (succeeded) {
        static_cast<void>(rows_.release_frozen());
    } else {
        rows_.restore_frozen();
    }
}

void replica::start(instant now) {
    CONCLAVE_ASSERT(recovery_.has_value());
    now_ = now;
    started_ = now;
    checkpoints_.start(now);
    catch_up_.on_start();
    leaderless_since_ = now.monotonic;
    for (service* each : services_) {
        each->on_start();
    }
    zab::core_settings core;
    core.self = settings_.self;
    core.storage = settings_.storage;
    core.boot = settings_.boot;
    core.seed = settings_.boot;
    core.may_found = settings_.may_found;
    core.may_begin_empty = settings_.may_begin_empty;
    core.has_met_data = settings_.has_met_data;
    core.needs_all_members = settings_.needs_all_members;
    core.has_all_data = settings_.has_all_data;
    core.damage = settings_.damage;
    core.limits.counter_max = settings_.zxid_counter_max;
    core.times.bootstrap = settings_.bootstraps_at_once ? time_point{} : settings_.bootstrap_wait;
    core.times.empty_start = settings_.empty_start_wait;
    core.times.lease = settings_.election_timeout;
    core.times.heartbeat =
        std::min<time_point>(settings_.heartbeat_max, settings_.election_timeout / 10);
    core.times.gather = std::min<time_point>(core.times.gather, settings_.election_timeout / 8);
    take_over_lone_data();
    const history_row& data = history_.row();
    core.epoch_floor =
        data.awaits_jump
            ? zab::epoch_after_restore(last_applied().in_epoch(), data.time_ms, now.wall_ms)
            : settings_.epoch_floor;
    core_ = std::make_unique<zab::core>(std::move(core), std::move(*recovery_).finish());
    recovery_.reset();
    check_storage();
    epoch_start own{settings_.fresh_password_key, settings_.boot, settings_.self};
    own.jumps = data.awaits_jump;
    if (settings_.tells_version) {
        own.peer_version = peer_version_max;
        history_.versions().note_link(self(), peer_version_max); // for receivers of a snapshot
    }
    core_->start(now.monotonic, now.wall_ms, encode(own));
    review_availability();
}

void replica::on_persisted(zab::operation_id operation, instant now) {
    now_ = now;
    core_->note_time(now.monotonic);
    core_->persisted(operation);
    writes_.note_durable(core_->durable(), now.monotonic);
    pump();
}

/// Applies what the replication core has committed, as far as the steps of this batch go.
void replica::pump() {
    while (core_->has_events() || (has_to_apply() && turns_.applying_steps() != 0)) {
        const std::vector<zab::barrier_result> barriers = core_->take_barriers();
        apply_committed();
        for (const zab::barrier_result& each : barriers) {
            on_barrier(each);
        }
    }
    for (service* each : services_) {
        each->before_sending();
    }
    has_announced_ = false;
    review_availability();
    follow_role();
    for (service* each : services_) {
        each->after_sending();
    }
}

// ---- barriers ----

std::uint64_t replica::begin_barrier(instant now) {
    now_ = now;
    const std::uint64_t token = writes_.draw_sequence();
    barriers_.add(token, {});
    core_->barrier(token);
    pump();
    return token;
}

/// A barrier that failed is repeated under the next leader. Its client has got no answer yet.
void replica::on_barrier(const zab::barrier_result& result) {
    if (!barriers_.contains(result.token)) {
        return; // it was repeated, and is reached already
    }
    const bool is_confirmed = result.is_confirmed && !is_witness();
    const bool is_reached = is_confirmed && result.at <= last_applied();
    if (is_reached || barriers_.at(result.token).wants_first_result) {
        complete_barrier(result.token, is_confirmed);
    } else if (is_confirmed) {
        barriers_.confirm(result.token, result.at);
        const barrier_request asked = barriers_.at(result.token);
        if (asked.owner != nullptr) {
            asked.owner->on_barrier_confirmed(result.token, asked.subject);
        }
    } else if (is_serving()) {
        core_->barrier(result.token);
    }
}

void replica::complete_barrier(std::uint64_t token, bool is_confirmed) {
    if (const auto asked = barriers_.take(token); asked && asked->owner != nullptr) {
        asked->owner->on_barrier(token, asked->subject, is_confirmed);
    }
}

// ---- time ----

void replica::on_tick(instant now) {
    const time_point due = next_deadline();
    now_ = now;
    expiry_.on_tick(due, now.monotonic);
    core_->advance(now.monotonic, now.wall_ms);
    follow_disks();
    repeat_announcement();
    survey_links_if_late();
    pump();
    expiry_.on_input(limits_.is_overloaded(), now.monotonic);
    member_changes_.on_tick(link_versions_);
    const bool may_propose = may_propose_own();
    for (service* each : services_) {
        each->on_tick();
    }
    if (may_propose) {
        for (service* each : services_) {
            each->propose_due();
        }
    }
}

time_point replica::next_deadline() const {
    time_point next = std::min(core_->next_deadline(), availability_.next_deadline());
    next = std::min(next, checkpoints_.next_deadline().value_or(next));
    next = std::min(next, turns_.next_deadline(now_.monotonic).value_or(next));
    for (const service* each : services_) {
        next = each->next_deadline(next);
    }
    return next;
}

/// Events can outlast `pump`: a single voter confirms waiting barriers as it begins to serve.
bool replica::has_work() const {
    return core_ != nullptr &&
           (has_to_apply() || core_->has_events() || (preparing_ && core_->can_propose()) ||
            has_announced_ || turns_.has_work() ||
            std::ranges::any_of(services_, &service::has_work));
}

void replica::on_idle(instant now) {
    now_ = now;
    pump(); // first, so that long reads cannot keep entries waiting without end
    turns_.give_turns();
    for (service* each : services_) {
        each->work();
    }
    pump();
}

void replica::on_rows_fetched(instant now) {
    now_ = now;
    turns_.on_rows_fetched([this](rows::fetch_ticket each) { return rows_.has_fetched(each); });
}

// ---- checkpoints ----

void replica::start_checkpoint_if_due() {
    const std::size_t unsaved_size = rows_.active_size();
    if (!checkpoints_.is_due(unsaved_size, now_.monotonic) || needs_restart() ||
        (is_within_entry_ && has_to_apply()) ||
        !checkpoints_.begin(last_applied(), unsaved_size, now_.monotonic)) {
        return;
    }
    disk_.on_checkpoint_begun(limits_.unsaved_rows());
    pending_.checkpoint = freeze_state();
}

std::shared_ptr<const rows::change_set> replica::freeze_state() {
    CONCLAVE_ASSERT(core_ == nullptr || last_applied() <= core_->durable()); // I13
    for (service* each : services_) {
        each->save();
    }
    history_.save();
    return rows_.freeze(checkpoints_.take_shrinking());
}

void replica::request_checkpoint(instant now) {
    now_ = now;
    if (!checkpoints_.has_failed() || has_resigned_) { // waiting readers ask again and again
        checkpoints_.request();
    }
    start_checkpoint_if_due();
}

void replica::request_upkeep(instant now) {
    checkpoints_.request_upkeep();
    request_checkpoint(now);
}

double replica::checkpoint_urgency() const {
    const bool holds_up_work = has_resigned_ || core_->is_catching_up() ||
                               catch_up_.has_unopened() || !limits_.has_room_for_long_work() ||
                               disk_.needs_checkpoint(limits_.unsaved_rows());
    return holds_up_work ? 1
                         : std::max(
                               checkpoints_.urgency(rows_.active_size(), now_.monotonic),
                               limits_.scattered_share()
                           );
}

void replica::on_checkpoint(bool succeeded, instant now) {
    now_ = now;
    checkpoints_.end(succeeded, now);
    if (succeeded) {
        ++counters_.checkpoints;
        pending_.written = rows_.release_frozen();
        if (!is_witness()) {
            pending_.log_needed_from = catch_up_.log_kept_above(checkpoints_.newest().at);
        }
    } else {
        // The log still holds everything; the next attempt includes later changes too.
        rows_.restore_frozen();
    }
    disk_.on_checkpoint_ended(succeeded, last_applied(), limits_.unsaved_rows(), now.monotonic);
    for (service* each : services_) {
        each->on_checkpoint(succeeded);
    }
}

// ---- outputs ----

void replica::end_batch(outputs& into, instant now) {
    now_ = now;
    expiry_.on_input(limits_.is_overloaded(), now.monotonic);
    expiry_.on_progress(last_applied(), now.monotonic);
    for (service* each : services_) {
        each->end_batch();
    }
    digests_.end_batch();
    if (!checkpoints_.is_running() &&
        (disk_.needs_checkpoint(limits_.unsaved_rows()) || limits_.has_many_scattered_rows())) {
        checkpoints_.request();
    }
    // A snapshot can be opened only between two checkpoints. A server that stops will send none.
    if (!catch_up_.has_unopened() || has_resigned_) {
        start_checkpoint_if_due();
    }
    const std::optional<stall_cause> stall = cause_of_stall();
    zxid reached = stall == stall_cause::log_write ? core_->durable() : last_applied();
    const unfinished_entries work = unfinished();
    if (stall == stall_cause::rows_on_disk) { // an entry that is only queued is no progress
        reached = work.oldest.value_or(reached);
    }
    input_stall_.note(stall, reached, now.monotonic);
    turns_.end_batch(limits_.pressure());
    turns_.applying_steps() += core_->is_catching_up() ? 0 : catching_up_steps(committed_size_);
    const std::size_t unapplied_size = committed_size_ + work.size;
    core_->set_congested(
        limits_.is_congested(unapplied_size, core_->is_catching_up(), checkpoints_.is_running())
    );
    prefers_own_writes_ = !prefers_own_writes_;
    rows_.require_readable();
    has_announced_ |= std::exchange(is_announcing_, false);
    zab::core_outputs wanted;
    core_->note_time(now.monotonic);
    core_->take_outputs(wanted);
    pauses_.on_batch(
        now.monotonic, std::min(core_->next_deadline(), availability_.next_deadline())
    );
    if (!wanted.disk.records.empty()) {
        into.operation = wanted.disk.operation;
        std::move(
            wanted.disk.records.begin(), wanted.disk.records.end(), std::back_inserter(into.records)
        );
    }
    for (const zab::outgoing& each : wanted.messages) {
        into.peers.push_back({each.to, encode_message(each.what)});
    }
    std::move(pending_.peers.begin(), pending_.peers.end(), std::back_inserter(into.peers));
    pending_.peers.clear();
    into.resets_links |= std::exchange(pending_.resets_links, false);
    into.history = std::move(wanted.history);
    std::move(pending_.audit.begin(), pending_.audit.end(), std::back_inserter(into.audit));
    pending_.audit.clear();
    into.members = member_changes_.take_announcement();
    if (!catch_up_.open_wanted(wanted.snapshots, checkpoints_.newest().at, into)) {
        request_checkpoint(now);
    }
    catch_up_.end_abandoned(into);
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
