/// A large write neither deposes the leader nor is sent twice (zab 2.12).
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::replica::large_writes_test {

using namespace std::chrono_literals;

TEST_CASE("large writes: all servers tolerate a longer silence, for a while", "[replica]") {
    core::settings configured;
    configured.keys.request_size_max = 10'000'000;
    test::replica_ensemble all{3, configured};
    for (const std::uint32_t each : {1, 2, 3}) {
        all.start(each);
    }
    const std::uint32_t leader = all.elect();
    const std::uint32_t origin = GENERATE(1, 2, 3);
    const bytes value(std::size_t{8} << 20U, 'x');
    const kv::call_id put = all[origin].begin(kv::method::put, kv::put_request{"key", value});
    all.deliver_once();
    const auto count_serving_after_silence = [&] {
        int count = 0;
        for (const std::uint32_t each : {1, 2, 3}) {
            all[each].advance(4s);
            count += all[each].server().is_serving() ? 1 : 0;
        }
        return count;
    };
    CHECK(count_serving_after_silence() == 3);
    all.settle();
    CHECK(all[origin].log_of(put).end == kv::error::none);
    all.run_for(11s);
    CHECK(all.leader() == leader);
    CHECK(count_serving_after_silence() == 0);
}

TEST_CASE("large writes: a long message is a sign of life, unless it is padding", "[replica]") {
    test::replica_ensemble all{3};
    for (const std::uint32_t each : {1, 2, 3}) {
        all.start(each);
    }
    const server_id leader{all.elect()};
    test::replica_driver& follower = all[leader.value % 3 + 1];
    const auto receive = [&](const auto& message) {
        REQUIRE(follower.server().on_peer_frame(leader, encode_message(message), follower.now()));
    };
    const bool is_padding = GENERATE(true, false);
    if (is_padding) {
        receive(probe_message{4096, true});
        receive(padding_message{});
    }
    for (int count = 0; count < 70; ++count) {
        follower.advance(100ms);
        follower.server().on_peer_traffic(leader, 200, 100ms, follower.now());
    }
    CHECK(follower.server().is_serving() != is_padding);
}

TEST_CASE("large writes: only a new link makes a follower repeat a write", "[replica]") {
    test::replica_ensemble all{3};
    for (const std::uint32_t each : {1, 2, 3}) {
        all.start(each);
    }
    const std::uint32_t leader = all.elect();
    test::replica_driver& follower = all[leader % 3 + 1];
    const kv::call_id put = follower.begin(kv::method::put, kv::put_request{"key", "value"});
    follower.settle();
    REQUIRE(!follower.take_peer_frames().empty()); // the write stays queued on the link
    follower.advance(1100ms);
    REQUIRE(!follower.server().is_serving());
    all.run_for(500ms);
    REQUIRE(follower.server().is_serving());
    CHECK(!follower.log_of(put).end);

    follower.server().on_link_up(server_id{leader}, follower.now());
    all.run_for(500ms);
    CHECK(follower.log_of(put).end == kv::error::none);
}

} // namespace conclave::replica::large_writes_test
