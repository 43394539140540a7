/// Servers: starting, stopping, what they want and what they are told.
#include "test/simulation/ensemble/members.hpp"
#include "test/simulation/ensemble/world.hpp"

#include <algorithm>
#include <utility>

namespace conclave::ensemble {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

replica::instant world::clock_of(const server& of) const {
    const nanoseconds now = events_.now();
    const auto scaled = static_cast<std::int64_t>(static_cast<double>(now.count()) * of.clock_rate);
    return {
        nanoseconds{scaled} + of.clock_ahead + seconds{1000},
        wall_at_begin_ms + now / milliseconds{1} + of.wall_ahead_ms};
}

core::settings world::settings_of(const server& of) {
    core::settings made;
    made.self = of.id;
    made.storage = of.storage;
    made.ensemble = founders_;
    if (founders_.find(of.id) == nullptr) {
        made.ensemble.members.push_back(member_of(of.id.value, false));
    }
    made.may_found = of.may_found;
    made.boot = of.boot;
    made.damage = of.is_witness ? damage_text : "";
    made.fresh_password_key = password_key_;
    made.fresh_password_key[0] = static_cast<char>(of.id.value);
    made.fresh_hash_seed = 17;
    made.started_wall_ms = clock_of(of).wall_ms;
    made.first_session = session_id{
        static_cast<std::int64_t>((std::uint64_t{of.id.value} << 56) | (of.boot << 24) | 1)};
    made.tick = milliseconds{500};
    made.session_timeout_ms_min = 1000;
    made.session_timeout_ms_max = 20'000;
    made.checkpoint.interval = seconds{20};
    made.authentication.has_sasl = plan_.logins > 0;
    made.read_only_enabled = plan_.is_read_only_allowed;
    made.reconfig_enabled = plan_.reconfigure > 0;
    made.preparation.access.skip_acl = plan_.reconfigure > 0;
    made.reconfiguration.standalone_enabled = plan_.voters == 5; // else there may be one voter only
    made.preparation.extended_types = plan_.is_reaping;
    made.reaper.check_interval = milliseconds{500};
    made.reaper.container_never_used = container_never_used;
    made.limits = plan_.drawn.limits;
    made.flow = plan_.drawn.flow;
    made.turns = plan_.drawn.turns;
    made.keys.unfinished_size_max = plan_.drawn.unfinished_size_max;
    made.checkpoint.dirty_size_max = plan_.drawn.dirty_size_max;
    if (plan_.is_tight) {
        made.limits.named_ephemerals_size_max = 16;
        made.limits.replies_at_once_max = 300;
        made.flow.forward_size_max = 400;
        made.flow.forward_window = 6400;
        made.limits.touch_count_max = 1;
    }
    keys_.configure(made);
    return made;
}

void world::start(server& of, bool as_witness) {
    if (of.faults.is_dead) {
        return;
    }
    of.is_witness = as_witness;
    of.has_full_disk = false;
    of.boot = next_boot_++;
    of.paused_until = {};
    install_snapshot(of);
    of.open_tables().reopen();
    of.requested_rows.clear();
    of.fetched_rows.clear();
    of.tables.is_on_disk = nullptr;
    if (of.boot % 3 == 0) {
        of.tables.is_on_disk = [this, &of](rows::table in, bytes_view key) {
            return try_begin_fetch(of, {in, bytes{key}});
        };
    }
    of.running = std::make_unique<core::server>(settings_of(of), of.open_tables());
    of.running->limit_log_room(plan_.drawn.log_room, plan_.drawn.log_reserve);
    of.is_stopping = false;
    of.armed_for = nanoseconds::max();
    of.was_leading = false;
    of.was_serving = false;
    of.has_served = false;
    of.touched.clear();
    of.written.clear();
    recover(of);
    journal_.note(
        's',
        of.id.value,
        "starts boot={} applied=0x{:x} log ends at 0x{:x}",
        of.boot,
        of.running->last_applied().value,
        of.log.image().end().at.value
    );
    const replica::instant now = clock_of(of);
    of.not_serving_since = now.monotonic;
    input(of, [now](core::server& here) { here.start(now); });
    if (of.faults.is_full) {
        set_disk_full(of, true);
    }
    dial_everybody(of.id);
}

/// Losing a row right after it was fetched is a fault: a read of many rows then needs hundreds of
/// fetches. So it ends with the other faults.
/// @return false if the row is in memory
bool world::try_begin_fetch(server& of, const row_name& row) {
    if ((is_healing_ && of.fetched_rows.contains(row)) || !disk_random_.chance(0.3)) {
        return false;
    }
    const rows::disk_turn& turn = of.tables.turn();
    const bool is_order = row.first != rows::table::node && turn.by == rows::requester::server;
    reached_.orders_awaiting_disk += is_order && turn.own_read_count == 0 ? 1 : 0;
    if (of.requested_rows.empty()) {
        const nanoseconds takes = disk_random_.between(microseconds{10}, microseconds{300});
        events_.after(takes, [this, &of, boot = of.boot] {
            if (of.boot == boot) {
                of.fetched_rows.merge(std::exchange(of.requested_rows, {}));
                input(of, [this, &of](core::server& here) { here.on_rows_fetched(clock_of(of)); });
            }
        });
    }
    of.requested_rows.insert(row);
    return true;
}

void world::recover(server& of) {
    const auto replay = [&](core::server& to, bool saves) {
        const auto save = [&] {
            if (saves) {
                to.save_long_replay([&](const rows::change_set& changes) {
                    saves = !disk_random_.chance(plan_.failed_checkpoint);
                    if (saves) {
                        of.open_tables().commit(changes);
                    }
                    return saves;
                });
            }
        };
        of.log.for_each([&](const zab::log_record& record) {
            if (const auto taken = to.recover(record, save); !taken) {
                violated("server {} cannot start: {}", of.id.value, taken.error());
            }
        });
        return std::tuple{
            to.last_applied(),
            tested_.zookeeper(to).nodes().current_digest(),
            tested_.etcd(to).keys().digest()};
    };
    // I39: the same disk gives the same state, with checkpoints during the replay or without.
    core::server unsaved{settings_of(of), of.open_tables()};
    const auto expected = replay(unsaved, false);
    if (replay(*of.running, true) != expected) {
        violated("I39: server {} recovers differently from the same disk", of.id.value);
    }
    // A leader may crash when it has committed what nobody has applied yet.
    const zxid applied = of.running->last_applied();
    of.applied_seen = std::min(applied, history_.newest().at);
    follow_history(of, applied);
    if (applied > zxid{} && history_.find(applied) == nullptr) {
        violated(
            "I11: server {} recovers 0x{:x}, which was never committed", of.id.value, applied.value
        );
    }
    const auto known = digests_.find(of.applied_seen);
    if (known != digests_.end() && !of.is_witness &&
        known->second != of.zookeeper().nodes().current_digest()) {
        violated(
            "I15, I33: server {} starts with another state at 0x{:x}",
            of.id.value,
            of.applied_seen.value
        );
    }
}

void world::stop(server& of, bool loses_power) {
    journal_.note('s', of.id.value, "{}", loses_power ? "loses power" : "is killed");
    std::size_t pending = 0;
    for (const auto& each : of.writing) {
        pending += each.records.size();
    }
    if (pending > 0) {
        ++reached_.crashes_during_write;
        const std::size_t kept = disk_random_.below(pending + 1);
        reached_.records_lost += pending - kept;
        of.log.survive(of.writing, kept);
    }
    reached_.crashes_during_checkpoint += of.checkpoint != nullptr ? 1 : 0;
    if (of.checkpoint != nullptr && disk_random_.chance(0.5)) {
        of.open_tables().commit(*of.checkpoint); // durable, but not reported
    }
    lose_connections_of(of);
    keys_.on_stop(of);
    reached_.snapshots_cut += of.snapshot_in ? 1 : 0;
    of.snapshots_out.clear();
    of.snapshot_in.reset();
    of.boot = 0;
    of.running.reset();
    of.writing.clear();
    of.is_writing = false;
    of.checkpoint = nullptr;
    of.is_flush_due = false;
    of.inbox.clear();
    of.held_back.clear();
    of.paused_until = {};
    const zab::link_loss how = loses_power ? zab::link_loss::silent : zab::link_loss::refused;
    for (const auto& [id, each] : servers_) {
        if (id != of.id) {
            break_link(of.id, id, how);
        }
    }
}

void world::restart(server& of) {
    if (of.is_running()) {
        stop(of, false);
    }
    events_.after(milliseconds{10}, [this, &of] {
        if (!of.is_running()) {
            start(of);
        }
    });
}

/// Something comes to the server: now, or when it wakes up.
void world::input(server& to, std::function<void(core::server&)> what) {
    if (events_.now() < to.paused_until || !to.inbox.empty()) {
        to.inbox.push_back([this, &to, what = std::move(what)] {
            what(*to.running);
            after_input(to);
        });
        return;
    }
    what(*to.running);
    after_input(to);
}

void world::resume(server& of) {
    while (!of.inbox.empty() && of.is_running() && events_.now() >= of.paused_until) {
        const auto next = std::move(of.inbox.front());
        next();
        if (!of.inbox.empty()) {
            of.inbox.pop_front();
        }
    }
}

/// The batch of inputs ends, at once or a moment later.
void world::after_input(server& of) {
    observe(of);
    if (!is_healing_ && disk_random_.chance(plan_.late_outputs)) {
        if (!of.is_flush_due) {
            of.is_flush_due = true;
            const std::uint64_t boot = of.boot;
            events_.after(disk_random_.between(microseconds{1}, microseconds{200}), [=, this, &of] {
                if (of.boot == boot && of.is_flush_due) {
                    flush(of);
                }
            });
        }
        return;
    }
    flush(of);
}

void world::flush(server& of) {
    of.is_flush_due = false;
    core::outputs out;
    of.running->take_outputs(out, clock_of(of));
    observe(of);
    neighbors_.observe(of, out);
    reached_.batches_within_entries += of.running->is_within_entry() ? 1 : 0;
    if (!out.records.empty()) {
        check_expiries(of, out.records);
        check_times(of, out.records);
        keys_.note_proposals(of, out.records);
        write(of, out.operation, std::move(out.records));
    }
    if (out.checkpoint != nullptr) {
        const bool repeats_zxid = of.running->newest_checkpoint().at == of.running->last_applied();
        reached_.checkpoints_at_one_zxid +=
            repeats_zxid && of.etcd().keys().has_unfinished() ? 1 : 0;
        write_checkpoint(of, std::move(out.checkpoint));
    }
    if (out.needed_log) {
        prune_log(of, out.needed_log->for_followers);
    }
    for (const auto& [peer, other] : servers_) {
        if (out.resets_links && peer != of.id) {
            break_link(of.id, peer, zab::link_loss::refused);
        }
    }
    for (replica::peer_output& each : out.peers) {
        transmit(of, std::move(each));
    }
    for (const zab::history_request& each : out.history) {
        read_history(of, each);
    }
    move_snapshots(of, out);
    for (const zookeeper::login_token& each : out.logins) {
        check_token(of, each);
    }
    for (zookeeper::client_output& each : out.clients) {
        if (each.has_more) {
            events_.after(microseconds{10}, [this, &of, to = each.to, boot = of.boot] {
                if (of.is_running() && of.boot == boot) {
                    input(of, [this, &of, to](core::server& here) {
                        here.zookeeper_of(to).go_on(to, clock_of(of));
                    });
                }
            });
        }
        deliver(of, std::move(each));
    }
    if (!of.held_back.empty()) {
        feed_held_back(of);
    }
    keys_.deliver(of, std::move(out.calls));
    keys_.on_flushed(of);
    of.had_full_disk = of.has_full_disk;
    arm(of);
    restart_if_wanted(of);
}

/// What it applied since the last look must stand on its own disk and be everybody's history.
void world::follow_history(server& of, zxid applied) {
    const simulation::log_image& image = of.log.image();
    const zxid newest_before = history_.newest().at;
    for (std::size_t index = image.index_behind(of.applied_seen); of.applied_seen != applied;
         ++index) {
        if (index == image.entries.size() || image.entries[index]->at > applied) {
            violated(
                "F5: server {} applies 0x{:x} before it is durable there",
                of.id.value,
                applied.value
            );
        }
        const zab::shared_entry& next = image.entries[index];
        if (next->previous != of.applied_seen) {
            violated("I20: server {} leaves out what precedes 0x{:x}", of.id.value, next->at.value);
        }
        if (const committed_entry* known = history_.find(next->at); known == nullptr) {
            history_.append(next);
            if (const auto& made = history_.find(next->at)->transaction) {
                keys_.on_committed(*next, *made);
            }
        } else if (known->what->chain != next->chain) {
            violated("I11: server {} applies another 0x{:x}", of.id.value, next->at.value);
        }
        of.applied_seen = next->at;
        if (of.has_served) {
            note_writes(of, *history_.find(next->at));
        }
    }
    if (history_.newest().at != newest_before) {
        journal_.note('s', of.id.value, "commits up to 0x{:x}", history_.newest().at.value);
        check_durable();
    }
}

void world::observe(server& of) {
    const zxid applied = of.running->last_applied();
    if (applied == of.applied_seen) {
        keys_.observe(of);
        return note_role(of);
    }
    follow_history(of, applied);
    keys_.observe(of);
    note_role(of);
    if (of.running->is_within_entry() || of.is_witness) {
        return; // its tree has a part of the next entry, or no entry
    }
    const auto [known, is_new] = digests_.emplace(applied, of.zookeeper().nodes().current_digest());
    if (!is_new && known->second != of.zookeeper().nodes().current_digest()) {
        violated("I33: server {} has another state at 0x{:x}", of.id.value, applied.value);
    }
}

/// I12: a quorum holds everything that is committed. In the middle of a change whose proposal is
/// committed, the new members are enough: they may have committed the activation, and with it all
/// that precedes it.
void world::check_durable() const {
    const auto holds = [&](const zab::member& each) {
        const server& of = *servers_.at(each.id);
        return of.log.image().holds(history_.newest()) ||
               of.log_set_aside.image().holds(history_.newest());
    };
    const zab::membership_state& members = history_.members();
    if (!members.is_quorum(holds) && !(members.is_joint && members.pending.is_quorum(holds))) {
        std::string holders;
        for (const auto& [id, each] : servers_) {
            holders +=
                each->log.image().holds(history_.newest()) ? fmt::format(" {}", id.value) : "";
        }
        violated(
            "I12: 0x{:x} is committed, but only{} hold it", history_.newest().at.value, holders
        );
    }
}

void world::note_role(server& of) {
    const bool leads = of.running->is_leading();
    const bool serves = of.running->is_serving();
    const nanoseconds here = clock_of(of).monotonic;
    if (leads && !of.was_leading) {
        ++reached_.leaders;
        of.leading_since = here;
        of.touched.clear();
        for (const auto& [id, each] : servers_) {
            if (id != of.id && each->is_running() && each->running->is_leading()) {
                ++reached_.two_leaders_at_once;
            }
        }
    }
    if (serves != of.was_serving || leads != of.was_leading) {
        journal_.note(
            's',
            of.id.value,
            "{} applied=0x{:x}",
            leads    ? "leads"
            : serves ? "follows"
                     : "looks for a leader",
            of.running->last_applied().value
        );
    }
    if (of.was_serving && !serves) {
        of.not_serving_since = here;
        for (auto& [number, each] : connections_) {
            each.saw_leader_change =
                each.saw_leader_change || (each.server == of.id && each.was_established);
        }
    }
    of.was_leading = leads;
    of.was_serving = serves;
    of.has_served = of.has_served || serves;
}

/// The end of a session waits for its turn among the writes. A sign of life in that time is too
/// late, if a whole timeout of silence came before it.
void world::note_sign_of_life(server& leader, session_id of) {
    const nanoseconds now = clock_of(leader).monotonic;
    nanoseconds& last = leader.touched[of];
    const auto* const known = leader.zookeeper().sessions().find(of);
    const session_life* const life = history_.session(of);
    const bool is_too_late =
        known != nullptr && known->closing && life != nullptr &&
        now - std::max(last, leader.leading_since) >= milliseconds{life->timeout_ms};
    last = is_too_late ? last : now;
}

/// I32: a leader ends a session by itself only if it has not heard of it for its whole timeout.
void world::check_expiries(server& of, const std::vector<zab::log_record>& records) {
    if (!of.running->is_leading()) {
        return;
    }
    const nanoseconds here = clock_of(of).monotonic;
    for (const zab::log_record& record : records) {
        if (record.type != zab::record_type::entry || record.what == nullptr ||
            record.what->kind != zab::entry_kind::application ||
            record.what->from.server != of.id || record.what->from.boot != of.boot) {
            continue;
        }
        const auto made = tested_.transaction_in(record.what->body);
        const auto* const closed =
            made ? std::get_if<entries::close_session>(&made->what) : nullptr;
        if (closed == nullptr || made->session != session_id{}) {
            continue;
        }
        ++reached_.sessions_expired;
        const auto touched = of.touched.find(closed->id);
        const nanoseconds since = touched == of.touched.end()
                                      ? of.leading_since
                                      : std::max(of.leading_since, touched->second);
        const session_life* const life = history_.session(closed->id);
        const milliseconds timeout{life == nullptr ? 0 : life->timeout_ms};
        journal_.note('s', of.id.value, "expires session 0x{:x}", closed->id.value);
        if (here - since < timeout) {
            violated(
                "I32: session 0x{:x} expires {} ms after its last sign of life, its timeout is {}",
                closed->id.value,
                (here - since) / milliseconds{1},
                timeout.count()
            );
        }
    }
}

void world::arm(server& of) {
    const nanoseconds due = of.running->next_deadline();
    const nanoseconds here = clock_of(of).monotonic;
    const auto wait = nanoseconds{
        static_cast<std::int64_t>(static_cast<double>((due - here).count()) / of.clock_rate)};
    const nanoseconds at = events_.now() + std::max<nanoseconds>(wait, milliseconds{10});
    if (of.armed_for > events_.now() && of.armed_for <= at) {
        return;
    }
    of.armed_for = at;
    const std::uint64_t boot = of.boot;
    events_.after(at - events_.now(), [this, &of, boot, at] {
        if (of.boot != boot || of.armed_for != at) {
            return;
        }
        of.armed_for = nanoseconds::max();
        input(of, [this, &of](core::server& woken) { woken.on_tick(clock_of(of)); });
    });
}

// ---- disk ----

/// Keeps what any server may still ask for, unless those that lag are to need snapshots.
void world::prune_log(server& of, zxid covered) {
    for (const auto& [id, each] : servers_) {
        covered = plan_.is_log_short ? covered : std::min(covered, each->applied_seen);
    }
    of.log.prune(covered, plan_.log_kept);
}

void world::write(server& of, zab::operation_id operation, std::vector<zab::log_record> records) {
    of.writing.push_back({operation, std::move(records)});
    begin_write(of);
}

/// One write is on its way at a time; what gathers meanwhile goes with the next.
void world::begin_write(server& of) {
    if (of.is_writing || of.writing.empty()) {
        return;
    }
    of.is_writing = true;
    const bool is_slow = !is_healing_ && disk_random_.chance(plan_.slow_disk);
    const nanoseconds takes = is_slow ? disk_random_.between(milliseconds{1}, milliseconds{1500})
                                      : disk_random_.between(microseconds{60}, microseconds{400});
    const std::uint64_t boot = of.boot;
    const std::size_t count = of.writing.size();
    complete_later(of.faults.is_log_hung, takes + of.faults.sync_takes, [this, &of, boot, count] {
        if (of.boot != boot) {
            return;
        }
        of.is_writing = false;
        zab::operation_id done;
        for (std::size_t index = 0; index < count; ++index) {
            check_base(of, of.writing.front().records);
            of.log.complete(of.writing.front());
            done = of.writing.front().id;
            of.writing.pop_front();
        }
        journal_.note('s', of.id.value, "has on disk 0x{:x}", of.log.image().end().at.value);
        begin_write(of);
        input(of, [this, &of, done](core::server& here) { here.on_persisted(done, clock_of(of)); });
    });
}

/// I16: a snapshot takes nothing away that its receiver has of the same history.
void world::check_base(const server& of, const std::vector<zab::log_record>& completed) const {
    for (const zab::log_record& record : completed) {
        if (record.type != zab::record_type::base) {
            continue;
        }
        const zab::position base = zab::decode_base(record.payload)->at;
        const committed_entry* const there = history_.find(base.at);
        if (there == nullptr || there->what->where() != base) {
            violated("I15: server {} gets a snapshot of no committed state", of.id.value);
        }
        if (of.log.image().holds(base)) {
            violated("I16: server {} gets a snapshot that it does not need", of.id.value);
        }
    }
}

void world::write_checkpoint(server& of, std::shared_ptr<const rows::change_set> changes) {
    of.checkpoint = std::move(changes);
    const std::uint64_t boot = of.boot;
    const bool fails = !is_healing_ && disk_random_.chance(plan_.failed_checkpoint);
    const milliseconds time_max{is_healing_ ? 5 : 200};
    const nanoseconds takes = disk_random_.between(milliseconds{1}, time_max);
    complete_later(of.faults.is_checkpoint_hung, takes, [=, this, &of] {
        if (of.boot != boot) {
            return;
        }
        const std::shared_ptr<const rows::change_set> written = std::exchange(of.checkpoint, {});
        if (!fails) {
            of.open_tables().commit(*written);
        }
        ++(fails ? reached_.failed_checkpoints : reached_.checkpoints);
        input(of, [this, &of, fails](core::server& here) {
            here.on_checkpoint(!fails, clock_of(of));
        });
    });
}

void world::read_history(server& of, const zab::history_request& wanted) {
    ++reached_.history_reads;
    const std::uint64_t boot = of.boot;
    events_.after(disk_random_.between(microseconds{50}, milliseconds{5}), [=, this, &of] {
        if (of.boot != boot) {
            return;
        }
        const auto read = of.log.read(wanted.behind, 1 + disk_random_.below(200));
        report(of, replica::history_read{wanted, read});
    });
}

} // namespace conclave::ensemble
