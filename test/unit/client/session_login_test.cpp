#include "test/unit/client/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace conclave::client::test {
namespace {

settings with_login() {
    settings chosen = short_session();
    chosen.sasl = kerberos_login{};
    chosen.auth = {{"digest", "a:b"}};
    chosen.is_read_only_allowed = true;
    return chosen;
}

/// The tests play the mechanism.
struct login_driver : machine_driver {
    explicit login_driver(std::size_t server_count = 1)
        : machine_driver(with_login(), server_count) {
        machine.start(now);
    }

    /// Returns false if the session is lost before it dials.
    bool open_next() {
        while (machine.state() != session_state::lost) {
            const words outputs = said();
            if (!outputs.empty() && outputs.back().starts_with("dial")) {
                reopen();
                REQUIRE(said() == words{"begin login"});
                return true;
            }
            pass(10ms);
        }
        return false;
    }

    void send_first_token(bool is_read_only = false) {
        REQUIRE(open_next());
        machine.on_login_step(sasl::step{"ticket"}, now);
        receive(welcome(session, 9s, is_read_only));
        REQUIRE(sent_words() == "102:0");
    }

    void finish() {
        receive(reply(0, 0, errc::ok, {"\0\0\0\2ok", 6}));
        REQUIRE(said() == words{"answer ok"});
        machine.on_login_step(sasl::step{.is_complete = true}, now);
    }

    void lose_connection() { machine.on_closed(make_error_code(error::server_hung_up), now); }
};

TEST_CASE("login: each connection logs in before anything else is sent", "[sasl]") {
    login_driver zk;
    zk.submit(1, opcode::get_data, true);
    for (int connection = 0; connection < 2; ++connection) {
        zk.send_first_token();
        CHECK(zk.machine.state() != session_state::connected);
        zk.finish();
        CHECK(zk.said() == words{"state connected"});
        CHECK(zk.sent_words().starts_with("100:-4 4:"));
        zk.lose_connection();
    }
}

TEST_CASE("login: the session is lost after one rejection for each server", "[sasl]") {
    login_driver zk{3};
    for (int server = 0; server < 3; ++server) {
        zk.send_first_token();
        zk.receive(reply(0, 0, errc::auth_failed));
    }
    CHECK(zk.machine.lost_reason() == errc::auth_failed);
}

TEST_CASE("login: a client without a ticket opens no session", "[sasl]") {
    login_driver zk;
    zk.open_next();
    CHECK_FALSE(zk.greeting());
    zk.machine.on_login_step(unexpected{"no ticket"}, zk.now);
    CHECK(zk.machine.lost_reason() == errc::auth_failed);
    CHECK(zk.machine.login_failure() == "no ticket");
}

TEST_CASE("login: a session waits for a new ticket as long as it lives", "[sasl]") {
    login_driver zk;
    zk.send_first_token();
    zk.finish();
    zk.lose_connection();
    const time_point deadline = *zk.machine.valid_until();
    SECTION("and continues with it") {
        zk.open_next();
        zk.machine.on_login_step(unexpected{"expired"}, zk.now);
        zk.send_first_token();
        zk.finish();
        CHECK(zk.machine.state() == session_state::connected);
        CHECK(zk.machine.login_failure().empty());
    }
    SECTION("and is lost without it") {
        while (zk.open_next()) {
            zk.machine.on_login_step(unexpected{"expired"}, zk.now);
        }
        CHECK(zk.now == deadline);
        CHECK(zk.machine.lost_reason() == errc::auth_failed);
    }
}

TEST_CASE("login: a silent KDC is named and its late ticket is ignored", "[sasl]") {
    login_driver zk;
    zk.open_next();
    CHECK_THAT(zk.machine.login_failure(), Catch::Contains("KDC"));
    zk.pass(9s);
    zk.machine.on_login_step(sasl::step{"ticket"}, zk.now);
    CHECK_FALSE(zk.greeting());
    CHECK_THAT(zk.machine.login_failure(), Catch::Contains("KDC"));
}

TEST_CASE("login: an invalid reply breaks the connection", "[sasl]") {
    login_driver zk;
    zk.send_first_token();
    const bytes null_token(4, '\xff');
    const bytes valid = reply(0, 0, errc::ok, null_token);
    zk.receive(GENERATE_COPY(reply(0, 0), reply(5, 0, errc::ok, null_token), valid + valid));
    CHECK(zk.machine.last_failure() == error::bad_reply);
}

TEST_CASE("login: a read-only session ends with an interrupted login", "[sasl]") {
    login_driver zk;
    zk.send_first_token(true);
    zk.lose_connection();
    CHECK(zk.machine.key().id == session_id{});
    zk.send_first_token(true);
    zk.finish();
    CHECK(zk.machine.state() == session_state::connected_read_only);
}

} // namespace
} // namespace conclave::client::test
