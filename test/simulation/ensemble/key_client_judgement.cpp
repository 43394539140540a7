/// Checks of the answers that etcd clients get.
#include "test/simulation/ensemble/key_client.hpp"

#include <algorithm>

namespace conclave::ensemble {

using kv::error;
using kv::method;

namespace {

/// The message with its fields in their order, and without the header.
template <class Response>
bytes without_header(bytes_view message) {
    auto read = kv::decode<Response>(message);
    if (!read) {
        violated("K1: an answer cannot be decoded");
    }
    read->header.reset();
    return kv::encode(*read);
}

bytes content_of(method what, bytes_view message) {
    switch (what) {
    case method::range:
        return without_header<kv::range_response>(message);
    case method::txn:
        return without_header<kv::txn_response>(message);
    case method::put:
        return without_header<kv::put_response>(message);
    case method::delete_range:
        return without_header<kv::delete_range_response>(message);
    case method::lease_grant:
        return without_header<kv::lease_grant_response>(message);
    default:
        return without_header<kv::header_response>(message);
    }
}

bool is_read(const drawn_request& request) {
    if (request.what != method::txn) {
        return request.what == method::range;
    }
    const kv::txn_request txn = *kv::decode<kv::txn_request>(request.message);
    return std::ranges::all_of(txn.success, [](const kv::request_op& each) {
        return std::holds_alternative<kv::range_request>(each.request);
    });
}

} // namespace

void key_client::on_message(std::uint32_t stream, bytes_view message, std::optional<error> end) {
    if (!connection_ || abandoned_.contains(stream)) {
        return;
    }
    if (stream == watch_stream_ || stream == renewal_stream_) {
        if (end == error::try_another_member) {
            return leave();
        }
        if (end) {
            violated("K8: a stream of {} ends: {}", name(), kv::status_of(*end).text);
        }
        return stream == watch_stream_ ? judge_watches(message) : judge_renewal(message);
    }
    const auto asked = calls_.extract(stream);
    if (asked.empty() || !end) {
        violated("K1: {} gets an answer to a call that it did not begin", name());
    }
    if (end == error::try_another_member) {
        ++scene_.reached.key_calls_redirected;
        return redirected_tags_.push_back(asked.mapped().tag);
    }
    judge(asked.mapped(), message, *end);
}

void key_client::check_redirected_writes() const {
    for (const std::uint64_t tag : redirected_tags_) {
        if (tag != 0 && scene_.book.find(tag) != nullptr) {
            violated("K3: {} was told to repeat a write that is in the history", name());
        }
    }
}

void key_client::judge(const asked_call& asked, bytes_view message, error end) {
    if (end != error::none || asked.request.objection != error::none) {
        return judge_error(asked, end);
    }
    const auto read = kv::decode<kv::header_response>(message);
    if (!read || !read->header) {
        violated("K1: {} gets an answer without a header", name());
    }
    if (asked.request.what == method::member_list) {
        return; // it is about no revision
    }
    const std::int64_t revision = read->header->revision;
    if (revision < asked.revision || revision > scene_.book.newest().revision) {
        violated(
            "K2: {} is answered at revision {}, and this server had shown {}",
            name(),
            revision,
            asked.revision
        );
    }
    switch (asked.request.what) {
    case method::status:
        break;
    case method::lease_time_to_live:
        judge_time_to_live(asked, message);
        break;
    case method::lease_leases:
        judge_lease_list(asked, message);
        break;
    default:
        is_read(asked.request) ? judge_read(asked, revision, message)
                               : judge_write(asked, revision, message);
    }
    note_seen(revision);
}

/// The revision exists, so that every later read must show it.
void key_client::note_seen(std::int64_t revision) {
    newest_revision_ = std::max(newest_revision_, revision);
    scene_.newest_seen = std::max(scene_.newest_seen, scene_.book.place_of(revision));
}

void key_client::judge_read(const asked_call& asked, std::int64_t revision, bytes_view message) {
    const decided_order& floor = scene_.book.state_at(asked.floor);
    const drawn_request& request = asked.request;
    if (!request.is_serializable && revision < floor.revision) {
        violated(
            "K2: a read of {} shows revision {}, and {} had been shown before",
            name(),
            revision,
            floor.revision
        );
    }
    ++scene_.reached.key_reads;
    scene_.reached.stale_key_reads += revision < floor.revision ? 1 : 0;
    // Revisions that were compacted before it began cannot be read.
    decided_order state;
    state.revision = revision;
    state.compacted = request.is_serializable ? 0 : floor.compacted;
    if (scene_.book.objection_to(request.what, request.message, state) != error::none ||
        content_of(request.what, message) !=
            scene_.book.read(request.what, request.message, revision)) {
        violated("K1: a read of {} at revision {} has a wrong answer", name(), revision);
    }
}

/// The order that has answered the call; null if it is not in the history.
const decided_order* key_client::order_of(const asked_call& asked, bytes_view message) const {
    if (asked.request.what != method::lease_grant) {
        return scene_.book.find(asked.tag);
    }
    const std::int64_t id = kv::decode<kv::lease_grant_request>(asked.request.message)->id;
    const auto told = kv::decode<kv::lease_grant_response>(message);
    return scene_.book.find_grant(id != 0 || !told ? id : told->id);
}

void key_client::judge_write(const asked_call& asked, std::int64_t revision, bytes_view message) {
    const decided_order* const made = order_of(asked, message);
    if (made == nullptr) {
        violated("K3: a write of {} is answered, and not in the history", name());
    }
    if (asked.request.what == method::lease_grant) {
        return on_granted(asked, message);
    }
    if (made->at <= asked.floor) {
        violated(
            "K2: a write of {} is at 0x{:x}, and 0x{:x} had been shown before",
            name(),
            made->at.value,
            asked.floor.value
        );
    }
    if (made->failed != error::none || made->revision != revision ||
        made->answer != content_of(asked.request.what, message)) {
        violated(
            "K1: the write of {} at 0x{:x} has a wrong answer: revision {} instead of {}, {}",
            name(),
            made->at.value,
            revision,
            made->revision,
            kv::status_of(made->failed).text
        );
    }
    ++scene_.reached.key_writes;
    scene_.newest_seen = std::max(scene_.newest_seen, made->at);
}

void key_client::judge_error(const asked_call& asked, error failed) {
    const drawn_request& request = asked.request;
    if (!may_fail(asked, failed)) {
        violated(
            "K1: a call of {} with method {} ends with '{}'",
            name(),
            static_cast<int>(request.what),
            kv::status_of(failed).text
        );
    }
    ++(is_read(request) ? scene_.reached.key_reads_failed : scene_.reached.key_writes_failed);
    scene_.reached.writes_over_quota += failed == error::no_space ? 1 : 0;
}

bool key_client::may_fail(const asked_call& asked, error failed) const {
    const drawn_request& request = asked.request;
    const std::vector<decided_order>& orders = scene_.book.orders();
    if (failed == error::no_leader) {
        return asked.needs_leader;
    }
    if (request.objection != error::none) {
        return failed == request.objection;
    }
    if (failed == error::no_space) {
        const std::int64_t charged = orders.empty() ? 0 : orders.back().charged_size;
        const bool may_exceed_quota =
            plan_.quota > 0 && charged + charge_for(request.message) > plan_.quota;
        const bool may_add_data = request.what == method::put || request.what == method::txn ||
                                  request.what == method::lease_grant;
        return may_add_data && (scene_.has_full_disks || may_exceed_quota);
    }
    if (!is_read(request)) {
        const decided_order* const made = order_of(asked, {});
        const bool is_taken = // the newest request for that lease may be another one
            request.what == method::lease_grant && failed == error::lease_exists;
        return made != nullptr && (made->failed == failed || is_taken);
    }
    // In one of the states that the server may have had.
    const zxid floor = request.is_serializable ? zxid{} : asked.floor;
    const auto fails_in = [&](const decided_order& state) {
        return scene_.book.objection_to(request.what, request.message, state) == failed;
    };
    for (auto each = orders.rbegin(); each != orders.rend() && each->at > floor; ++each) {
        if (fails_in(*each)) {
            return true;
        }
    }
    return fails_in(scene_.book.state_at(floor));
}

void key_client::judge_watches(bytes_view message) {
    const auto told = kv::decode<kv::watch_response>(message);
    if (!told || !told->header) {
        violated("K4: {} gets a message that is none of a watch", name());
    }
    watches_->receive(*told);
    if (!told->fragment) {
        note_seen(told->header->revision);
    }
}

} // namespace conclave::ensemble
