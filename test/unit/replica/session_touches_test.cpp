/// Reports of live sessions to the leader.
#include "server/core/zookeeper/sessions/session_touches.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds interval{500};

/// Connections with sessions 1 to `count`.
struct connected_clients {
    zookeeper::client_table clients;
    zookeeper::session_touches touches;

    explicit connected_clients(std::int64_t count) {
        for (std::int64_t id = 1; id <= count; ++id) {
            zookeeper::connection& added = clients.add(clients.draw_id(), {}, {});
            added.session = session_id{id};
            added.timeout_ms = 4000;
        }
    }

    void touch_all() {
        clients.for_each([&](zookeeper::connection& each) { touches.add(each); });
    }

    std::vector<zookeeper::touch_message> report(time_point now, std::size_t count_max = 100) {
        return touches.take_report(clients, now, interval, count_max);
    }
};

} // namespace

TEST_CASE("session touches: a busy session is reported once per interval", "[replica][sessions]") {
    connected_clients busy{1};
    busy.touch_all();
    busy.touch_all();
    const auto first = busy.report(1s);
    REQUIRE(first.size() == 1);
    CHECK(first[0].sessions == std::vector{zookeeper::touched_session{session_id{1}, 4000}});
    busy.touch_all();
    CHECK(busy.report(1499ms).empty());
    CHECK(busy.touches.next_deadline() == time_point{1500ms});
    CHECK(busy.report(1500ms).size() == 1);
    CHECK_FALSE(busy.touches.next_deadline());
}

TEST_CASE("session touches: a large report is split into messages", "[replica][sessions]") {
    connected_clients many{5};
    many.touch_all();
    const auto messages = many.report(1s, 2);
    REQUIRE(messages.size() == 3);
    CHECK(messages[0].sessions.size() == 2);
    CHECK(messages[2].sessions.size() == 1);
}

TEST_CASE("session touches: a hurried report is due at once", "[replica][sessions]") {
    connected_clients busy{1};
    busy.touch_all();
    static_cast<void>(busy.report(1s));
    busy.touch_all();
    busy.touches.hurry();
    CHECK(busy.report(1001ms).size() == 1);
}
