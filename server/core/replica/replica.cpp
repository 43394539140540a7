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

zab::core_settings core_settings_of(const settings& from) {
    zab::core_settings core;
    core.self = from.self;
    core.storage = from.storage;
    core.boot = from.boot;
    core.seed = from.boot;
    core.may_found = from.may_found;
    core.may_begin_empty = from.may_begin_empty;
    core.has_met_data = from.has_met_data;
    core.needs_all_members = from.needs_all_members;
    core.has_all_data = from.has_all_data;
    core.damage = from.damage;
    core.limits.counter_max = from.zxid_counter_max;
    core.times.bootstrap = from.bootstraps_at_once ? time_point{} : from.bootstrap_wait;
    core.times.empty_start = from.empty_start_wait;
    core.times.lease = from.election_timeout;
    core.times.heartbeat = std::min<time_point>(from.heartbeat_max, from.election_timeout / 10);
    core.times.gather = std::min<time_point>(core.times.gather, from.election_timeout / 8);
    return core;
}

} // namespace

replica::replica(
    const settings& configured, std::chrono::milliseconds timeout_max, rows::table_reader& base
)
    : shared_{
          configured.ensemble.members.empty(),
          with_members(configured),
          rows::write_buffer{base, configured.fresh_hash_seed},
          expiry_delay{timeout_max}} {
    if (!shared_.state.get(rows::table::meta, history_key)) {
        rows::require_new(
            shared_.state, rows::table_owner::zookeeper, rows::table::meta, history_key
        );
    }
    // Until the ensemble has written down its members, the configuration names them.
    const zab::membership_state& members = shared_.history.members();
    if (!members.is_joint && members.stable.version == zxid{}) {
        shared_.history.found(shared_.configured.ensemble);
    }
    recovery_.emplace(shared_.history.reached(), shared_.history.row().time_ms);
}

replica::~replica() = default;

result<void, std::string>
replica::recover(const zab::log_record& record, function_ref<void()> between_steps) {
    CONCLAVE_ASSERT(recovery_.has_value());
    std::size_t applied_count = 0;
    return recovery_->on_record(record, [&](const zab::entry& committed) {
        if (applied_count++ % rows::prefetch_count_max == 0) {
            entries_.expect(recovery_->tail());
        }
        entries_.replay(committed, between_steps);
    });
}

void replica::save_long_replay(function_ref<bool(const rows::change_set&)> commit) {
    CONCLAVE_ASSERT(recovery_.has_value());
    if (entries_.unfinished().can_be_saved) {
        checkpoints_.save_long_replay(commit);
    }
}

void replica::start(instant now) {
    CONCLAVE_ASSERT(recovery_.has_value());
    shared_.now = now;
    started_ = now;
    checkpoints_.schedule().start(now);
    catch_up_.on_start();
    roles_.on_start();
    for (service* each : shared_.services) {
        each->on_start();
    }
    zab::core_settings core = core_settings_of(shared_.configured);
    take_over_lone_data();
    const history_row& data = shared_.history.row();
    core.epoch_floor =
        data.awaits_jump
            ? zab::epoch_after_restore(last_applied().in_epoch(), data.time_ms, now.wall_ms)
            : shared_.configured.epoch_floor;
    shared_.core = std::make_unique<zab::core>(std::move(core), std::move(*recovery_).finish());
    recovery_.reset();
    check_storage();
    epoch_start own{
        shared_.configured.fresh_password_key, shared_.configured.boot, shared_.configured.self};
    own.jumps = data.awaits_jump;
    if (shared_.configured.tells_version) {
        own.peer_version = peer_version_max;
        shared_.history.versions().note_link(
            self(), peer_version_max
        ); // for receivers of a snapshot
    }
    shared_.core->start(now.monotonic, now.wall_ms, encode(own));
    health_.review_room();
    health_.review();
}

void replica::on_persisted(zab::operation_id operation, instant now) {
    shared_.now = now;
    shared_.core->note_time(now.monotonic);
    shared_.core->persisted(operation);
    writes_.own().note_durable(shared_.core->durable(), now.monotonic);
    pump();
}

/// Follows what an input has caused in the replication core.
void replica::pump() {
    entries_.apply_committed();
    for (service* each : shared_.services) {
        each->before_sending();
    }
    health_.review();
    follow_role();
    writes_.send_waiting();
    for (service* each : shared_.services) {
        each->after_sending();
    }
}

std::uint64_t replica::begin_barrier(instant now) {
    shared_.now = now;
    return entries_.begin_barrier({});
}

// ---- time ----

void replica::on_tick(instant now) {
    const time_point due = next_deadline();
    shared_.now = now;
    shared_.expiry.on_tick(due, now.monotonic);
    shared_.core->advance(now.monotonic, now.wall_ms);
    health_.review_room(); // the members or the leader may have changed
    writes_.on_tick();
    links_.on_tick();
    pump();
    shared_.expiry.on_input(!writes_.room().accepts(work::bulk_write), now.monotonic);
    member_changes_.on_tick(shared_.link_versions);
    const bool may_propose = writes_.may_propose();
    for (service* each : shared_.services) {
        each->on_tick();
    }
    if (may_propose) {
        for (service* each : shared_.services) {
            each->propose_due();
        }
    }
}

