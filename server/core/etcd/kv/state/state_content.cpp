#include "server/core/etcd/kv/state/state_content.hpp"

#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/state/access_changes.hpp"
#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/core/etcd/kv/state/revision_jump.hpp"
#include "server/core/etcd/kv/state/rights.hpp"
#include "server/core/etcd/kv/state/steps.hpp"
#include "server/core/rows/checked_row.hpp"
#include "server/core/rows/missing_row.hpp"

#include <utility>

namespace conclave::kv {

namespace {

using rows::table;

constexpr bytes_view state_name = "state";
constexpr bytes_view progress_name = "progress";

/// The newest rules by which orders are carried out.
constexpr std::uint8_t known_rules = rules_of_access;

template <class Record>
std::optional<Record> read_row(const rows::write_buffer& rows, bytes_view name) {
    const std::optional<bytes_view> row = rows.get(table::kv_meta, name);
    return row ? std::optional{rows::decode_checked<Record>(table::kv_meta, name, *row)}
               : std::nullopt;
}

outcome ended_with(error reason) {
    outcome result;
    result.failed = reason;
    return result;
}

outcome denial_of(const order& what, error reason) {
    outcome result = ended_with(reason);
    if (what.what == method::lease_revoke) {
        result.spared =
            lease_id{kv::decode<lease_request>(what.request).value_or(lease_request{}).id};
    }
    return result;
}

/// A Put finds its row, and then writes it.
std::size_t steps_of_short_order(const order& what) {
    const bool may_be_long = what.what == method::put && what.request.size() >= long_key_size;
    return 1 + (may_be_long ? 2 * steps_of_shared_row(summarize(what.what, what.request).key) : 0);
}

} // namespace

state::content::content(rows::write_buffer& rows, std::size_t answer_size_max)
    : content(rows, answer_size_max, read_row<saved_state>(rows, state_name)) {}

state::content::content(
    rows::write_buffer& rows, std::size_t answer_size_max, const std::optional<saved_state>& saved
)
    : rows_(rows)
    , answer_size_max_(answer_size_max)
    , is_active_(saved.has_value())
    , versions_(rows)
    , leases_(rows)
    , members_(rows)
    , access_(rows)
    , alarms_(rows)
    , usage_(rows)
    , changes_(rows, saved ? saved->finished : totals{}, usage_)
    , compaction_(rows, saved ? saved->swept : compaction::position{}, usage_)
    , unfinished_(rows) {
    const auto progress = read_row<saved_progress>(rows, progress_name);
    if (progress && !unfinished_.empty()) {
        has_saved_progress_ = true;
        changes_.resume(progress->changed);
        const order_queue::unfinished_order& first = unfinished_.front();
        running_.emplace(first.what, 0, rows_, changes_, progress->reached);
    }
    if (saved) {
        usage_.load(stamp_of_history());
    } else {
        rows::require_new(rows, rows::table_owner::etcd, table::kv_meta, state_name);
    }
}

bytes state::content::stamp_of_history() const {
    bytes stamp;
    jute::writer{
        stamp}(finished().revision, changes_.reached().change_count, compaction_.reached());
    return stamp;
}

void state::content::save() {
    if (!is_active_) {
        return;
    }
    const saved_state now{finished(), compaction_.reached()};
    rows_.put(table::kv_meta, state_name, rows::encode_checked(now));
    compaction_.on_save();
    usage_.save(stamp_of_history());
    unfinished_.save();
    if (const auto reached = running_ ? running_->reached() : std::nullopt) {
        const saved_progress progress{changes_.reached(), *reached};
        rows_.put(table::kv_meta, progress_name, rows::encode_checked(progress));
        has_saved_progress_ = true;
    }
}

// ---- orders ----

std::optional<outcome>
state::content::apply(zxid at, const order& what, bool wants_answer, std::size_t& steps) {
    if (is_active_ && what.rules >= rules_of_access) {
        access_.begin(); // now, because a checkpoint may contain the order before its turn
    }
    if (!unfinished_.empty() || steps == 0 || pause_for_put(what, wants_answer)) {
        unfinished_.push(at, what, wants_answer);
        return std::nullopt;
    }
    if (std::optional<outcome> result = carry_out(what, wants_answer)) {
        spend(steps, steps_of_short_order(what));
        return result;
    }
    running_.emplace(what, wants_answer ? answer_size_max_ : 0, rows_, changes_);
    if (running_->work(steps)) {
        return finish_running();
    }
    unfinished_.push(at, what, wants_answer);
    running_->on_request_moved(unfinished_.front().request);
    return std::nullopt;
}

std::optional<state::finished_order> state::content::work(std::size_t& steps) {
    if (unfinished_.empty() || steps == 0) {
        return std::nullopt;
    }
    const order_queue::unfinished_order& first = unfinished_.front();
    if (!running_) {
        if (pause_for_put(first.what, first.wants_answer)) {
            fetch_for_queued();
            return std::nullopt;
        }
        if (std::optional<outcome> result = carry_out(first.what, first.wants_answer)) {
            spend(steps, steps_of_short_order(first.what));
            return pop(*std::move(result));
        }
        running_.emplace(first.what, first.wants_answer ? answer_size_max_ : 0, rows_, changes_);
    }
    if (!running_->work(steps)) {
        if (versions_.is_paused()) {
            fetch_for_queued();
        }
        return std::nullopt;
    }
    if (std::exchange(has_saved_progress_, false)) {
        rows_.erase(table::kv_meta, progress_name);
    }
    return pop(finish_running());
}

bool state::content::pause_for_put(const order& what, bool wants_answer) {
    if (what.what != method::put || !versions_.may_pause() ||
        !may_be_permitted(access_, what.what, what.user, what.request)) {
        return false;
    }
    const auto asked = decode<put_request>(what.request);
    return asked && versions_.pause_for(asked->key, needs_of(*asked, wants_answer));
}

/// Otherwise the orders would wait for the disk one after the other.
void state::content::fetch_for_queued() const {
    key_fetch ahead = versions_.look_ahead();
    std::size_t size_left = std::size_t{256} << 10U; // decoding takes time
    for (const order_queue::unfinished_order& each : unfinished_) {
        if (ahead.is_full() || each.request.size() > size_left) {
            return;
        }
        size_left -= each.request.size();
        if (!may_be_permitted(access_, each.what.what, each.what.user, each.request)) {
            ahead.add({}); // counts towards the limit of keys
            continue;
        }
        if (const auto put =
                each.what.what == method::put ? decode<put_request>(each.request) : std::nullopt) {
            ahead.add(put->key, needs_of(*put, each.wants_answer));
        } else {
            ahead.add(summarize(each.what.what, each.request).key);
        }
    }
}

state::finished_order state::content::pop(outcome result) {
    finished_order finished{unfinished_.front().at, std::move(result)};
    unfinished_.pop();
    return finished;
}

outcome state::content::finish_running() {
    outcome result = running_->take_outcome();
    running_.reset();
    changes_.finish();
    return result;
}

std::optional<outcome> state::content::carry_out(const order& what, bool wants_answer) {
    if (what.what == method::lease_checkpoint) {
        return outcome{}; // only the service reads it
    }
    if (what.rules > known_rules || (what.rules < rules_of_access && what.what > method::publish)) {
        return ended_with(error::corrupt);
    }
    if (!is_active_ && what.what != method::begin) {
        return ended_with(error::not_capable);
    }
    const error denied = kv::check_rights(access_, leases_, what.what, what.user, what.request);
    if (denied != error::none) {
        return denial_of(what, denied);
    }
    if (const error stopped = alarms_.objection_to(what); stopped != error::none) {
        return denial_of(what, stopped);
    }
    switch (what.what) {
    case method::begin:
        if (const epoch first = restore_epoch_in(what.request);
            !std::exchange(is_active_, true) && first != epoch{}) {
            skip_revisions(revisions_to_skip(finished().revision, first));
        }
        return outcome{};
    case method::put:
        return put(what.request, wants_answer);
    case method::compact:
        return compact(what.request);
    case method::lease_grant:
        return grant(what.request, wants_answer);
    case method::set_alarm:
        return set_alarm(what.request);
    case method::publish:
        return publish(what.request);
    case method::delete_range:
    case method::txn:
    case method::lease_revoke:
        return std::nullopt;
    default:
        return changes_access(what.what) ? change_users(what) : ended_with(error::corrupt);
    }
}

outcome state::content::change_users(const order& what) {
    const rows::digest before = access_.digest();
    const error refused = change_access(access_, what.what, what.request);
    changes_.replace_share(before, access_.digest());
    changes_.finish();
    return ended_with(refused);
}

void state::content::adopt_access_revision(std::uint64_t revision) {
    const rows::digest before = access_.digest();
    access_.raise_revision(revision);
    changes_.replace_share(before, access_.digest());
    changes_.finish();
}

outcome state::content::put(bytes_view request, bool wants_answer) {
    const auto what = decode<put_request>(request);
    if (!what) {
        return ended_with(error::malformed_request);
    }
    // In a Txn, etcd checks the key first.
    error refused = changes_.check_lease(*what);
    if (refused == error::none) {
        refused = changes_.check_key(*what);
    }
    if (refused != error::none) {
        return ended_with(refused);
    }
    outcome result;
    changes_.put(*what, wants_answer ? &result.answer : nullptr);
    changes_.finish();
    return result;
}

outcome state::content::compact(bytes_view request) {
    const auto what = decode<compaction_request>(request);
    const error refused = what ? changes_.compact(what->revision) : error::malformed_request;
    changes_.finish();
    return ended_with(refused);
}

outcome state::content::grant(bytes_view request, bool wants_answer) {
    const auto what = decode<lease_grant_request>(request);
    if (!what) {
        return ended_with(error::malformed_request);
    }
    const granted_lease lease{lease_id{what->id}, what->ttl};
    if (const error refused = changes_.grant(lease); refused != error::none) {
        return ended_with(refused);
    }
    changes_.finish();
    outcome result;
    result.granted = lease;
    if (wants_answer) {
        result.answer = encode(lease_grant_response{{}, what->id, what->ttl, {}});
    }
    return result;
}

outcome state::content::set_alarm(bytes_view request) {
    const rows::digest before = alarms_.digest();
    outcome result = alarms_.change(request);
    changes_.replace_share(before, alarms_.digest());
    changes_.finish();
    return result;
}

outcome state::content::publish(bytes_view request) {
    const auto what = decode<member>(request);
    if (!what || request.empty()) {
        return ended_with(error::malformed_request);
    }
    changes_.replace_member(members_.find_encoded(what->id), request);
    members_.put(what->id, request);
    changes_.finish();
    return {};
}

} // namespace conclave::kv
