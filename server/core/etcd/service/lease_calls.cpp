/// Leases of etcd clients: questions on their way to the leader, and expiry.
#include "server/core/etcd/service/lease_calls.hpp"

#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/service/member_numbers.hpp"
#include "server/core/etcd/service/service.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave::etcd {

using kv::method;

// ---- clients of this server ----

kv::error lease_calls::renew_lease(kv::call_id from, bytes_view message) {
    const auto asked = kv::decode<kv::lease_request>(message);
    if (!asked) {
        return kv::error::malformed_request;
    }
    questions_.add({from, kv::lease_id{asked->id}, lease_questions::purpose::renewal});
    return kv::error::none;
}

void lease_calls::ask_time_to_live(const kv::call& what) {
    const auto asked = kv::decode<kv::lease_time_to_live_request>(what.request);
    if (!asked) {
        return calls_.end(what.id, kv::error::malformed_request);
    }
    using purpose = lease_questions::purpose;
    questions_.add(
        {what.id,
         kv::lease_id{asked->id},
         asked->keys ? purpose::time_to_live_and_keys : purpose::time_to_live,
         bytes{what.user}}
    );
}

/// Once the leader has answered, this server knows every lease that was granted before.
void lease_calls::list_leases(const kv::call& what) {
    questions_.add({what.id, kv::lease_id{}, lease_questions::purpose::list, bytes{what.user}});
}

/// The leader asks itself.
void lease_calls::ask_about_leases(time_point now) {
    const replica::ensemble_place place = host_.place();
    while (place.is_serving() && questions_.has_unsent()) {
        lease_questions_message message = questions_.take_unsent(place.current);
        if (place.is_leading) {
            leases_.receive(server_.self, message, now);
        } else {
            host_.send(place.leader, replica::encode_message(message));
        }
    }
}

void lease_calls::on_lease_answers(const lease_answers_message& what) {
    if (what.at > owner_.orders_finished_up_to()) {
        late_answers_.push_back(what);
        return;
    }
    for (const lease_answer& each : what.answers) {
        if (const auto asked = questions_.take(each.number)) {
            answer_about(*asked, each);
        }
    }
}

/// Continues with answers that were ahead of what was applied here.
void lease_calls::take_late_answers() {
    while (!late_answers_.empty() && late_answers_.front().at <= owner_.orders_finished_up_to()) {
        const lease_answers_message next = std::move(late_answers_.front());
        late_answers_.pop_front();
        on_lease_answers(next);
    }
}

void lease_calls::answer_about(
    const lease_questions::question& asked, const lease_answer& answered
) {
    // A time to live beyond a century is exact here only.
    const bool is_cut = std::chrono::seconds{answered.ttl} == lease_registry::timeout_max;
    const auto known = is_cut ? keys_.find_lease(asked.lease) : std::nullopt;
    const std::int64_t granted = known ? known->ttl : answered.ttl;
    using purpose = lease_questions::purpose;
    if (asked.what == purpose::renewal) {
        kv::lease_keep_alive_response renewed;
        renewed.id = asked.lease.value;
        renewed.ttl = granted;
        output_.push_back(
            {asked.from, calls_.with_header(kv::encode(renewed)), nullptr, std::nullopt}
        );
    } else if (asked.what == purpose::list) {
        reads_.begin({asked.from, method::lease_leases, {}, false, asked.user}, calls_.header());
    } else {
        kv::lease_time_to_live_response told;
        told.id = asked.lease.value;
        told.ttl = answered.ttl == 0 ? -1 : answered.remaining;
        told.granted_ttl = granted;
        if (asked.what != purpose::time_to_live_and_keys) {
            return calls_.answer(asked.from, kv::encode(told));
        }
        const bytes request = kv::encode(kv::lease_time_to_live_request{told.id, true});
        reads_.begin(
            {asked.from, method::lease_time_to_live, request, false, asked.user},
            calls_.header(),
            kv::encode(told)
        );
    }
}

// ---- the leader ----

void lease_calls::on_lease_questions(
    server_id from, const lease_questions_message& what, time_point now
) {
    leases_.receive(from, what, now);
}

/// A long order, or the entries on a slow link, can take longer than a lease lives. The renewal of
/// a lease that no order ends does not wait for them, neither here nor at the server that has
/// asked.
void lease_calls::answer_renewals_early(std::uint64_t token, bool others_wait, time_point now) {
    const auto may_end = [this](kv::lease_id each) {
        return owner_.is_being_revoked(each);
    };
    send_answers(leases_.answer_renewals(token, now, may_end, others_wait), zxid{});
}

void lease_calls::send_answers(std::vector<lease_registry::addressed_answers> all) {
    send_answers(std::move(all), owner_.orders_finished_up_to());
}

