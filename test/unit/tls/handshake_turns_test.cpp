#include "server/system/tls/handshake_turns.hpp"

#include <catch2/catch.hpp>

#include <string>

namespace conclave::tls {

namespace {

struct waiting_steps {
    explicit waiting_steps(int percent_max = 100)
        : turns(std::make_shared<handshake_turns>(context, percent_max)) {}

    handshake_turns::ticket add(const char* address, char name, handshake_turns::ticket own = {}) {
        turns->wait(own, boost::asio::ip::make_address(address), [this, name] { order += name; });
        return own;
    }

    boost::asio::io_context context;
    std::shared_ptr<handshake_turns> turns;
    std::string order;
};

} // namespace

TEST_CASE("handshake turns: the newest and the oldest step of an address alternate", "[tls]") {
    waiting_steps all;
    for (const char each : std::string{"abcde"}) {
        all.add("10.0.0.1", each);
    }
    all.context.run();
    CHECK(all.order == "eadbc");
}

TEST_CASE("handshake turns: addresses take turns", "[tls]") {
    waiting_steps all;
    for (const char each : std::string{"abc"}) {
        all.add("10.0.0.1", each);
    }
    all.add("10.0.0.3", 'x');
    all.add("10.0.0.2", 'y');
    all.context.run();
    CHECK(all.order == "cxyab");
}

TEST_CASE("handshake turns: a later step does not wait for many first ones", "[tls]") {
    waiting_steps all;
    const handshake_turns::ticket begun = all.add("10.0.0.9", 'x');
    all.context.run();
    all.add("10.0.0.1", 'a');
    all.add("10.0.0.2", 'b');
    all.add("10.0.0.9", 'y', begun);
    all.context.restart();
    all.context.run();
    CHECK(all.order == "xyab");
}

TEST_CASE("handshake turns: a known address does not wait for many strangers", "[tls]") {
    waiting_steps all;
    all.turns->note_success(boost::asio::ip::make_address("10.0.0.9"));
    all.add("10.0.0.1", 'a');
    all.add("10.0.0.2", 'b');
    all.add("10.0.0.3", 'c');
    all.add("10.0.0.9", 'x');
    all.add("10.0.0.9", 'y');
    all.context.run();
    CHECK(all.order == "aybxc");
}

TEST_CASE("handshake turns: the address with the oldest success is forgotten", "[tls]") {
    waiting_steps all;
    for (unsigned number = 0; number <= 1024; ++number) {
        all.turns->note_success(boost::asio::ip::address_v4{number});
        all.turns->note_success(boost::asio::ip::address_v4{0});
    }
    CHECK(all.turns->knows(boost::asio::ip::address_v4{0}));
    CHECK_FALSE(all.turns->knows(boost::asio::ip::address_v4{1}));
    CHECK(all.turns->knows(boost::asio::ip::address_v4{2}));
}

TEST_CASE("handshake turns: a released step runs once and without a turn", "[tls]") {
    waiting_steps all;
    all.add("10.0.0.1", 'a');
    const handshake_turns::ticket middle = all.add("10.0.0.1", 'b');
    all.add("10.0.0.1", 'c');
    all.turns->release(middle);
    all.turns->release(middle);
    all.context.run();
    all.turns->release(middle);
    CHECK(all.order.size() == 3);
    CHECK(all.order.find('b') < all.order.find('a'));
}

TEST_CASE("handshake turns: steps leave the rest of the time to other work", "[tls]") {
    using clock = std::chrono::steady_clock;
    using namespace std::chrono_literals;
    waiting_steps all{10};
    for (int count = 0; count < 31; ++count) {
        handshake_turns::ticket own;
        all.turns->wait(own, {}, [] {
            for (const auto end = clock::now() + 1ms; clock::now() < end;) {
            }
        });
    }
    const auto begun = clock::now();
    all.context.run();
    CHECK(clock::now() - begun >= 200ms); // 30 times 10 ms, less the credit
}

} // namespace conclave::tls
