/// Any bytes as a message of an etcd client: they are refused, or they are a message that is
/// written back as the same message. A request that passes the examination keeps what it promises,
/// and a watch stream takes anything.
#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/watch/watch_streams.hpp"
#include "test/support/memory_tables.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>

namespace {

using namespace conclave;
using namespace conclave::kv;

template <class Message>
void check_message(bytes_view encoded) {
    const auto read = decode<Message>(encoded);
    if (!read) {
        return;
    }
    const bytes written = encode(*read);
    CONCLAVE_ASSERT(written.size() == encoded_size(*read));
    const auto again = decode<Message>(written);
    CONCLAVE_ASSERT(again && encode(*again) == written);
}

bool writes(const txn_request& txn);

bool writes(const request_op& operation) {
    const auto* nested = std::get_if<txn_request>(&operation.request);
    return nested ? writes(*nested) : !std::holds_alternative<range_request>(operation.request);
}

bool writes(const txn_request& txn) {
    const auto any = [](const std::vector<request_op>& branch) {
        return std::any_of(branch.begin(), branch.end(), [](const auto& each) {
            return writes(each);
        });
    };
    return any(txn.success) || any(txn.failure);
}

void check_branch(const std::vector<request_op>& branch) {
    CONCLAVE_ASSERT(branch.size() <= operation_count_max);
    std::set<bytes_view> keys;
    for (const request_op& each : branch) {
        if (const auto* put = std::get_if<put_request>(&each.request)) {
            CONCLAVE_ASSERT(!put->key.empty() && keys.insert(put->key).second);
        } else if (const auto* nested = std::get_if<txn_request>(&each.request)) {
            check_branch(nested->success);
            check_branch(nested->failure);
        }
    }
}

void check_txn(bytes_view encoded) {
    const examined_request found = examine(method::txn, encoded);
    const auto txn = decode<txn_request>(encoded);
    if (found.objection == error::none) {
        CONCLAVE_ASSERT(txn && found.is_read != writes(*txn));
        check_branch(txn->success);
        check_branch(txn->failure);
    }
}

template <class Message>
void check_request(method what, bytes_view encoded) {
    const bool is_message = decode<Message>(encoded).has_value();
    const error objection = examine(what, encoded).objection;
    CONCLAVE_ASSERT(is_message == (objection != error::malformed_request));
}

/// A stream with one watch gets the message, and then there are changes.
void check_watch(bytes_view message) {
    if (!decode<watch_request>(message)) {
        return;
    }
    test::memory_tables tables;
    rows::write_buffer rows{tables};
    state keys{rows};
    watch_streams watches{keys, {}};
    constexpr call_id client{1, 1};
    constexpr time_point now{1};
    std::int64_t count = 0;
    const auto apply = [&](method what, bytes_view request) {
        std::size_t steps = 100;
        order made;
        made.what = what;
        made.request = request;
        static_cast<void>(keys.apply(zxid{++count}, made, false, steps));
        watches.on_finished_order(now);
    };
    apply(method::begin, {});
    apply(method::put, "\x0a\x01k");
    watches.open(client, now);
    CONCLAVE_ASSERT(watches.receive(client, "\x0a\x03\x0a\x01k", now));
    CONCLAVE_ASSERT(watches.receive(client, message, now));
    apply(method::put, "\x0a\x01k");
    for (std::size_t steps = 1000; watches.has_work() && steps != 0;) {
        watches.work(steps, now);
    }
    CONCLAVE_ASSERT(!watches.has_work());
    std::vector<call_output> output;
    watches.take_output(output, {});
    for (const call_output& each : output) {
        const bytes whole = each.message + (each.shared ? *each.shared : bytes{});
        CONCLAVE_ASSERT(decode<watch_response>(whole).has_value());
    }
    watches.close(client);
    std::size_t steps = watches.watch_count();
    watches.work(steps, now);
    CONCLAVE_ASSERT(watches.watch_count() == 0);
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const bytes_view input(reinterpret_cast<const char*>(data), size);
    check_message<range_request>(input);
    check_message<range_response>(input);
    check_message<txn_request>(input);
    check_message<txn_response>(input);
    check_message<watch_request>(input);
    check_message<watch_response>(input);
    check_message<lease_time_to_live_response>(input);

    check_request<range_request>(method::range, input);
    check_request<put_request>(method::put, input);
    check_request<delete_range_request>(method::delete_range, input);
    check_request<compaction_request>(method::compact, input);
    check_request<lease_grant_request>(method::lease_grant, input);
    check_request<lease_request>(method::lease_revoke, input);
    check_txn(input);
    check_watch(input);
    return 0;
}
