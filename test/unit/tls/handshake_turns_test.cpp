#include "server/tls/handshake_turns.hpp"

#include <catch2/catch.hpp>

#include <string>

namespace conclave::tls {

namespace {

struct waiting_steps {
    explicit waiting_steps(int percent_max = 100)
        : turns(std::make_shared<handshake_turns>(context, percent_max)) {}

    handshake_turns::ticket add(const char* address, char name) {
        return turns->wait(boost::asio::ip::make_address(address), [this, name] { order += name; });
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
    all.add("10.0.0.2", 'x');
    for (const char each : std::string{"abc"}) {
        all.add("10.0.0.1", each);
    }
    all.context.run();
    CHECK(all.order == "cxab");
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
        static_cast<void>(all.turns->wait({}, [] {
            for (const auto end = clock::now() + 1ms; clock::now() < end;) {
            }
        }));
    }
    const auto begun = clock::now();
    all.context.run();
    CHECK(clock::now() - begun >= 200ms); // 30 times 10 ms, less the credit
}

} // namespace conclave::tls
