/// Any bytes as requests of HTTP/1.1 to etcd's port, with JSON bodies: each call gets a request
/// that is a message, and each request at most one response. Every call is answered with an empty
/// message, and every other one with an error.
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/ports/etcd/http1_session.hpp"

#include <conclave/assert.hpp>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <set>
#include <utility>

namespace {

using namespace conclave;
using namespace conclave::etcd;

/// A connection, and the replica for it.
class scene {
public:
    void send(bytes_view piece) {
        session_->receive(piece, now_, asked_);
        while (!asked_.calls.empty() || !asked_.metrics.empty()) {
            answer();
        }
        asked_ = {};
        take_output();
    }

    void finish() {
        session_->stop();
        session_->on_time(now_ + call_timeout, asked_);
        take_output();
        session_->on_closed(asked_);
        CONCLAVE_ASSERT(session_->is_over());
    }

private:
    void answer() {
        const session_requests now = std::exchange(asked_, {});
        for (const started_call& each : now.calls) {
            const bool is_new = streams_.insert(each.stream).second;
            CONCLAVE_ASSERT(is_new);
            if (each.what == kv::method::txn) {
                CONCLAVE_ASSERT(kv::decode<kv::txn_request>(each.request).has_value());
            }
            const bool is_good = ++call_count_ % 2 == 0;
            session_->deliver(
                {{1, each.stream}, {}, nullptr, is_good ? kv::error::none : kv::error::timeout},
                asked_
            );
        }
        for (const std::uint32_t each : now.metrics) {
            session_->deliver_metrics(each, std::make_shared<const bytes>("a 1\n"));
            take_output();
            session_->on_time(now_, asked_);
        }
    }

    void take_output() {
        bytes out;
        session_->take_output(out, std::numeric_limits<std::size_t>::max());
        CONCLAVE_ASSERT(is_websocket_ || out.empty() || out.starts_with("HTTP/1.1 "));
        if (auto next = session_->take_successor()) {
            session_ = std::move(next);
            is_websocket_ = true;
        }
    }

    web_settings settings_{.cors_origins = {"*"}};
    std::unique_ptr<session> session_ = std::make_unique<http1_session>(settings_);
    bool is_websocket_ = false;
    http1_session::time_point now_{std::chrono::hours{1}};
    session_requests asked_;
    std::set<std::uint32_t> streams_;
    std::size_t call_count_ = 0;
};

} // namespace

/// The first byte says into how large pieces the rest is cut.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) {
        return 0;
    }
    const std::size_t piece_size = std::size_t{1} + data[0];
    bytes_view rest{reinterpret_cast<const char*>(data + 1), size - 1};
    scene played;
    while (!rest.empty()) {
        const bytes_view piece = rest.substr(0, piece_size);
        played.send(piece);
        rest.remove_prefix(piece.size());
    }
    played.finish();
    return 0;
}
