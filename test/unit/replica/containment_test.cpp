#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/server.hpp"
#include "test/support/containment_capture.hpp"
#include "test/support/memory_tables.hpp"
#include "test/support/wire_client.hpp"

#include <catch2/catch.hpp>

namespace conclave::replica {

namespace {

/// A checkpoint that calls `before_read` before each access.
class failing_tables final : public rows::table_reader {
public:
    using visitor = function_ref<bool(bytes_view key, bytes_view value)>;

    [[nodiscard]] std::optional<bytes_view> get(rows::table in, bytes_view key) const override {
        before_read();
        return tables_.get(in, key);
    }

    void scan(rows::table in, bytes_view prefix, visitor visit) const override {
        scan_from(in, prefix, prefix, visit);
    }

    void
    scan_from(rows::table in, bytes_view prefix, bytes_view from, visitor visit) const override {
        before_read();
        tables_.scan_from(in, prefix, from, visit);
    }

    void refresh() override {}

    std::function<void()> before_read = [] {
    };

private:
    test::memory_tables tables_;
};

/// A server with a session and a key, whose reads from the checkpoint throw from then on.
struct failing_server {
    explicit failing_server(std::function<void()> fail) {
        server.start(now);
        settle();
        client = server.zookeeper().on_connect({"127.0.0.1", 1}, now);
        send(test::connect_frame(10'000));
        call(kv::method::put, kv::put_request{"a"});
        tables.before_read = std::move(fail);
    }

    /// @return what clients have got
    core::outputs settle() {
        core::outputs all;
        for (bool is_busy = true; is_busy;) {
            core::outputs next;
            server.take_outputs(next, now);
            all.clients.insert(all.clients.end(), next.clients.begin(), next.clients.end());
            all.calls.insert(all.calls.end(), next.calls.begin(), next.calls.end());
            is_busy = !next.records.empty() || server.has_work();
            if (!next.records.empty()) {
                server.on_persisted(next.operation, now);
            } else if (is_busy) {
                server.on_idle(now);
            }
        }
        return all;
    }

    core::outputs send(bytes_view frame) {
        server.zookeeper().on_frame(client, frame, now);
        return settle();
    }

    template <class Request>
    std::optional<kv::error> call(kv::method what, const Request& request) {
        const bytes encoded = kv::encode(request);
        const kv::call begun{{1, ++call_count}, what, encoded};
        server.etcd().on_calls({&begun, 1}, now);
        return settle().calls.at(0).end;
    }

    instant now{std::chrono::hours{1}, 1'700'000'000'000};
    failing_tables tables;
    core::server server{{}, tables};
    zookeeper::connection_id client;
    std::uint32_t call_count = 0;
};

void lack_memory() {
    throw std::bad_alloc{};
}

bytes read_of_missing_node() {
    return test::request_frame(1, opcode::get_data, read_request{"/missing", false});
}

} // namespace

TEST_CASE("containment: a read of a node that throws closes its connection", "[replica]") {
    const test::containment_capture contained;
    failing_server at{lack_memory};
    const zookeeper::client_output output = at.send(read_of_missing_node()).clients.at(0);
    CHECK(output.close);
    CHECK(output.frames.empty());
    CHECK(contained.count() == 1);
    CHECK(at.server.is_serving());
}

TEST_CASE("containment: a read of keys that throws ends its call", "[replica]") {
    failing_server at{lack_memory};
    const kv::method what = GENERATE(kv::method::range, kv::method::range_stream);
    CHECK(at.call(what, kv::range_request{"b", "c"}) == kv::error::internal);
    at.tables.before_read = [] {
    };
    CHECK(at.call(kv::method::range, kv::range_request{"a"}) == kv::error::none);
}

TEST_CASE("containment: a write that throws stops the server", "[replica]") {
    failing_server at{lack_memory};
    SECTION("of a node") {
        CHECK_THROWS_AS(at.send(test::create_frame(1, "/new")), std::bad_alloc);
    }
    SECTION("of a key") {
        CHECK_THROWS_AS(at.call(kv::method::put, kv::put_request{"b"}), std::bad_alloc);
    }
}

TEST_CASE("containment: a read of a damaged row stops the server", "[replica]") {
    failing_server at{[] {
        throw rows::corrupt_state{rows::table::node, "/missing", "it is damaged"};
    }};
    CHECK_THROWS_AS(at.send(read_of_missing_node()), rows::corrupt_state);
}

} // namespace conclave::replica