/// `at`: the answers wait at their server until the orders up to there are finished.
// NOLINTNEXTLINE(performance-unnecessary-value-param): its elements are moved
void lease_calls::send_answers(std::vector<lease_registry::addressed_answers> all, zxid at) {
    const replica::ensemble_place place = host_.place();
    for (auto& [to, answers] : all) {
        lease_answers_message message{place.current, at, std::move(answers)};
        if (to == server_.self) {
            on_lease_answers(message);
        } else {
            host_.send(to, replica::encode_message(message));
        }
    }
}

void lease_calls::propose_due(const replica::expiry_delay& by, time_point now) {
    const rate_limited_log::time_point logged_at{now};
    expiries_.summarize(logged_at);
    for (const kv::lease_id each : leases_.expired(by, now)) {
        leases_.mark_closing(each);
        if (owner_.is_being_revoked(each)) {
            continue; // a second revocation could hit a later lease with the same id
        }
        expiries_.line(
            logged_at,
            log_level::info,
            "lease expired id={:x}{}",
            each.value,
            host_.tenant().log_field
        );
        kv::lease_request revoked;
        revoked.id = each.value;
        owner_.propose_order(method::lease_revoke, kv::encode(revoked));
    }
    propose_checkpoints(now);
    if (!keys_.is_active()) {
        return; // no order may precede `begin`
    }
    if (const auto revision = compaction_.take_due(keys_.compacted())) {
        kv::compaction_request wanted;
        wanted.revision = *revision;
        owner_.propose_order(method::compact, kv::encode(wanted));
    }
}

/// Checkpoints serve only another voter. They are withdrawn while a full disk still has its
/// reserve, so that renewals need no room. A lease that is being revoked may return under the same
/// id.
void lease_calls::propose_checkpoints(time_point now) {
    const bool may_add =
        host_.members().voter_count() > 1 && host_.room().accepts(replica::work::growth);
    const auto may_have_one = [&](kv::lease_id each) {
        return may_add && !owner_.is_being_revoked(each);
    };
    const lease_checkpoint_request due = leases_.take_checkpoints(may_have_one, now);
    if (!due.checkpoints.empty()) {
        owner_.propose_order(method::lease_checkpoint, kv::encode(due));
    }
}

void lease_calls::on_checkpoints(bytes_view request, epoch in) {
    if (const auto logged = kv::decode<lease_checkpoint_request>(request)) {
        leases_.on_checkpoints(*logged, in);
    }
}

std::optional<time_point> lease_calls::next_proposal(const replica::expiry_delay& by) const {
    const std::optional<time_point> expiry = leases_.next_deadline(by);
    const std::optional<time_point> compaction =
        keys_.is_active() ? compaction_.next_deadline() : std::nullopt;
    return expiry && compaction ? std::min(expiry, compaction) : expiry ? expiry : compaction;
}

/// The server that was asked chooses the id, so that an order that is proposed again is the same.
bytes lease_calls::with_lease_id(bytes_view request) {
    kv::lease_grant_request asked = kv::decode<kv::lease_grant_request>(request).value();
    constexpr std::int64_t ttl_min = 2; // seconds, as with the default settings of etcd
    asked.ttl = std::max(asked.ttl, ttl_min);
    asked.id = asked.id != 0 ? asked.id : draw_lease_id();
    return kv::encode(asked);
}

/// Each tenant draws another sequence. A load gives a tenant a new id, so a holder of a lease that
/// the load removed cannot renew a later lease of another client.
std::int64_t lease_calls::draw_lease_id() {
    const std::uint64_t of_boot = member_number(server_.boot, server_id{});
    const std::uint64_t start = member_number(of_boot + host_.tenant().id.value, server_id{});
    std::int64_t id = 0;
    while (id == 0) {
        const std::uint64_t drawn = member_number(start + ++drawn_lease_count_, server_.self);
        id = static_cast<std::int64_t>(drawn & std::numeric_limits<std::int64_t>::max());
    }
    return id;
}

void lease_calls::follow(const kv::outcome& result, time_point now) {
    if (result.granted) {
        leases_.open(*result.granted, now);
    }
    if (result.revoked) {
        send_answers(leases_.close(*result.revoked));
    }
    if (result.spared) {
        leases_.spare(*result.spared, now);
    }
}

void lease_calls::restart(epoch begun, time_point now) {
    epoch previous;
    for (const zab::position& last : host_.history().reached().epochs) {
        previous = last.at.in_epoch() < begun ? std::max(previous, last.at.in_epoch()) : previous;
    }
    leases_.restart(begun, previous, now);
    questions_.send_again();
    late_answers_.clear();
    compaction_.forget_proposal();
}

bool lease_calls::try_request_barrier() {
    const bool has_questions = leases_.wants_barrier(host_.time_of_input().monotonic);
    if (has_questions) {
        leases_.assign_barrier(calls_.request_barrier(barrier_use::lease_questions));
    }
    return has_questions;
}

} // namespace conclave::etcd
