/// Long reads of znodes wait for the disk aside, or for few rows in a batch.
#include "test/support/replica_driver.hpp"

#include <catch2/catch.hpp>

#include <set>

namespace conclave::test::cold_znodes_test {

namespace {

/// The children of /p are in the checkpoint, except for a new one and a deleted one.
struct cold_family {
    cold_family() {
        server.call(other, create_frame(1, "/p"));
        for (int number = 100; number < 200; ++number) {
            paths.push_back("/p/child" + std::to_string(number));
            server.call(other, create_frame(1, paths.back()));
        }
        server.server().request_checkpoint(server.now());
        server.settle();
        server.call(other, create_frame(1, "/p/child150+"));
        server.call(other, request_frame(1, opcode::remove, bytes_view{"/p/child120"}, -1));
    }

    void evict() {
        server.tables().is_on_disk = [this](rows::table /*in*/, bytes_view key) {
            asked = is_cold(key) ? bytes{key} : asked;
            asked_by = is_cold(key) ? server.tables().turn().by : asked_by;
            return is_cold(key);
        };
        server.tables().on_read = [this](rows::table /*in*/, bytes_view key) {
            blocking_count += is_cold(key) && fetched.emplace(key).second ? 1 : 0;
        };
    }

    [[nodiscard]] bool is_cold(bytes_view key) const {
        return key.find("child") != bytes_view::npos && !fetched.contains(bytes{key});
    }

    /// @return the reply, after as many reports of the disk as it needs
    received_frame serve(bool keeps_rows) {
        for (int count = 0; count < 30'000 && server.log_of(reader).frames.empty(); ++count) {
            fetched.insert(keeps_rows ? asked : bytes{});
            server.server().on_rows_fetched(server.now());
            server.settle();
        }
        REQUIRE(server.log_of(reader).frames.size() == 1);
        return server.log_of(reader).take();
    }

    replica_disk disk;
    replica_driver server{disk};
    replica_driver::connection reader = server.open();
    replica_driver::connection other = server.open();
    std::vector<bytes> paths;
    std::set<bytes> fetched;
    bytes asked;
    rows::requester asked_by{};
    int blocking_count = 0;
};

bytes long_read_frame(bool is_count) {
    return is_count ? request_frame(2, opcode::get_all_children_number, bytes_view{"/p"})
                    : request_frame(2, opcode::get_children2, bytes_view{"/p"}, false);
}

} // namespace

TEST_CASE_METHOD(cold_family, "cold znodes: listings and counts wait aside", "[replica]") {
    const bytes frame = long_read_frame(GENERATE(false, true));
    evict();

    server.send(reader, frame);
    server.settle();
    CHECK(server.call(other, create_frame(1, "/p/a")).header.error == errc::ok);
    CHECK(server.log_of(reader).frames.empty());
    const received_frame reply = serve(true);

    CHECK(blocking_count == 0);
    CHECK(asked_by == rows::zookeeper_requester(reader.value));
    server.tables().is_on_disk = nullptr;
    CHECK(reply.body == server.call(other, frame).body);
}

TEST_CASE_METHOD(cold_family, "cold znodes: a listing stays aside in a long queue", "[replica]") {
    evict();
    server.tables().has_long_queue = true;
    server.send(reader, long_read_frame(false));

    for (int count = 0; count < 300; ++count) {
        server.settle();
        server.server().on_rows_fetched(server.now());
    }

    server.tables().has_long_queue = false;
    CHECK(serve(true).header.error == errc::ok);
    CHECK(blocking_count == 0);
}

TEST_CASE_METHOD(cold_family, "cold znodes: a write stays behind a paused listing", "[replica]") {
    const bytes expected = server.call(other, long_read_frame(false)).body;
    evict();

    server.send(reader, create_frame(1, "/before"));
    server.send(reader, long_read_frame(false));
    server.send(reader, create_frame(3, "/p/after"));
    server.settle();

    REQUIRE(server.log_of(reader).frames.size() == 3);
    CHECK(server.log_of(reader).frames[1].body == expected);
}

TEST_CASE_METHOD(
    cold_family, "cold znodes: a larger listing holds only its own writes", "[replica]"
) {
    for (int number = 0; number < 50; ++number) {
        server.call(other, create_frame(1, "/p/" + std::to_string(number)));
    }
    evict();

    server.send(reader, create_frame(1, "/before"));
    server.send(reader, long_read_frame(false));
    server.send(reader, create_frame(3, "/after"));

    CHECK(server.call(other, create_frame(1, "/after")).header.error == errc::ok);
    CHECK(blocking_count == 0);
}

TEST_CASE_METHOD(cold_family, "cold znodes: a listing ends if its rows never stay", "[replica]") {
    const bytes frame = long_read_frame(GENERATE(false, true));
    const bytes expected = server.call(other, frame).body;
    evict();

    server.send(reader, frame);

    CHECK(serve(false).body == expected);
}

TEST_CASE_METHOD(cold_family, "cold znodes: no reply precedes that to the handshake", "[replica]") {
    evict();
    const replica_driver::connection client = server.connect();
    bytes frames;
    jute::writer{frames}(
        connect_frame(30'000),
        request_frame(-2, opcode::ping),
        request_frame(1, opcode::exists, paths.front(), false)
    );
    server.hold_log = true;
    REQUIRE_FALSE(server.server().zookeeper().on_frames(client, frames, server.now()).empty());
    server.server().on_rows_fetched(server.now());
    server.settle();
    CHECK(server.log_of(client).frames.empty());

    server.hold_log = false;
    server.settle();
    CHECK(server.log_of(client).frames.size() == 1);
}

TEST_CASE_METHOD(cold_family, "cold znodes: a read that holds writes waits rarely", "[replica]") {
    bytes frame = request_frame(2, opcode::multi_read);
    const auto add = [&](opcode type, bytes_view path) {
        jute::writer{frame}(multi_header{static_cast<std::int32_t>(type), false, -1}, path, false);
    };
    SECTION("multiRead") {
        for (std::size_t index = 0; index < paths.size() / 2; ++index) {
            add(opcode::get_data, paths[index]);
        }
        add(opcode::get_children, "/p");
        jute::writer{frame}(multi_header{-1, true, -1});
    }
    SECTION("setWatches") {
        std::erase(paths, "/p/child120");
        const std::vector<bytes> none;
        frame = request_frame(
            2, opcode::set_watches, server.server().last_applied(), paths, none, none
        );
    }
    const bytes expected = server.call(other, frame).body;
    evict();

    server.send(reader, frame);
    server.server().on_rows_fetched(server.now());
    server.settle();
    CHECK(blocking_count == 0); // no write waits yet
    server.send(other, create_frame(3, "/waits"));
    server.deliver();
    server.persist();
    for (int count = 0; server.log_of(reader).frames.empty(); ++count) {
        REQUIRE(count < 1000);
        REQUIRE(std::exchange(blocking_count, 0) <= 6);
        server.server().on_idle(server.now());
        server.deliver();
    }

    CHECK(fetched.size() >= 99);
    CHECK(server.log_of(reader).take().body == expected);
}

} // namespace conclave::test::cold_znodes_test
