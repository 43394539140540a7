/// The replica's part of a login. The tests play the mechanism.
#include "test/support/replica_driver.hpp"

#include <catch2/catch.hpp>

namespace conclave::test {
namespace {

using codes = std::vector<errc>;

const bytes some_token = request_frame(1, opcode::sasl, bytes_view{"token"});
const bytes read_a = request_frame(2, opcode::get_data, bytes_view{"/a"}, false);
const sasl::outcome rejection = unexpected{"wrong"};

sasl::step proof_of(const bytes& name) {
    return {.is_complete = true, .name = name};
}

bytes create_a_for(bytes_view scheme, std::optional<bytes_view> id) {
    const std::vector<acl_record> acl{{permission::all, scheme, id}};
    return request_frame(3, opcode::create, bytes_view{"/a"}, bytes_view{"x"}, acl, 0);
}

struct sasl_server {
    explicit sasl_server(void (*change)(zookeeper::authentication_settings&) = [](auto&) {})
        : driver(disk, [change] {
            core::settings made;
            made.preparation.access.sasl_enabled = true;
            made.authentication.has_sasl = true;
            change(made.authentication);
            return made;
        }()) {}

    /// Both functions return the codes of the replies that they cause.
    codes send(const std::vector<bytes>& frames) {
        for (const bytes& each : frames) {
            driver.send(client, each);
        }
        driver.settle();
        codes replies;
        while (!driver.log_of(client).frames.empty()) {
            replies.push_back(driver.log_of(client).take().header.error);
        }
        return replies;
    }

    codes answer(const sasl::outcome& checked) {
        driver.server().zookeeper().on_login(client, checked, driver.now());
        return send({});
    }

    errc read_as(const bytes& name) {
        client = driver.open();
        send({some_token, read_a});
        return answer(proof_of(name)).at(1);
    }

    bool is_closed() { return driver.log_of(client).closed; }

    replica_disk disk;
    replica_driver driver;
    replica_driver::connection client = driver.open();
};

TEST_CASE("login: only requests after the last token have the identity", "[sasl]") {
    sasl_server server;
    const bytes mine = create_a_for("auth", "");
    CHECK(server.send({mine, some_token, mine, some_token, mine}) == codes{errc::invalid_acl});
    CHECK(server.answer(sasl::step{"challenge"}) == codes{errc::ok, errc::invalid_acl});
    CHECK(server.answer(proof_of("bob")) == codes{errc::ok, errc::ok});
    CHECK(server.read_as("bob") == errc::ok);
    CHECK(server.read_as("Bob") == errc::no_auth);
}

TEST_CASE("login: a write after a rejected token is not executed", "[sasl]") {
    sasl_server server;
    server.send({create_frame(1, "/before"), some_token, create_frame(2, "/a")});
    CHECK(server.answer(rejection) == codes{errc::auth_failed});
    CHECK(server.is_closed());
    CHECK(server.read_as("bob") == errc::no_node);
    CHECK(server.driver.server().current_status(server.driver.now()).outstanding == 0);
}

TEST_CASE("login: a token may directly follow the handshake", "[sasl]") {
    sasl_server server;
    server.client = server.driver.connect();
    CHECK(server.send({connect_frame(10'000), some_token, create_a_for("auth", "")}).empty());
    CHECK(server.answer(proof_of("bob")) == codes{errc::ok, errc::ok});
}

TEST_CASE("login: an answer for a closed connection has no effect", "[sasl]") {
    sasl_server server;
    server.send({some_token, create_frame(2, "/a")});
    server.driver.disconnect(server.client);
    CHECK(server.answer(proof_of("bob")).empty());
    CHECK(server.read_as("bob") == errc::no_node);
}

TEST_CASE("login: a token does not keep its session alive", "[sasl]") {
    sasl_server server;
    server.driver.advance(std::chrono::seconds{9});
    server.send({some_token});
    server.answer(proof_of("bob"));
    server.driver.advance(std::chrono::seconds{6});
    CHECK(server.is_closed());
}

TEST_CASE("login: a token has at most 128 KiB", "[sasl]") {
    constexpr std::size_t limit = std::size_t{128} * 1024;
    sasl_server server;
    CHECK(server.send({request_frame(1, opcode::sasl, bytes(limit, 'x'))}).empty());
    server.answer(sasl::step{});
    CHECK(
        server.send({request_frame(2, opcode::sasl, bytes(limit + 1, 'x'))}) ==
        codes{errc::auth_failed}
    );
}

TEST_CASE("login: a server without SASL closes the connection after 16 tokens", "[sasl]") {
    sasl_server server{[](auto& with) {
        with.has_sasl = false;
    }};
    CHECK(server.send(std::vector(16, some_token)) == codes(16, errc::ok));
    CHECK(server.send({some_token, some_token}) == codes{errc::auth_failed});
    CHECK(server.is_closed());
}

TEST_CASE("login: a tolerated failure leaves the connection without the identity", "[sasl]") {
    sasl_server server{[](auto& with) {
        with.allows_failed_logins = true;
    }};
    server.send({some_token, create_a_for("auth", "")});
    CHECK(server.answer(rejection) == codes{errc::ok, errc::invalid_acl});
    CHECK(server.send(std::vector(15, some_token)) == codes(15, errc::ok));
    CHECK(server.send({some_token}) == codes{errc::auth_failed});
}

TEST_CASE("login: enforcement tolerates no failure and no request without a login", "[sasl]") {
    sasl_server server{[](auto& with) {
        with.allows_failed_logins = true;
        with.enforced_schemes = {"sasl"};
    }};
    server.send({some_token});
    CHECK(server.answer(rejection) == codes{errc::session_closed_require_auth});
    server.client = server.driver.open();
    CHECK(server.send({read_a}) == codes{errc::session_closed_require_auth});
    CHECK(server.read_as("bob") == errc::no_node);
}

TEST_CASE("login: a super user passes every ACL and the name super those of sasl", "[sasl]") {
    sasl_server server{[](auto& with) {
        with.sasl_super_users = {"root", "admin"};
    }};
    const bytes scheme = GENERATE("sasl", "digest");
    server.send({create_a_for(scheme, "a:b")});
    CHECK(server.read_as("admin") == errc::ok);
    CHECK(server.read_as("super") == (scheme == "sasl" ? errc::ok : errc::no_auth));
}

TEST_CASE("login: an id with a realm must be a principal", "[sasl]") {
    for (const bytes_view id : {"", "a b", "a/b/c", "a@R", "a/b@R"}) {
        CHECK(sasl_server{}.send({create_a_for("sasl", id)}) == codes{errc::ok});
    }
    for (const bytes_view id : {"a@b@c", "a/b/c@R", "a@R/b"}) {
        CHECK(sasl_server{}.send({create_a_for("sasl", id)}) == codes{errc::invalid_acl});
    }
    CHECK(sasl_server{}.send({create_a_for("sasl", {})}) == codes{errc::marshalling_error});
}

} // namespace
} // namespace conclave::test
