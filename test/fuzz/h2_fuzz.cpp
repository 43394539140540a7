/// Any bytes as the frames of an etcd client, in pieces, with answers in between: each call that
/// begins ends once, and a closed connection holds nothing.
#include "server/ports/etcd/h2_session.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>

namespace {

using namespace conclave;
using namespace conclave::etcd;

class connection {
public:
    connection() { receive("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"); }

    void receive(bytes_view data) {
        now_ += std::chrono::milliseconds{100};
        session_.receive(data, now_, asked_);
        follow();
    }

    /// Does with the open calls what `choice` says, and sends what can be sent.
    void act(std::uint8_t choice) {
        const std::set<std::uint32_t> open = open_;
        for (const std::uint32_t each : open) {
            session_.on_begun(each);
            if ((choice & 1U) != 0) { // pairs of x are a message, with an unknown field
                session_.deliver(
                    {{1, each}, bytes(std::size_t{2} * choice, 'x'), nullptr, std::nullopt}, asked_
                );
            }
            if ((choice & 2U) != 0) {
                open_.erase(each);
                session_.deliver({{1, each}, {}, nullptr, kv::error::none}, asked_);
            }
            follow();
        }
        if ((choice & 4U) != 0) {
            session_.on_time(now_ += call_timeout, asked_);
            follow();
        }
        if (choice == 8 || (choice == 16 && !session_.announce_stop())) {
            session_.stop();
        }
        bytes out;
        session_.take_output(out, choice * std::size_t{64});
    }

    void close() {
        session_.on_closed(asked_);
        follow();
        CONCLAVE_ASSERT(open_.empty());
        CONCLAVE_ASSERT(session_.input_size() == 0);
    }

private:
    void follow() {
        for (const started_call& each : asked_.calls) {
            CONCLAVE_ASSERT(open_.insert(each.stream).second);
        }
        for (const std::uint32_t each : asked_.gone) {
            // One that the replica has ended may be among them, if both happened at once.
            open_.erase(each);
        }
        for (const std::uint32_t each : asked_.metrics) {
            session_.deliver_metrics(each, std::make_shared<const bytes>("page"));
        }
        asked_ = {};
    }

    h2_settings settings_{.input_size_max = 100'000, .output_size_max = 1'000, .web = {}};
    session::time_point now_{std::chrono::hours{1}};
    session_requests asked_;
    std::set<std::uint32_t> open_;
    h2_session session_{settings_};
};

} // namespace

/// Each piece stands behind what to do after it and its size.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    bytes_view rest{reinterpret_cast<const char*>(data), size};
    connection under_test;
    while (rest.size() > 2) {
        const auto choice = static_cast<std::uint8_t>(rest[0]);
        const auto length = static_cast<std::uint8_t>(rest[1]);
        under_test.receive(rest.substr(2, length));
        under_test.act(choice);
        rest.remove_prefix(std::min<std::size_t>(2 + length, rest.size()));
    }
    under_test.close();
    return 0;
}
