/// Sessions and leases whose end is proposed before the leader has applied their beginning.
#include "test/unit/replica/etcd_ensemble.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;

namespace {

class held_logs : public etcd_ensemble {
public:
    held_logs() : etcd_ensemble(3) {}

    replica_driver& chief() { return (*this)[leader_]; }

    replica_driver& first() { return (*this)[(leader_ % 3) + 1]; }

    replica_driver& second() { return (*this)[((leader_ + 1) % 3) + 1]; }

    void hold_logs(bool of_leader, bool of_followers) {
        chief().hold_log = of_leader;
        first().hold_log = second().hold_log = of_followers;
        settle();
    }

private:
    std::uint32_t leader_ = at;
};

} // namespace

TEST_CASE_METHOD(held_logs, "early end: no write follows the close of a session", "[sessions]") {
    hold_logs(true, false);
    const auto before = first().open();
    settle();
    const connect_outcome opened = first().log_of(before).handshake.value();
    const auto after = second().resume(opened.session, opened.password);
    settle();
    REQUIRE(second().log_of(after).handshake->session == opened.session);

    hold_logs(true, true);
    first().send(before, request_frame(1, opcode::close_session));
    settle();
    hold_logs(GENERATE(true, false), true); // the leader may apply the opening, but not the close
    second().send(after, create_frame(1, "/orphan", {}, create_mode::ephemeral));
    settle();
    hold_logs(false, false);

    CHECK(second().server().zookeeper().sessions().find(opened.session) == nullptr);
    CHECK(ask(follower(), create_frame(1, "/orphan")).header.error == errc::ok);
}

TEST_CASE_METHOD(held_logs, "early end: a closing session is not resumed", "[sessions]") {
    hold_logs(true, false);
    const auto before = first().open();
    settle();
    const connect_outcome opened = first().log_of(before).handshake.value();
    hold_logs(true, true);
    first().send(before, request_frame(1, opcode::close_session));
    settle();
    const auto after = second().resume(opened.session, opened.password);
    settle();
    CHECK_FALSE(second().log_of(after).handshake);
    hold_logs(false, false);
    CHECK(second().log_of(after).handshake.value().session == session_id{});
}

TEST_CASE_METHOD(held_logs, "early end: an expiry spares the next lease of its id", "[lease]") {
    must(kv::method::put, kv::put_request{"begun"});
    hold_logs(false, true);
    call(kv::method::lease_grant, kv::lease_grant_request{2, 7});
    first().persist(); // only the first grant is committed, after the others are proposed
    begin(kv::method::lease_revoke, kv::lease_request{7});
    begin(kv::method::lease_grant, kv::lease_grant_request{600, 7});
    chief().settle();
    run_for(std::chrono::seconds{3});
    REQUIRE(chief().server().is_leading());
    hold_logs(false, false);
    CHECK(call(kv::method::put, kv::put_request{"held", "", 7}).end == kv::error::none);
}