time_point replica::next_deadline() const {
    time_point next = std::min(shared_.core->next_deadline(), health_.next_deadline());
    next = std::min(next, checkpoints_.schedule().next_deadline().value_or(next));
    next = std::min(next, shared_.turns.next_deadline(shared_.now.monotonic).value_or(next));
    for (const service* each : shared_.services) {
        next = each->next_deadline(next);
    }
    return next;
}

/// Events can outlast `pump`: a single voter confirms waiting barriers as it begins to serve.
bool replica::has_work() const {
    return shared_.core != nullptr &&
           (entries_.has_work() || shared_.core->has_events() || writes_.has_work() ||
            shared_.turns.has_work() || std::ranges::any_of(shared_.services, &service::has_work));
}

void replica::on_idle(instant now) {
    shared_.now = now;
    pump(); // first, so that long reads cannot keep entries waiting without end
    shared_.turns.give_turns();
    for (service* each : shared_.services) {
        each->work();
    }
    pump();
}

void replica::on_rows_fetched(instant now) {
    shared_.now = now;
    shared_.turns.on_rows_fetched([this](rows::fetch_ticket each) {
        return shared_.state.has_fetched(each);
    });
    for (service* each : shared_.services) {
        each->on_rows_fetched();
    }
}

// ---- the disk ----

void replica::on_transfer(transfer_result result, instant now) {
    shared_.now = now;
    catch_up_.on_result(std::move(result));
}

void replica::refuse_writes(bool refused) {
    writes_.room().disk.set_full(refused);
    health_.review_room();
}

void replica::on_disk_space(const disk_space& measured, instant now) {
    shared_.now = now;
    checkpoints_.on_disk_space(measured);
}

void replica::start_checkpoint_if_due() {
    if (!entries_.is_busy()) {
        checkpoints_.start_if_due();
    }
}

void replica::request_checkpoint(instant now) {
    shared_.now = now;
    // Waiting readers ask again and again.
    if (!checkpoints_.schedule().has_failed() || health_.has_resigned()) {
        checkpoints_.schedule().request();
    }
    start_checkpoint_if_due();
}

void replica::request_upkeep(instant now) {
    checkpoints_.schedule().request_upkeep();
    request_checkpoint(now);
}

double replica::checkpoint_urgency() const {
    return health_.has_resigned() || catch_up_.has_unopened() ? 1 : checkpoints_.urgency();
}

void replica::on_checkpoint(bool succeeded, instant now) {
    shared_.now = now;
    checkpoints_.on_ended(succeeded);
    if (const zxid at = newest_checkpoint().at; succeeded && !is_witness()) {
        shared_.pending.needed_log = {at, catch_up_.log_kept_above(at)};
    }
}

// ---- outputs ----

void replica::end_batch(outputs& into, instant now) {
    shared_.now = now;
    pump();
    for (service* each : shared_.services) {
        if (each->submit_gathered()) {
            pump(); // a server that is a quorum by itself confirms barriers at once
        }
    }
    shared_.expiry.on_input(!writes_.room().accepts(work::bulk_write), now.monotonic);
    shared_.expiry.on_progress(last_applied(), now.monotonic);
    for (service* each : shared_.services) {
        each->end_batch();
    }
    digests_.end_batch();
    // A snapshot can be opened only between two checkpoints. A server that stops will send none.
    if (!catch_up_.has_unopened() || health_.has_resigned()) {
        start_checkpoint_if_due();
    }
    health_.end_batch();
    shared_.turns.end_batch(writes_.room().pressure());
    entries_.end_batch();
    writes_.end_batch();
    shared_.state.require_readable();
    collect_outputs(into);
}

void replica::collect_outputs(outputs& into) {
    const auto move_to = [](auto& to, auto& from) {
        std::ranges::move(from, std::back_inserter(to));
        from.clear();
    };
    zab::core& core = *shared_.core;
    zab::core_outputs wanted;
    core.note_time(shared_.now.monotonic);
    core.take_outputs(wanted);
    links_.pauses.on_batch(
        shared_.now.monotonic, std::min(core.next_deadline(), health_.next_deadline())
    );
    if (!wanted.disk.records.empty()) {
        into.operation = wanted.disk.operation;
        move_to(into.records, wanted.disk.records);
    }
    for (const zab::outgoing& each : wanted.messages) {
        into.peers.push_back({each.to, encode_message(each.what)});
    }
    outputs& pending = shared_.pending;
    move_to(into.peers, pending.peers);
    move_to(into.audit, pending.audit);
    into.resets_links |= std::exchange(pending.resets_links, false);
    into.history = std::move(wanted.history);
    into.members = member_changes_.take_announcement();
    if (!catch_up_.open_wanted(wanted.snapshots, newest_checkpoint().at, into)) {
        request_checkpoint(shared_.now);
    }
    catch_up_.end_abandoned(into);
    into.snapshot_reads = std::move(wanted.snapshot_reads);
    into.pieces = std::move(wanted.pieces);
    if (pending.checkpoint != nullptr) {
        into.checkpoint = std::exchange(pending.checkpoint, nullptr);
    }
    into.written = std::exchange(pending.written, nullptr);
    if (pending.needed_log) {
        into.needed_log = std::exchange(pending.needed_log, std::nullopt);
    }
}

} // namespace conclave::replica
