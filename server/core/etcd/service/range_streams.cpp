#include "server/core/etcd/service/range_streams.hpp"

#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/replica/containment.hpp"

#include <algorithm>

namespace conclave::etcd {

bool range_streams::try_make_room(kv::call_id newcomer, replica::time_point now) {
    const auto unread = std::ranges::find_if(streams_, [&](const stream& each) {
        return awaits_client(each) && now - each.taken_at >= silence_max;
    });
    const auto yielding = unread != streams_.end() ? unread->id : shares_.yielding_to(newcomer, 1);
    if (yielding) {
        output_.push_back({*yielding, {}, nullptr, kv::error::too_many_requests});
        forget(*yielding);
    }
    return yielding.has_value();
}

void range_streams::begin(
    const kv::call& what, const kv::response_header& as, replica::time_point now
) {
    std::optional<kv::error> end = kv::examine(kv::method::range, what.request).objection;
    if (end == kv::error::none && streams_.size() == count_max && !try_make_room(what.id, now)) {
        end = kv::error::too_many_requests;
    }
    if (end == kv::error::none) {
        const std::int64_t asked = kv::decode<kv::range_request>(what.request).value().revision;
        stream begun{
            what.id,
            {keys_, what.what, what.request, as},
            asked > 0 ? asked : keys_.revision(),
            now,
            bytes{kv::summarize(what.what, what.request).key}};
        begun.read.own_request();
        end = advance(begun, 1); // the first step fixes the revision
        if (!end) {
            shares_.set(what.id, 1);
            return streams_.push_back(std::move(begun));
        }
    }
    output_.push_back({what.id, {}, nullptr, end});
}

void range_streams::on_sent(kv::call_id of, std::size_t size, replica::time_point now) {
    if (const auto found = std::ranges::find(streams_, of, &stream::id); found != streams_.end()) {
        found->unsent_size -= std::min(size, found->unsent_size);
        found->taken_at = now;
    }
}

void range_streams::forget(kv::call_id gone) {
    streams_.remove_if([gone](const stream& each) { return each.id == gone; });
    shares_.set(gone, 0);
}

bool range_streams::awaits_client(const stream& which) const {
    return which.unsent_size >= unsent_size_max && which.revision >= keys_.compacted();
}

bool range_streams::can_continue(const stream& which) const {
    return !awaits_client(which) &&
           turns_.account_of(which.id.connection).calls.awaits != replica::account::wait::rows;
}

bool range_streams::has_work() const {
    return std::ranges::any_of(streams_, [this](const stream& each) { return can_continue(each); });
}

void range_streams::work(std::size_t steps) {
    const auto next = std::ranges::find_if(streams_, [this](const stream& each) {
        return can_continue(each) && turns_.allowance(each.id.connection) != 0;
    });
    if (next == streams_.end()) {
        return;
    }
    if (const std::optional<kv::error> end = advance(*next, steps)) {
        output_.push_back({next->id, {}, nullptr, end});
        forget(next->id);
    } else {
        streams_.splice(streams_.end(), streams_, next);
    }
}

std::optional<kv::error> range_streams::advance(stream& which, std::size_t steps) {
    if (which.revision < keys_.compacted()) {
        return kv::error::compacted;
    }
    const auto describe = [&] {
        return kv::call_summary{which.key, false};
    };
    turns_.spend(which.id.connection, steps, describe);
    const replica::disk_scope disk{
        turns_.schedule(), turns_.writable_account(which.id.connection).calls, keys_.turn()};
    bool is_finished = false;
    if (!contain("reading keys", [&] { is_finished = which.read.work(steps); })) {
        return kv::error::internal;
    }
    if (is_finished && which.read.failed() != kv::error::none) {
        return which.read.failed();
    }
    which.part += which.read.take_answer();
    if (which.read.size() > part_size && collected_size() > kv::default_answer_size_max) {
        return kv::error::too_many_requests;
    }
    if (is_finished || which.part.size() >= part_size) {
        constexpr std::uint32_t range_response_field = 1;
        bytes message;
        kv::append_field(message, range_response_field, bytes_view{which.part});
        which.part.clear();
        which.unsent_size += message.size();
        turns_.pay_answer(which.id.connection, message.size(), describe);
        output_.push_back({which.id, std::move(message), nullptr, std::nullopt});
    }
    return is_finished ? std::optional{kv::error::none} : std::nullopt;
}

std::size_t range_streams::collected_size() const {
    std::size_t size = 0;
    for (const stream& each : streams_) {
        size += each.read.size();
    }
    return size;
}

} // namespace conclave::etcd
