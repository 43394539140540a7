#include "server/core/etcd/kv/state/execution.hpp"

#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/view_mover.hpp"

#include <utility>

namespace conclave::kv {

execution::execution(
    const order& what,
    std::size_t answer_size_max,
    rows::write_buffer& rows,
    changes& to,
    std::optional<position> from
)
    : versions_(rows)
    , leases_(rows)
    , changes_(to)
    , encoded_request_(what.request)
    , answer_size_max_(answer_size_max)
    , wants_answer_(answer_size_max != 0) {
    if (what.what == method::delete_range) {
        begin_deletion(std::move(from));
    } else if (what.what == method::txn) {
        begin_txn(std::move(from));
    } else {
        begin_revocation(std::move(from));
    }
}

void execution::begin_deletion(std::optional<position> from) {
    const auto request = decode<delete_range_request>(encoded_request_);
    if (!request) {
        outcome_.failed = error::malformed_request;
        return;
    }
    request_ = *request;
    part_.emplace<range_deletion>(
        std::get<delete_range_request>(request_), from ? std::move(from->next_key) : bytes{}
    );
}

void execution::begin_txn(std::optional<position> from) {
    auto request = decode<txn_request>(encoded_request_);
    if (!request) {
        outcome_.failed = error::malformed_request;
        return;
    }
    const auto& txn = request_.emplace<txn_request>(*std::move(request));
    if (from) {
        part_.emplace<txn_run>(txn, changes_, *std::move(from));
    } else {
        part_.emplace<txn_run>(txn, changes_);
    }
}

void execution::begin_revocation(std::optional<position> from) {
    const auto request = decode<lease_request>(encoded_request_);
    if (!request) {
        outcome_.failed = error::malformed_request;
        return;
    }
    const std::optional<granted_lease> lease = leases_.find(lease_id{request->id});
    if (!lease) {
        outcome_.failed = error::lease_not_found;
        return;
    }
    part_.emplace<lease_revocation>(*lease, from ? std::move(from->next_key) : bytes{});
}

bool execution::work(std::size_t& steps) {
    if (!growth_.make_room(outcome_.answer, steps) || steps == 0) {
        return false;
    }
    bytes* const answer = wants_answer_ ? &outcome_.answer : nullptr;
    const bool is_finished = work_on_part(answer, steps);
    limit_answer();
    if (is_finished && is_answer_too_large_ && outcome_.failed == error::none) {
        outcome_.failed = error::applied_without_answer;
    }
    return is_finished;
}

bool execution::work_on_part(bytes* answer, std::size_t& steps) {
    if (auto* deletion = std::get_if<range_deletion>(&part_)) {
        return deletion->work(versions_, changes_, answer, steps);
    }
    if (auto* txn = std::get_if<txn_run>(&part_)) {
        const bool is_finished = txn->work(versions_, answer, steps);
        outcome_.failed = txn->refused();
        return is_finished;
    }
    if (auto* revocation = std::get_if<lease_revocation>(&part_)) {
        if (!revocation->work(versions_, leases_, changes_, steps)) {
            return false;
        }
        outcome_.revoked = revocation->lease();
        return true;
    }
    --steps;
    return true; // it has failed already
}

/// Reads of the Txn are left out from now on, and its writes are carried out.
void execution::limit_answer() {
    const auto* txn = std::get_if<txn_run>(&part_);
    const std::size_t collected_size = txn != nullptr ? txn->collected_size() : 0;
    if (outcome_.answer.size() + collected_size > answer_size_max_) {
        outcome_.answer = {};
        wants_answer_ = false;
        is_answer_too_large_ = true;
    }
}

void execution::on_request_moved(bytes_view to) {
    view_mover mover{encoded_request_, to};
    if (auto* deletion = std::get_if<delete_range_request>(&request_)) {
        mover.move_message(*deletion);
    } else if (auto* txn = std::get_if<txn_request>(&request_)) {
        mover.move_message(*txn);
    }
    encoded_request_ = to;
}

std::optional<txn_run::position> execution::reached() const {
    if (const auto* txn = std::get_if<txn_run>(&part_)) {
        return txn->reached();
    }
    position here;
    if (const auto* deletion = std::get_if<range_deletion>(&part_)) {
        here.next_key = deletion->next_key();
    } else if (const auto* revocation = std::get_if<lease_revocation>(&part_)) {
        here.next_key = revocation->next_key();
    }
    return here;
}

} // namespace conclave::kv
