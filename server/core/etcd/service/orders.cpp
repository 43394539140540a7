/// Writes of etcd clients: from the call to the answer.
#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/core/etcd/kv/state/revision_jump.hpp"
#include "server/core/etcd/kv/state/rights.hpp"
#include "server/core/etcd/service/member_change.hpp"
#include "server/core/etcd/service/service.hpp"
#include "server/core/rows/steps.hpp"

#include <conclave/assert.hpp>
#include <conclave/log_line.hpp>

#include <algorithm>
#include <bit>
#include <limits>
#include <utility>

namespace conclave::etcd {

using kv::method;

namespace {

/// `kv::state` counts a key as one step, also if it writes it, which takes longer.
constexpr std::size_t steps_per_key = 3;

/// The order is a compaction whose client waits for the space.
bool is_physical(const kv::order& what) {
    if (what.what != method::compact) {
        return false;
    }
    const auto asked = kv::decode<kv::compaction_request>(what.request);
    return asked && asked->physical;
}

/// The member that was asked has checked the limits, which may be higher than those of this one.
bool needs_space(method what, bytes_view request) {
    return kv::examine(what, request, kv::write_size_ceiling, kv::operation_count_ceiling)
        .needs_space;
}

kv::lease_id lease_revoked_by(bytes_view request) {
    return kv::lease_id{kv::decode<kv::lease_request>(request).value_or(kv::lease_request{}).id};
}

std::uint64_t client_number(kv::call_id of) {
    return std::bit_cast<std::uint64_t>(of);
}

kv::call_id call_of(const replica::own_write& write) {
    return std::bit_cast<kv::call_id>(write.client);
}

} // namespace

// ---- to the leader ----

std::uint64_t
service::submit_order(kv::call_id from, method what, bytes_view user, bytes_view request) {
    if (const auto found = host_.room().admit(work_of(what, request), request.size());
        found != replica::verdict::accept) {
        found == replica::verdict::redirect ? calls_.redirect(from)
                                            : calls_.end(from, kv::error::no_space);
        return 0;
    }
    replica::own_write write;
    write.owner = this;
    write.client = client_number(from);
    write.request = request_of(what, user);
    return host_.submit(std::move(write), request);
}

/// A compaction keeps the deletions of its own revision, and the next one needs a newer revision.
/// After the last key is deleted, only a put can make one. So one small put is accepted.
replica::work service::work_of(kv::method what, bytes_view request) const {
    constexpr std::size_t small_put_size_max = 256;
    const bool is_full = !host_.room().accepts(replica::work::growth);
    const bool enables_compaction =
        is_full && what == kv::method::put && request.size() <= small_put_size_max &&
        keys_.compacted() == keys_.revision() && host_.write_count() == 0;
    const bool is_growth = is_full && !enables_compaction && needs_space(what, request);
    return is_growth ? replica::work::growth : replica::work::cleanup;
}

// ---- the leader ----

bool service::takes(const replica::forwarded_request& request) const {
    return is_order(request);
}

bool service::changes_members(const replica::forwarded_request& request) const {
    return is_member_change(method_of(request)) && !host_.place().is_alone;
}

/// A follower can apply an entry, and answer its client, before the leader has applied the entry.
/// `decide` reads the alarms, so it waits for the earlier entries that may change them.
bool service::can_decide(const replica::forwarded_request& request) const {
    const method what = method_of(request);
    const bool reads_alarms = what == method::put || what == method::txn ||
                              what == method::lease_grant || what == method::set_alarm;
    // The long order of one tenant must not hold up the writes of all others.
    const bool is_order_finished =
        alarm_order_ <= orders_finished_up_to() || !host_.tenant().is_default();
    return !reads_alarms ||
           (alarm_proposal_ <= host_.history().last_applied().at && is_order_finished);
}

bool service::may_change_alarms(const decision& next) const {
    if (const auto* order = std::get_if<kv::order>(&next)) {
        return order->what == method::set_alarm;
    }
    const verdict given = std::get<verdict>(next);
    return given == (quota_.has_alarm() ? verdict::alarm_disarmed : verdict::exceeds_quota);
}

bool service::prepare(const replica::write_request& asked) {
    if (!changes_members(asked.request)) {
        if (!count_rows(asked)) {
            return false;
        }
        const decision next = decide(asked);
        counting_.reset();
        host_.propose(asked, encode_decision(next));
        alarm_proposal_ = may_change_alarms(next) ? host_.place().newest : alarm_proposal_;
    } else if (auto next = plan_members(asked)) {
        host_.propose_members(asked, *std::move(next));
        member_change change;
        jute::reader{asked.body}(change);
        if (!change.published.empty() && keys_.is_active()) {
            propose_order(method::publish, change.published);
        }
    } else {
        host_.propose(asked, encode_decision(next.error()));
    }
    return true;
}

/// No member can refuse a Txn once it is in the log, so the leader counts its rows before.
/// @return false if the steps did not suffice
bool service::count_rows(const replica::write_request& asked) {
    if (!counting_) {
        if (method_of(asked.request) != method::txn || kv::txn_cost::is_small(asked.body) ||
            !kv::may_be_permitted(
                keys_.access(), method::txn, caller_of(asked.request), asked.body
            )) {
            return true;
        }
        counting_.emplace(asked.body, quota_.promised_row_count(orders_finished_up_to()));
    }
    std::size_t& steps = host_.turns().preparing_steps();
    const std::size_t granted = steps;
    const replica::disk_scope disk{
        host_.turns(), of_counting_, keys_.turn(), replica::disk_scope::urgency::of_all};
    const bool is_counted =
        counting_->work(keys_, host_.configured().flow.write_row_count_max, steps);
    const kv::call_id from = asked.own != nullptr ? call_of(*asked.own) : kv::call_id{};
    calls_.turns().charge(from, asked.from.server, granted - steps, [&] {
        return kv::summarize(method::txn, asked.body);
    });
    steps = is_counted ? steps : 0;
    return is_counted;
}

/// Nothing but the order goes into the log, unless it cannot be carried out at this time.
decision service::decide(const replica::write_request& asked) {
    const bytes_view body = asked.body;
    const method what = method_of(asked.request);
    // An order about alarms may need all members. This entry changes no replicated row.
    if (what == method::set_alarm && calls_.maintenance().disarms_quota_alarm(body)) {
        return verdict::alarm_disarmed;
    }
    if (const std::size_t count_max = host_.configured().flow.write_row_count_max;
        counting_ && counting_->row_count() > count_max) {
        complaints_.line(
            std::chrono::steady_clock::time_point{now_.monotonic},
            log_level::warning,
            "write of an etcd client refused server={} key=\"{}\" reason=\"the ranges of the Txn "
            "overlap in too many rows\" maxRowsPerWrite={}. Send fewer ranges at once, or raise "
            "that setting on all servers (--max-rows-per-write in conclave-etcd)",
            asked.from.server.value,
            kv::key_text(kv::summarize(what, body).key),
            count_max
        );
        return verdict::too_costly;
    }
    if (!keys_.is_active() && keys_begun_in_ != host_.place().current) {
        keys_begun_in_ = host_.place().current;
        propose_order(method::begin, kv::begin_request(host_.history().restore_epoch()));
    }
    if (escapes_alarm(what, body)) {
        return verdict::meets_alarm;
    }
    switch (quota_.admit({what, body, host_.place().newest}, orders_finished_up_to())) {
    case key_quota::admission::exceeds_quota:
        return verdict::exceeds_quota;
    case key_quota::admission::meets_alarm:
        return verdict::meets_alarm;
    case key_quota::admission::admitted:
        break;
    }
    if (what == method::lease_revoke) {
        calls_.lease_part().mark_closing(*proposed_revocations_.insert(lease_revoked_by(body)));
    }
    return kv::order{kv::rules_of(what), what, caller_of(asked.request), body};
}

/// True for a Txn with a put that a stored NOSPACE would not stop (`alarm_table::objection_to`).
bool service::escapes_alarm(method what, bytes_view request) const {
    const std::vector<kv::alarm_member>& raised = keys_.alarms();
    return std::ranges::count(raised, kv::alarm_type::no_space, &kv::alarm_member::alarm) != 0 &&
           !kv::examine(what, request).needs_space && needs_space(what, request);
}

/// The members also hold the znodes, and rights on keys say nothing about those. So an etcd client
/// needs the consent of the configuration, unless the members are open to any other client.
result<zab::membership, verdict> service::plan_members(const replica::write_request& asked) {
    if (!settings_.reconfig_enabled && !are_members_open_()) {
        return unexpected{verdict::reconfig_disabled};
    }
    if (!host_.can_change_members()) {
        return unexpected{verdict::change_in_progress};
    }
    member_change change;
    jute::reader{asked.body}(change); // without its lines it has no voters, and is refused
    const replica::reconfig_rules& rules = host_.configured().reconfiguration;
    auto wanted = replica::reconfigured(
        host_.members().stable, {{}, {}, change.lines, change.based_on.value}, rules
    );
    if (!wanted && wanted.error() == replica::membership_error::bad_version) {
        return unexpected{verdict::stale_members};
    }
    if (!wanted || !replica::are_ids_possible(*wanted, rules)) {
        return unexpected{verdict::bad_members};
    }
    const bool is_promotion = method_of(asked.request) == method::member_promote;
    if (is_promotion && !host_.is_caught_up(change.subject)) {
        return unexpected{verdict::learner_not_ready};
    }
    // A single voter would lose its quorum to a second one that does not run yet.
    const zab::membership& current = host_.members().stable;
    if (current.voter_count() == 1 || replica::has_named_members(current)) {
        postpone_votes(*wanted, current, is_promotion ? change.subject : host_.configured().self);
    }
    if (std::optional<zab::membership> next = host_.with_quorum(*std::move(wanted))) {
        return *std::move(next);
    }
    return unexpected{verdict::no_quorum};
}

/// An order of the server itself. No call waits for it, so it needs no place among the own writes.
void service::propose_order(method what, bytes_view request) {
    const kv::order own{kv::rules_of(what), what, kv::server_caller, request};
    host_.propose_own(encode_decision(own));
}

// ---- committed ----

bool service::takes(const zab::entry& committed) const {
    return is_decision(committed.body);
}

/// While an order waits for its key, the disk reads those of the next ones.
void service::expect(const std::deque<zab::shared_entry>& committed, std::size_t count) const {
    constexpr std::size_t examined_size_max = std::size_t{16} << 10U;
    if (!keys_.wants_prefetch(count)) {
        return;
    }
    const bool may_be_cold = keys_.may_be_on_disk();
    std::array<bytes_view, rows::prefetch_count_max> first_keys;
    for (std::size_t index = 0; index < count; ++index) {
        const zab::entry& next = *committed[index];
        const bool is_small_order = next.kind == zab::entry_kind::application && takes(next) &&
                                    next.body.size() <= examined_size_max;
        const auto decided = is_small_order ? decode_decision(next.body) : std::nullopt;
        const auto* order = decided ? std::get_if<kv::order>(&*decided) : nullptr;
        if (order != nullptr &&
            (!may_be_cold ||
             kv::may_be_permitted(keys_.access(), order->what, order->user, order->request))) {
            first_keys.at(index) = kv::summarize(order->what, order->request).key;
        }
    }
    static_cast<void>(keys_.prefetch({first_keys.data(), count}, false));
}

void service::apply(const zab::entry& committed, replica::own_write* own) {
    const std::optional<decision> decided = decode_decision(committed.body);
    if (!decided) {
        replica::diverged(committed.at, "it cannot be decoded");
    }
    if (const auto* order = std::get_if<kv::order>(&*decided)) {
        return apply_order(committed, *order, own == nullptr ? kv::call_id{} : call_of(*own));
    }
    const verdict given = std::get<verdict>(*decided);
    const bool had_alarm = quota_.has_alarm();
    if (given == verdict::exceeds_quota) {
        quota_.on_refusal();
    } else if (given == verdict::alarm_disarmed) {
        quota_.on_disarmed();
    }
    if (own != nullptr) {
        given == verdict::alarm_disarmed
            ? calls_.maintenance().answer_disarming(call_of(*own), had_alarm)
            : calls_.end(call_of(*own), error_of(given));
    }
}

void service::apply_order(const zab::entry& committed, const kv::order& what, kv::call_id from) {
    const replica::ensemble_place place = host_.place();
    const bool has_started = place.has_started;
    // The leader revokes expired leases by orders of its own, which have no number.
    if (has_started && what.what == method::lease_revoke && committed.from.sequence == 0) {
        note_lease_expiry(what.request);
    }
    if (what.what == method::lease_revoke && committed.from.sequence != 0) {
        proposed_revocations_.extract(lease_revoked_by(what.request));
    }
    if (what.what == method::lease_checkpoint) {
        calls_.lease_part().on_checkpoints(what.request, committed.at.in_epoch());
    }
    alarm_order_ = what.what == method::set_alarm ? committed.at : alarm_order_;
    if (host_.history().is_epoch_of_early_release()) { // also on a member without its checkpoints
        keys_.used().exempt();
    }
    quota_.on_order(what);
    // At the start no client waits, but a long order must not keep the server from serving.
    const bool is_recovering = !has_started || (place.is_alone && !place.is_serving());
    constexpr std::size_t steps_in_recovery = 100'000;
    const std::size_t granted = is_recovering ? steps_in_recovery : settings_.steps_at_once;
    recovered_up_to_ = is_recovering ? committed.at : recovered_up_to_;
    std::size_t steps = granted;
    std::optional<replica::disk_scope> disk;
    if (!is_recovering) {
        disk.emplace(host_.turns(), of_orders_, keys_.turn());
    }
    const bool wants_answer = from != kv::call_id{};
    unfinished_order order{committed.at, from, what.what, is_physical(what), committed.from.server};
    const auto describe = [&] {
        return kv::summarize(what.what, what.request);
    };
    std::size_t cost = what.request.size() / rows::bytes_per_step;
    auto result = keys_.apply(committed.at, what, wants_answer, steps);
    disk.reset();
    order.step_count = granted - steps;
    if (result) {
        rows::spend(host_.turns().applying_steps(), finish_order(order, *std::move(result)));
    } else {
        order.time_ms = committed.time_ms;
        last_queued_ = now_.monotonic;
        queue_order(std::move(order), what);
    }
    if (has_started) {
        cost += steps_per_key * (granted - steps);
        rows::spend(host_.turns().applying_steps(), cost);
        calls_.turns().charge(from, committed.from.server, cost, describe);
    }
}

void service::queue_order(unfinished_order order, const kv::order& what) {
    order.key = kv::summarize(what.what, what.request)
                    .key.substr(0, replica::load_profile::prefix_size_max);
    if (what.what == method::lease_revoke) {
        order.revoked = *revocations_.insert(lease_revoked_by(what.request));
    }
    unfinished_orders_.push_back(std::move(order));
}

void service::on_members_changed(replica::own_write& own) {
    calls_.on_members_changed(call_of(own), method_of(own.request), own.request.body);
}

bool service::is_short(const unfinished_order& which) const {
    constexpr std::size_t short_turn_count = 8;
    return which.row_count / short_turn_count < settings_.steps_at_once;
}

std::chrono::milliseconds service::order_lag() const {
    if (unfinished_orders_.empty() || !has_recovered() || !is_short(unfinished_orders_.front())) {
        return {};
    }
    // In two parts, because the clock of the leader may differ from this one.
    const std::chrono::milliseconds span{
        unfinished_orders_.back().time_ms - unfinished_orders_.front().time_ms};
    return span + std::chrono::floor<std::chrono::milliseconds>(now_.monotonic - last_queued_);
}

/// A Txn with a hundred Puts, or with values on disk, takes several turns too. Its pause would save
/// no memory, and would hold up all later writes and linearizable reads for a whole checkpoint.
bool service::may_continue_order() const {
    if (unfinished_orders_.empty() || of_orders_.awaits == replica::account::wait::rows) {
        return false;
    }
    return is_short(unfinished_orders_.front()) ? host_.room().accepts(replica::work::short_work)
                                                : host_.room().accepts(replica::work::long_work);
}

/// Takes more steps if orders arrive faster than they are finished. Only a follower can have more
/// than half of the limit without clients of its own.
void service::continue_orders() {
    constexpr std::size_t size_per_step = 1024;
    const std::size_t size = keys_.unfinished_size();
    const std::size_t excess = size - std::min(size, settings_.unfinished_size_max / 2);
    std::size_t steps = settings_.steps_at_once + excess / size_per_step +
                        std::min(size / size_per_step, 2 * settings_.steps_at_once);
    while (steps > 0 && may_continue_order()) {
        const std::size_t granted = steps;
        const std::size_t rows_before = rows_.active_row_count();
        auto finished = [&] {
            const replica::disk_scope disk{host_.turns(), of_orders_, keys_.turn()};
            return keys_.work(steps);
        }();
        unfinished_order& first = unfinished_orders_.front();
        first.step_count += granted - steps;
        first.row_count += std::max(rows_.active_row_count(), rows_before) - rows_before;
        calls_.turns().charge(first.from, first.origin, steps_per_key * (granted - steps), [&] {
            return kv::call_summary{first.key, true};
        });
        if (!finished) {
            return;
        }
        const unfinished_order order = std::move(unfinished_orders_.front());
        CONCLAVE_ASSERT(order.at == finished->at);
        unfinished_orders_.pop_front();
        if (order.what == method::lease_revoke) {
            revocations_.erase(revocations_.find(order.revoked));
        }
        rows::spend(steps, finish_order(order, std::move(finished->result)) / steps_per_key);
        host_.on_entry_finished(*this);
        calls_.on_applied(now_.monotonic);
    }
}

replica::unfinished_entries service::unfinished() const {
    if (unfinished_orders_.empty()) {
        return {};
    }
    const std::chrono::milliseconds patience =
        3 * std::max(host_.configured().election_timeout, std::chrono::milliseconds{1000});
    const bool is_stalled = stall_of_orders_.has_lasted(patience, now_.monotonic);
    return {unfinished_orders_.front().at, keys_.unfinished_size(), is_stalled, !wants_calls()};
}

zxid service::orders_finished_up_to() const {
    return unfinished_orders_.empty() ? host_.history().last_applied().at
                                      : zxid{unfinished_orders_.front().at.value - 1};
}

/// @return the steps that its watches have taken
std::size_t service::finish_order(const unfinished_order& which, kv::outcome result) {
    if (!host_.place().has_started) {
        calls_.on_replayed_order(result, now_.monotonic);
        return 0;
    }
    constexpr std::size_t sweep_steps_per_change = 4;
    last_call_ = now_.monotonic;
    sweep_debt_ =
        keys_.has_to_sweep() ? sweep_debt_ + sweep_steps_per_change * which.step_count : 0;
    if (which.what == method::txn || which.what == method::delete_range) {
        calls_.turns().note_cost(which.from, which.step_count);
    }
    return calls_.on_finished_order(
        {which.from, which.what, which.is_physical, std::move(result)}, now_.monotonic
    );
}

/// To be called before the revocation is applied.
void service::note_lease_expiry(bytes_view revocation) {
    const auto asked = kv::decode<kv::lease_request>(revocation);
    const auto lease = asked ? keys_.find_lease(kv::lease_id{asked->id}) : std::nullopt;
    if (!lease) {
        return;
    }
    expired_.note(keys_, *lease, now_.wall_ms);
    if (host_.configured().is_audited) {
        replica::audit_event expiry;
        expiry.operation = "LeaseExpire";
        expiry.target = kv::lease_text(lease->id);
        host_.audit(std::move(expiry));
    }
}

} // namespace conclave::etcd
