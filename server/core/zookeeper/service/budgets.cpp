/// Budgets of prefixes: they are read from the quota nodes, and they delay requests (decision 15).
#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/service/service.hpp"

#include <utility>

namespace conclave::zookeeper {

namespace {

std::size_t memory_size_of(bytes_view frame) {
    return sizeof(bytes) + frame.size();
}

/// The bytes of an answer are paid when it is made, so it must not wait behind other requests.
bool must_be_first(const replica::prefix_budgets::claim& of, const connection& from) {
    return !from.waiting.empty() &&
           of.answer_share() * static_cast<double>(from.waiting.size()) >= 1;
}

} // namespace

// ---- the budgets ----

void service::load_budgets() {
    for (const auto& [prefix, armed] : nodes().quotas().all()) {
        follow_quota(prefix);
    }
}

/// The limits of that prefix may have changed.
void service::follow_quota(bytes_view prefix) {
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
        watches_.count_with(budgets_.limits_watches() ? count : nullptr);
    }
    for (delayed_requests& each : delayed_) {
        each.due = now_.monotonic;
    }
}

replica::prefix_budgets::claim service::claim_of(opcode type, bytes_view body) {
    replica::prefix_budgets::claim made{budgets_};
    if (type == opcode::multi || type == opcode::multi_read) {
        for_each_operation(body, [&](opcode /*of_operation*/, bytes_view record) {
            std::optional<bytes_view> path;
            jute::reader{record}(path);
            made.add(path.value_or(bytes_view{}), type == opcode::multi, record.size());
        });
    } else {
        made.add(path_of_request(type, body), is_write(type), body.size());
    }
    return made;
}

// ---- delayed requests ----

/// A client gives its connection up after two thirds of its timeout without a reply. kazoo waits
/// less than a third if a ping is unanswered, as it is when the server reads no more.
time_point service::latest_service(const delayed_requests& of) const {
    constexpr int parts_if_unread = 6;
    const bool is_read = of.size < settings_.limits.waiting_content_max;
    return of.served_at + std::chrono::milliseconds{clients_.find(of.of)->timeout_ms} /
                              (is_read ? 3 : parts_if_unread);
}

/// @return false if the request may pass, and is paid for
bool service::try_delay(connection& from, const request_header& header, bytes_view frame) {
    if (from.is_delayed && header.type == opcode::ping &&
        from.phase == connection_phase::established) {
        // Clients match the replies to pings apart from all others, and some wait only briefly.
        const std::size_t size_before = from.outbox.size();
        append_reply(from.outbox, {ping_xid, last_applied(), errc::ok});
        note_reply(from, header, frame_arrived_, from.outbox.size() - size_before);
        return true;
    }
    if (!from.is_delayed) {
        auto claim = claim_of(header.type, frame.substr(header_size));
        if (claim.due() <= now_.monotonic && !must_be_first(claim, from)) {
            claim.pay(now_.monotonic);
            return false;
        }
        from.is_delayed = true;
        delayed_places_[from.id] =
            delayed_.insert(delayed_.end(), {from.id, now_.monotonic, now_.monotonic});
    }
    delayed_requests& waiting = *delayed_places_.at(from.id);
    waiting.frames.emplace_back(frame);
    waiting.size += memory_size_of(frame);
    waiting.due = std::min(waiting.due, latest_service(waiting));
    return true;
}

bool service::may_release(const delayed_requests& which) const {
    if (which.due > now_.monotonic) {
        return false;
    }
    const connection& from = *clients_.find(which.of);
    return from.phase != connection_phase::closing &&
           (!which.awaits_replies || from.waiting.empty()) && can_take(from, which.frames.front());
}

/// Lets the first request pass if its budgets allow it, or if it has waited as long as it may.
bool service::try_release(delayed_requests& which) {
    constexpr std::size_t scanned_bytes_per_step = 256;
    connection& from = *clients_.find(which.of);
    request_header header;
    jute::reader in{which.frames.front()};
    in(header);
    const std::size_t scanned_size = header.type == opcode::multi ? in.rest().size() : 0;
    spend(from, 1 + scanned_size / scanned_bytes_per_step, header.type, in.rest());
    auto claim = claim_of(header.type, in.rest());
    which.due = std::min(claim.due(), latest_service(which));
    which.awaits_replies = must_be_first(claim, from);
    if (which.due > now_.monotonic || which.awaits_replies) {
        if (!std::exchange(which.is_first_counted, true)) {
            claim.note_delay();
        }
        return false;
    }
    which.is_first_counted = false;
    if (claim.due() <= now_.monotonic) {
        claim.pay(now_.monotonic);
    }
    const bytes frame = std::move(which.frames.front());
    which.frames.pop_front();
    which.size -= memory_size_of(frame);
    which.served_at = now_.monotonic;
    frame_arrived_ = now_.monotonic;
    if (from.phase == connection_phase::established) {
        note_activity(from); // kazoo sends no ping as long as replies arrive
    }
    take_request(from, header, frame);
    return true;
}

/// Connections take turns request by request, so that they share a budget evenly.
void service::release_delayed() {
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
        if (!may_release(*next) || !try_release(*next)) {
            continue;
        }
        if (next->frames.empty()) {
            clients_.find(next->of)->is_delayed = false;
            forget_delayed(next->of);
        } else {
            delayed_.splice(delayed_.end(), delayed_, next);
            ready.push_back(next);
        }
    }
}

/// Clients wait only briefly for the reply to closeSession, and their ephemerals should not remain.
void service::close_if_asked(const connection& gone) {
    if (!gone.is_delayed || gone.phase != connection_phase::established ||
        clients_.of_session(gone.session) != &gone || !host_.place().is_serving()) {
        return;
    }
    request_header last;
    jute::reader{delayed_places_.at(gone.id)->frames.back()}(last);
    if (last.type == opcode::close_session && host_.has_room_for(0) && !gone.is_local) {
        submit(*clients_.find(gone.id), last.type, {}, {now_.monotonic, {}, false});
    }
}

void service::forget_delayed(connection_id of) {
    if (const auto place = delayed_places_.extract(of)) {
        delayed_.erase(place.mapped());
    }
}

} // namespace conclave::zookeeper
