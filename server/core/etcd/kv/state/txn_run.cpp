#include "server/core/etcd/kv/state/txn_run.hpp"

#include "server/core/etcd/kv/messages/open_field.hpp"
#include "server/core/etcd/kv/state/steps.hpp"

#include <utility>

namespace conclave::kv {

namespace {

constexpr std::uint32_t succeeded_field = 2;
constexpr std::uint32_t responses_field = 3;

/// The field of `response_op` for the response to an operation.
std::uint32_t response_field(const request_op& operation) {
    return static_cast<std::uint32_t>(operation.request.index());
}

constexpr std::uint32_t txn_response_field = 4;

response_header header_with(std::int64_t revision) {
    response_header header;
    header.revision = revision;
    return header;
}

/// True if `changes::check_key` reads the row of the key.
bool has_checked_row(const put_request& put) {
    return put.ignore_value || put.ignore_lease || put.key.size() >= long_key_size;
}

void fetch_key_of(const request_op& operation, bool wants_answer, key_fetch& ahead) {
    if (const auto* put = std::get_if<put_request>(&operation.request)) {
        ahead.add(put->key, needs_of(*put, wants_answer));
    } else if (const auto* deletion = std::get_if<delete_range_request>(&operation.request)) {
        ahead.add(deletion->key, needs_of(*deletion, wants_answer));
    } else if (const auto* range = std::get_if<range_request>(&operation.request);
               range != nullptr && wants_answer) {
        ahead.add(range->key, {key_needs::newest, range->keys_only || range->count_only ? 0 : 1});
    }
}

} // namespace

txn_run::txn_run(const txn_request& txn, changes& to, position from)
    : changes_(&to)
    , plan_(txn, std::move(from.decisions))
    , phase_(phase::decide)
    , next_step_(from.next_step)
    , next_key_(std::move(from.next_key))
    , has_passed_checks_(true) {}

std::optional<txn_run::position> txn_run::reached() const {
    if (phase_ != phase::run) {
        return std::nullopt;
    }
    return position{
        plan_.decisions(),
        static_cast<std::uint32_t>(next_step_),
        deletion_ ? deletion_->next_key() : next_key_};
}

seen_state txn_run::seen_now() const {
    return changes_ == nullptr
               ? seen_
               : seen_state{
                     changes_->revision(), changes_->key_count(), changes_->finished().compacted};
}

bool txn_run::work(const versions& from, bytes* answer, std::size_t& budget) {
    while (phase_ != phase::finished) {
        if (!work_on_phase(from, answer, budget)) {
            return false;
        }
        if (refused_ != error::none) {
            phase_ = phase::finished;
        }
    }
    return true;
}

/// @return true if the next phase begins
bool txn_run::work_on_phase(const versions& from, bytes* answer, std::size_t& budget) {
    switch (phase_) {
    case phase::decide:
        if (!plan_.work(from, seen_now().revision, budget)) {
            return false;
        }
        phase_ = has_passed_checks_ ? phase::run : phase::check_changes;
        return true;
    case phase::check_changes:
        if (!check_all(
                from, [this](const request_op& each) { return check_change(each); }, budget
            )) {
            return false;
        }
        phase_ = phase::check_ranges;
        return true;
    case phase::check_ranges:
        if (!check_all(
                from, [this](const request_op& each) { return check_range(each); }, budget
            )) {
            return false;
        }
        phase_ = phase::run;
        return true;
    case phase::run:
        for (; next_step_ < plan_.steps().size(); ++next_step_) {
            if (next_step_ >= fetched_to_ && from.keys().may_be_on_disk()) {
                fetch_next_keys(from, answer != nullptr);
            }
            if (!run(plan_.steps()[next_step_], from, answer, budget)) {
                if (from.is_paused()) {
                    fetch_next_keys(from, answer != nullptr); // more of their pages are known now
                }
                return false;
            }
        }
        phase_ = phase::finished;
        return true;
    case phase::finished:
        break;
    }
    return true;
}

// ---- checks ----

template <class Check>
bool txn_run::check_all(const versions& from, Check check, std::size_t& budget) {
    for (; next_step_ < plan_.steps().size(); ++next_step_) {
        const txn_plan::step& step = plan_.steps()[next_step_];
        if (step.kind != txn_plan::step_kind::operation) {
            continue;
        }
        if (budget == 0) {
            return false;
        }
        const auto* const put = std::get_if<put_request>(&step.operation->request);
        if (phase_ == phase::check_changes && put != nullptr && has_checked_row(*put) &&
            from.pause_for(put->key)) {
            fetch_next_keys(from, false);
            return false;
        }
        spend(budget, 1 + (put != nullptr ? steps_of_shared_row(put->key) : 0));
        refused_ = check(*step.operation);
        if (refused_ != error::none) {
            return true;
        }
    }
    next_step_ = fetched_to_ = 0;
    return true;
}

error txn_run::check_change(const request_op& operation) const {
    if (std::holds_alternative<std::monostate>(operation.request)) {
        return error::key_not_found;
    }
    if (std::holds_alternative<range_request>(operation.request)) {
        return error::none;
    }
    if (changes_ == nullptr) {
        return error::malformed_request; // a write among reads: `examine` has not seen it
    }
    if (const auto* put = std::get_if<put_request>(&operation.request)) {
        const error refused = changes_->check_key(*put);
        return refused == error::none ? changes_->check_lease(*put) : refused;
    }
    return error::none;
}

error txn_run::check_range(const request_op& operation) const {
    const auto* range = std::get_if<range_request>(&operation.request);
    if (range == nullptr || range->revision == 0) {
        return error::none;
    }
    const seen_state seen = seen_now();
    return check_revision(range->revision, seen.revision, seen.compacted);
}

// ---- operations ----

/// The disk then reads many keys at once.
void txn_run::fetch_next_keys(const versions& from, bool wants_answer) {
    key_fetch ahead = from.look_ahead();
    const std::size_t end = std::min(plan_.steps().size(), next_step_ + batch_size);
    for (fetched_to_ = next_step_; fetched_to_ < end && !ahead.is_full(); ++fetched_to_) {
        if (const request_op* const operation = plan_.steps()[fetched_to_].operation) {
            fetch_key_of(*operation, wants_answer, ahead);
        }
    }
}

bool txn_run::run(
    const txn_plan::step& step, const versions& from, bytes* answer, std::size_t& budget
) {
    if (budget == 0) {
        return false;
    }
    switch (step.kind) {
    case txn_plan::step_kind::begin:
        if (answer != nullptr) {
            begin_txn(step.succeeded, *answer);
        }
        break;
    case txn_plan::step_kind::operation:
        return run_operation(*step.operation, from, answer, budget);
    case txn_plan::step_kind::end:
        if (answer != nullptr) {
            end_txn(*answer);
        }
        break;
    }
    --budget;
    return true;
}

/// The response to the outermost Txn is the answer itself, whose header is not written here. A Txn
/// inside it has an empty header.
void txn_run::begin_txn(bool succeeded, bytes& answer) {
    if (next_step_ != 0) {
        open_fields_.push_back(open_field(answer, responses_field));
        open_fields_.push_back(open_field(answer, txn_response_field));
        append_field(answer, header_field, response_header{});
    }
    append_field(answer, succeeded_field, succeeded);
}

void txn_run::end_txn(bytes& answer) {
    if (!open_fields_.empty()) {
        close_innermost(answer);
        close_innermost(answer);
    }
}

void txn_run::close_innermost(bytes& answer) {
    close_field(answer, open_fields_.back());
    open_fields_.pop_back();
}

bool txn_run::run_operation(
    const request_op& what, const versions& from, bytes* answer, std::size_t& budget
) {
    if (answer != nullptr && !is_operation_open_) {
        open_fields_.push_back(open_field(*answer, responses_field));
        open_fields_.push_back(open_field(*answer, response_field(what)));
        is_operation_open_ = true;
    }
    if (!run_content(what, from, answer, budget)) {
        return false;
    }
    if (answer != nullptr) {
        // The header comes last, because it shows whether anything has been changed by now.
        append_field(*answer, header_field, header_with(seen_now().revision));
        close_innermost(*answer);
        close_innermost(*answer);
        is_operation_open_ = false;
    }
    return true;
}

bool txn_run::run_content(
    const request_op& what, const versions& from, bytes* answer, std::size_t& budget
) {
    if (const auto* put = std::get_if<put_request>(&what.request)) {
        if (from.pause_for(put->key, needs_of(*put, answer != nullptr))) {
            return false;
        }
        spend(budget, 1 + steps_of_shared_row(put->key));
        changes_->put(*put, answer);
    } else if (const auto* range = std::get_if<range_request>(&what.request)) {
        if (answer == nullptr) {
            return true;
        }
        if (!range_) {
            range_.emplace(*range, seen_now());
        }
        if (!range_->work(from, *answer, budget)) {
            return false;
        }
        range_.reset();
    } else if (const auto* deletion = std::get_if<delete_range_request>(&what.request)) {
        if (!deletion_) {
            deletion_.emplace(*deletion, std::exchange(next_key_, {}));
        }
        if (!deletion_->work(from, *changes_, answer, budget)) {
            return false;
        }
        deletion_.reset();
    }
    return true;
}

} // namespace conclave::kv
