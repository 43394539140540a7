#include "server/core/etcd/kv/state/range_walk.hpp"

#include "server/core/etcd/kv/state/steps.hpp"

#include <algorithm>
#include <tuple>

namespace conclave::kv {

namespace {

constexpr std::uint32_t kvs_field = 2;
constexpr std::uint32_t more_field = 3;
constexpr std::uint32_t count_field = 4;

} // namespace

error check_revision(std::int64_t asked, std::int64_t newest, std::int64_t compacted) {
    if (asked > newest) {
        return error::future_revision;
    }
    return asked < compacted ? error::compacted : error::none;
}

bool range_walk::comes_later::operator()(const collected_key& left, const collected_key& right)
    const {
    const auto left_rank = std::tie(left.number, left.text);
    const auto right_rank = std::tie(right.number, right.text);
    if (left_rank == right_rank) {
        return left.index > right.index;
    }
    return is_descending ? left_rank < right_rank : left_rank > right_rank;
}

range_walk::range_walk(const range_request& request, const seen_state& seen, page_counts* pages)
    : request_(request)
    , revision_(request.revision > 0 ? request.revision : seen.revision)
    , is_collecting_(
          !request.count_only &&
          (request.sort_order == sort_order::descend || request.sort_target != sort_target::key)
      )
    , is_count_known_(
          revision_ == seen.revision && key_range{request.key, request.range_end}.has_all_keys()
      )
    , count_(is_count_known_ ? seen.key_count : 0)
    , pages_(pages) {
    if (pages != nullptr && !is_count_known_) {
        const std::optional<std::int64_t> known =
            pages->take(request.key, request.range_end, revision_);
        is_count_known_ = known.has_value();
        count_ = known.value_or(0);
    }
    if (is_collecting_) {
        collected_.emplace();
    }
}

bool range_walk::is_filtered() const {
    return request_.min_mod_revision != 0 || request_.max_mod_revision != 0 ||
           request_.min_create_revision != 0 || request_.max_create_revision != 0;
}

bool range_walk::passes(const key_value& found) const {
    const auto is_between = [](std::int64_t number, std::int64_t min, std::int64_t max) {
        return (min == 0 || number >= min) && (max == 0 || number <= max);
    };
    return is_between(found.mod_revision, request_.min_mod_revision, request_.max_mod_revision) &&
           is_between(
               found.create_revision, request_.min_create_revision, request_.max_create_revision
           );
}

bool range_walk::is_full(std::int64_t count) const {
    return request_.limit > 0 && count >= request_.limit;
}

key_needs range_walk::needs() const {
    if (is_collecting_) {
        return {revision_, request_.sort_target == sort_target::value ? key_needs::all : 0};
    }
    // A filter may pass few keys, and the values of the others must not be read.
    if (request_.count_only || request_.keys_only || is_filtered()) {
        return {revision_, 0};
    }
    return {revision_, request_.limit > 0 ? request_.limit - written_count_ : key_needs::all};
}

bool range_walk::work(const versions& from, bytes& answer, std::size_t& steps) {
    if (!is_walked_) {
        const key_range range{request_.key, request_.range_end};
        is_walked_ =
            from.walk(range, needs(), next_key_, steps, [&](bytes_view key, const key_row& row) {
                return visit(from, key, row, answer, steps);
            });
        if (!is_walked_) {
            return false;
        }
    }
    if (is_collecting_ && !write_collected(from, answer, steps)) {
        return false;
    }
    if (pages_ != nullptr && has_more_ && !is_collecting_) {
        pages_->remember(last_written_, request_.range_end, revision_, count_ - passed_count_);
    }
    append_field(answer, more_field, has_more_);
    append_field(answer, count_field, count_);
    return true;
}

bool range_walk::visit(
    const versions& from, bytes_view key, const key_row& row, bytes& answer, std::size_t& steps
) {
    const bool only_counts = request_.count_only || has_more_;
    if (only_counts && is_count_known_) {
        return false;
    }
    if (only_counts && row.mod_revision() <= revision_) {
        count_ += row.is_deleted() ? 0 : 1;
        return true;
    }
    std::optional<key_version> found = from.at_revision(key, row, revision_, steps);
    if (!found) {
        return true;
    }
    count_ += is_count_known_ ? 0 : 1;
    passed_count_ += is_full(written_count_) ? 0 : 1;
    if (only_counts || !passes(found->found)) {
        return true;
    }
    if (is_collecting_) {
        collect(from, *found, steps);
    } else if (is_full(written_count_)) {
        has_more_ = true;
    } else {
        write(from, *found, answer, steps);
        if (is_full(written_count_)) {
            last_written_ = key;
        }
    }
    return true;
}

void range_walk::collect(const versions& from, key_version& found, std::size_t& steps) {
    // etcd 3.4 sorts only the first keys, and one more, if a limit comes with a target and neither
    // with an order nor with a filter.
    const bool is_limited_first = request_.sort_order == sort_order::none && !is_filtered();
    if (is_limited_first && is_full(found_count_ - 1)) {
        return;
    }
    collected_key key;
    key.index = found_count_++;
    key.at = found.at;
    switch (request_.sort_target) {
    case sort_target::key:
        key.number = key.index;
        break;
    case sort_target::version:
        key.number = found.found.version;
        break;
    case sort_target::create:
        key.number = found.found.create_revision;
        break;
    case sort_target::mod:
        key.number = found.found.mod_revision;
        break;
    case sort_target::value:
        from.read_value(found, steps);
        key.text = found.found.value;
        break;
    }
    collected_size_ += sizeof key + key.text.size();
    collected_->push_back(std::move(key));
    std::push_heap(
        collected_->begin(),
        collected_->end(),
        comes_later{request_.sort_order == sort_order::descend}
    );
}

void range_walk::write(
    const versions& from, key_version& found, bytes& answer, std::size_t& steps
) {
    if (request_.keys_only) {
        found.found.value = {};
    } else {
        from.read_value(found, steps);
        spend(steps, found.found.value.size() / bytes_per_step);
        // The few bytes after a large value must not make the answer double.
        constexpr std::size_t other_fields_size = 128;
        answer.reserve(
            answer.size() + found.found.key.size() + found.found.value.size() + other_fields_size
        );
    }
    append_field(answer, kvs_field, found.found);
    ++written_count_;
}

/// The keys near the top of the heap are among the next ones.
void range_walk::fetch_collected(const event_table& from) const {
    constexpr std::size_t count_max = 63;
    const bool wants_more = !is_full(written_count_ + 1);
    for (std::size_t index = 1; wants_more && index < std::min(collected_->size(), count_max);
         ++index) {
        static_cast<void>(from.begin_fetch((*collected_)[index].at, rows::value_part::first_page));
    }
}

bool range_walk::write_collected(const versions& from, bytes& answer, std::size_t& steps) {
    const auto wanted = request_.keys_only ? rows::value_part::first_page : rows::value_part::whole;
    while (!collected_->empty() && !is_full(written_count_)) {
        if (steps == 0) {
            return false;
        }
        if (from.pause_for(collected_->front().at, wanted)) {
            fetch_collected(from.events());
            return false;
        }
        --steps;
        std::pop_heap(
            collected_->begin(),
            collected_->end(),
            comes_later{request_.sort_order == sort_order::descend}
        );
        const change_place at = collected_->back().at;
        collected_->pop_back();
        from.pay_for_disk(at, wanted, steps);
        const event_record change =
            request_.keys_only ? from.events().read_head(at) : from.events().read(at);
        key_version found;
        found.found = {
            change.key,
            change.create_revision,
            at.revision,
            change.version,
            change.value,
            change.lease};
        found.has_value = true;
        write(from, found, answer, steps);
    }
    has_more_ = has_more_ || !collected_->empty();
    constexpr std::size_t dropped_per_step = 32;
    for (; !collected_->empty() && steps != 0; --steps) {
        collected_->resize(collected_->size() - std::min(collected_->size(), dropped_per_step));
    }
    return collected_->empty();
}

} // namespace conclave::kv
