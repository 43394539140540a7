/// Connections, their sessions, and the output that waits for them.
#include "server/core/zookeeper/sessions/client_table.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;

namespace {

constexpr session_id moving{7};

} // namespace

TEST_CASE("client table: a session belongs to the connection bound last", "[replica][clients]") {
    zookeeper::client_table clients;
    zookeeper::connection& first = clients.add(clients.draw_id(), {"10.0.0.1", 1}, {});
    zookeeper::connection& second = clients.add(clients.draw_id(), {"10.0.0.1", 2}, {});
    first.session = second.session = moving;
    clients.bind(moving, first);
    clients.bind(moving, second);
    CHECK(clients.of_session(moving) == &second);
    clients.remove(first);
    CHECK(clients.of_session(moving) == &second);
    clients.remove(second);
    CHECK(clients.of_session(moving) == nullptr);
    CHECK(clients.size() == 0);
}

TEST_CASE("client table: ids ascend and are not used again", "[replica][clients]") {
    zookeeper::client_table clients;
    const zookeeper::connection_id first = clients.add(clients.draw_id(), {}, {}).id;
    clients.remove(*clients.find(first));
    const zookeeper::connection_id second = clients.add(clients.draw_id(), {}, {}).id;
    const zookeeper::connection_id third = clients.add(clients.draw_id(), {}, {}).id;
    CHECK(clients.find(first) == nullptr);
    CHECK(clients.ids() == std::vector{second, third});
    CHECK(second > first);
}

TEST_CASE("client table: output is taken once and in the order of marking", "[replica][clients]") {
    zookeeper::client_table clients;
    zookeeper::connection& first = clients.add(clients.draw_id(), {}, {});
    zookeeper::connection& second = clients.add(clients.draw_id(), {}, {});
    second.outbox = "b";
    clients.mark_output(second);
    first.outbox = "a";
    clients.mark_output(first);
    second.outbox += "c";
    clients.mark_output(second);
    std::vector<zookeeper::client_output> taken;
    clients.take_output(taken);
    REQUIRE(taken.size() == 2);
    CHECK(taken[0].to == second.id);
    CHECK(taken[0].frames == "bc");
    CHECK(taken[1].frames == "a");
    taken.clear();
    clients.take_output(taken);
    CHECK(taken.empty());
}

TEST_CASE(
    "client table: a connection closes after the replies that it waits for", "[replica][clients]"
) {
    zookeeper::client_table clients;
    zookeeper::connection& busy = clients.add(clients.draw_id(), {}, {});
    busy.waiting.push({});
    clients.close_when_answered(busy);
    CHECK(busy.phase == zookeeper::connection_phase::closing);
    CHECK_FALSE(busy.close_after_output);

    zookeeper::connection& idle = clients.add(clients.draw_id(), {}, {});
    clients.close_when_answered(idle);
    std::vector<zookeeper::client_output> taken;
    clients.take_output(taken);
    REQUIRE(taken.size() == 1);
    CHECK(taken[0].to == idle.id);
    CHECK(taken[0].close);
}
