/// Budgets of prefixes: they are read from the quota nodes, and they delay requests (decision 15).
#include "server/core/zookeeper/service/budget_delays.hpp"
#include "server/core/zookeeper/service/request_flow.hpp"
#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"
#include "server/core/zookeeper/service/statistics.hpp"
#include "server/core/zookeeper/service/watch_events.hpp"
#include "server/core/zookeeper/tree/reach.hpp"

#include <utility>

namespace conclave::zookeeper {

namespace {

/// A multi that lacks more than this time of its rate at its `latest_service` needs a loan.
constexpr std::chrono::seconds unpaid_time_max{1};

std::size_t memory_size_of(bytes_view frame) {
    return sizeof(bytes) + frame.size();
}

/// No rate delays these requests.
bool keeps_session(opcode type) {
    using enum opcode;
    return std::ranges::contains(
        std::array{ping, auth, sasl, close_session, set_watches, set_watches2}, type
    );
}

/// The bytes of an answer are paid when it is made, so it must not wait behind other requests.
bool must_be_first(const replica::prefix_budgets::claim& of, const connection& from) {
    return !from.waiting.empty() &&
           of.answer_share() * static_cast<double>(from.waiting.size()) >= 1;
}

} // namespace

// ---- the budgets ----

void budget_delays::load_budgets() {
    for (const auto& [prefix, armed] : nodes().quotas().all()) {
        follow_quota(prefix);
    }
}

/// The limits of that prefix may have changed.
void budget_delays::follow_quota(bytes_view prefix) {
    replica::budget_limits limits;
    const auto& quotas = nodes().quotas().all();
    if (const auto found = quotas.find(prefix); found != quotas.end()) {
        const tree::quota_limits& set = found->second.limits;
        const bool is_enforced = settings_.preparation.enforce_quota;
        limits = {set.read_rate, set.write_rate, set.byte_rate, set.watch_count, is_enforced};
    }
    if (const std::optional<bytes> key_prefix = tree::key_prefix_of_quota(prefix)) {
        return key_budgets_ ? key_budgets_(*key_prefix, limits) : void();
    }
    if (budgets_.set(prefix, limits)) {
        const session::watch_table::counter count = [this](bytes_view path, int change) {
            budgets_.count_watch(path, change);
        };
        events_.watches().count_with(budgets_.counts_watches() ? count : nullptr);
    }
    for (delayed_requests& each : delayed_) {
        each.due = now_.monotonic;
        clients_.find(each.of)->account.unpaid_size += each.unpaid ? each.unpaid->debt() : 0;
        each.unpaid.reset();
    }
}

/// False if the node is missing: an earlier operation may create it.
bool budget_delays::is_denied(const connection& by, opcode type, bytes_view path) const {
    const bool is_check = type == opcode::check || type == opcode::check_node;
    const bool needs_admin = type == opcode::set_metadata || type == opcode::multi_set_acl;
    const bool is_of_node = is_check || needs_admin || type == opcode::set_data;
    const std::int32_t needed = is_check                   ? permission::read
                                : needs_admin              ? permission::admin
                                : type == opcode::set_data ? permission::write
                                : type == opcode::remove   ? permission::remove
                                                           : permission::create;
    const auto node = path::is_valid(path) ? nodes().find(is_of_node ? path : path::parent_of(path))
                                           : std::nullopt;
    return node && !tree::is_allowed(node->acl, needed, by.who, settings_.preparation.access);
}

/// A multi ends at its first operation that fails, so one without the right pays for no more.
replica::prefix_budgets::claim
budget_delays::claim_of(connection& by, opcode type, bytes_view body) {
    replica::prefix_budgets::claim made{budgets_, by.session};
    // A client that cannot reach a subtree must not use up its budget.
    const auto add = [&](bytes_view path, bool is_writing, std::size_t size) {
        if (tree::reach_of(nodes(), path, by.who, settings_.preparation.access) >=
            access::reach::reading) {
            made.add(path, is_writing, size);
        }
    };
    if (type == opcode::multi && is_single_check(body)) {
        return made; // The heartbeat of a lock's owner is as free as a ping.
    }
    if (type == opcode::multi || type == opcode::multi_read) {
        bool has_failed = false;
        for_each_operation(body, [&](opcode of_operation, bytes_view record) {
            if (has_failed) {
                return;
            }
            std::optional<bytes_view> path;
            jute::reader{record}(path);
            const bool is_first = made.prefix().empty();
            add(path.value_or(""), type == opcode::multi, record.size());
            has_failed = type == opcode::multi && is_first && !made.prefix().empty() &&
                         is_denied(by, of_operation, *path);
        });
    } else if (!keeps_session(type)) {
        add(path_of_request(type, body), is_write(type), body.size());
    }
    made.add_debt(by.account.unpaid_size);
    return made;
}

// ---- delayed requests ----

/// A client gives its connection up after two thirds of its timeout without a reply. kazoo waits
/// less than a third if a ping is unanswered, as it is when the server reads no more.
time_point budget_delays::latest_service(const delayed_requests& of) const {
    constexpr int parts_if_unread = 6;
    const bool is_read = of.size < settings_.limits.waiting_content_max;
    return of.served_at + std::chrono::milliseconds{clients_.find(of.of)->timeout_ms} /
                              (is_read ? 3 : parts_if_unread);
}

/// Most clients ping in each third of their timeout while they wait, so they can wait without end.
/// The C client does not, and needs a reply before two thirds have passed.
time_point budget_delays::latest_refusal(const delayed_requests& of) const {
    if (!has_room(of.of)) { // its pings are not read
        return latest_service(of);
    }
    return std::max(of.served_at, of.pinged_at) +
           std::chrono::milliseconds{clients_.find(of.of)->timeout_ms} / 2;
}

/// @return false if the request may pass, and is paid for
bool budget_delays::try_delay(
    connection& from, const request_header& header, bytes_view frame, time_point arrived
) {
    if (from.is_delayed && header.type == opcode::ping &&
        from.phase == connection_phase::established) {
        // Clients match the replies to pings apart from all others, and some wait only briefly.
        const std::size_t size_before = from.outbox.size();
        append_reply(from.outbox, {ping_xid, newest_zxid(), errc::ok});
        statistics_.note_reply(from, header, arrived, from.outbox.size() - size_before);
        delayed_places_.at(from.id)->pinged_at = now_.monotonic;
        return true;
    }
    if (!from.is_delayed) {
        auto claim = claim_of(from, header.type, frame.substr(header_size));
        if (!must_be_first(claim, from) && claim.duration() <= unpaid_time_max &&
            claim.pay(now_.monotonic)) {
            return false;
        }
        from.is_delayed = true;
        delayed_places_[from.id] =
            delayed_.insert(delayed_.end(), {from.id, now_.monotonic, now_.monotonic});
        delayed_.back().unpaid.emplace(std::move(claim));
    }
    delayed_requests& waiting = *delayed_places_.at(from.id);
    waiting.frames.emplace_back(frame);
    waiting.size += memory_size_of(frame);
    waiting.due = std::min(waiting.due, latest_service(waiting));
    return true;
}

bool budget_delays::may_release(const delayed_requests& which) const {
    if (which.due > now_.monotonic) {
        return false;
    }
    const connection& from = *clients_.find(which.of);
    return from.phase != connection_phase::closing &&
           (!which.awaits_replies || from.waiting.empty()) &&
           requests_.can_take(from, which.frames.front());
}

/// Pays one instalment for the first request. At the `latest_service`, a request passes unpaid, and
/// a large multi passes on credit. A session gets no further credit while it owes more time than
/// its timeout, or its multis would escape the rate. @return true if it has waited enough
bool budget_delays::try_pay(
    connection& from, delayed_requests& which, const request_header& header, bytes_view body
) {
    constexpr std::size_t scanned_bytes_per_step = 256;
    const bool is_multi = header.type == opcode::multi || header.type == opcode::multi_read;
    requests_.spend(
        from,
        1 + (is_multi && !which.unpaid ? body.size() / scanned_bytes_per_step : 0),
        header.type,
        body
    );
    auto& claim =
        which.unpaid ? *which.unpaid : which.unpaid.emplace(claim_of(from, header.type, body));
    const time_point now = now_.monotonic;
    const std::chrono::milliseconds credit{from.timeout_ms};
    const bool needs_loan = is_multi && claim.duration() > unpaid_time_max;
    const bool lacks_credit = needs_loan && claim.repaid_at() > now + credit;
    const time_point latest = std::max(
        now,
        lacks_credit ? std::min<time_point>(claim.repaid_at() - credit, latest_refusal(which))
                     : latest_service(which)
    );
    which.is_first_refused = lacks_credit && latest == now;
    // A refusal must not show an earlier state than the replies before it.
    which.awaits_replies =
        must_be_first(claim, from) || (which.is_first_refused && !from.waiting.empty());
    if (!which.awaits_replies && (claim.pay(now, 1) || latest == now)) {
        if (needs_loan && !lacks_credit) {
            claim.borrow(now);
        }
        return true;
    }
    which.due = std::min(claim.due(), latest);
    if ((which.due > now || which.awaits_replies) && !std::exchange(which.is_first_counted, true)) {
        claim.note_delay();
    }
    return false;
}

/// @return true if the first request has passed, or is refused
bool budget_delays::try_release(delayed_requests& which) {
    connection& from = *clients_.find(which.of);
    request_header header;
    jute::reader in{which.frames.front()};
    in(header);
    if (!try_pay(from, which, header, in.rest())) {
        return false;
    }
    const bytes frame = std::move(which.frames.front());
    which.frames.pop_front();
    which.size -= memory_size_of(frame);
    which.served_at = which.due = now_.monotonic;
    which.is_first_counted = false;
    const bytes prefix{which.is_first_refused ? which.unpaid->prefix() : ""};
    from.account.unpaid_size += which.is_first_refused ? which.unpaid->debt() : 0;
    which.unpaid.reset();
    if (from.phase == connection_phase::established) {
        keeper_.note_activity(from); // kazoo sends no ping as long as replies arrive
    }
    if (!which.is_first_refused) {
        requests_.take_request(from, header, frame, now_.monotonic);
        return true;
    }
    complain(
        "multi refused peer={}:{} prefix={} reason=\"its session has not paid for its earlier "
        "multis yet, and the client cannot wait any longer\". Try again later, or raise the rates",
        from.peer.ip,
        from.peer.port,
        prefix
    );
    requests_.answer(
        from,
        header,
        {now_.monotonic, {}, false},
        {header.id, newest_zxid(), errc::operation_timeout}
    );
    return true;
}

/// Connections take turns instalment by instalment, so that they share a budget evenly.
void budget_delays::release_delayed() {
    if (delayed_.empty()) {
        return;
    }
    std::deque<std::list<delayed_requests>::iterator> ready;
    for (auto each = delayed_.begin(); each != delayed_.end(); ++each) {
        if (each->due <= now_.monotonic) {
            ready.push_back(each);
        }
    }
    for (; !ready.empty(); ready.pop_front()) {
        const auto next = ready.front();
        if (!may_release(*next)) {
            continue;
        }
        const std::size_t count_before = budgets_.instalment_count() - next->frames.size();
        if (try_release(*next) && next->frames.empty()) {
            clients_.find(next->of)->is_delayed = false;
            forget_delayed(next->of);
        } else if (budgets_.instalment_count() - next->frames.size() != count_before) {
            delayed_.splice(delayed_.end(), delayed_, next);
            ready.push_back(next);
        }
    }
}

/// Clients wait only briefly for the reply to closeSession, and their ephemerals should not remain.
void budget_delays::close_if_asked(const connection& gone) {
    if (!gone.is_delayed || gone.phase != connection_phase::established ||
        clients_.of_session(gone.session) != &gone || !host_.place().is_serving()) {
        return;
    }
    request_header last;
    jute::reader{delayed_places_.at(gone.id)->frames.back()}(last);
    if (last.type == opcode::close_session && host_.room().accepts(replica::work::cleanup) &&
        !gone.is_local) {
        requests_.submit(*clients_.find(gone.id), last.type, {}, {now_.monotonic, {}, false});
    }
}

void budget_delays::forget_delayed(connection_id of) {
    if (const auto place = delayed_places_.extract(of)) {
        delayed_.erase(place.mapped());
    }
}

bool budget_delays::has_due() const {
    return std::ranges::any_of(delayed_, [this](const auto& each) { return may_release(each); });
}

time_point budget_delays::next_release(time_point latest) const {
    for (const delayed_requests& each : delayed_) {
        latest = each.due > now_.monotonic ? std::min(latest, each.due) : latest;
    }
    return latest;
}

} // namespace conclave::zookeeper
