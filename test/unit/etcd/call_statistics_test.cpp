#include "server/ports/etcd/call_statistics.hpp"
#include "test/unit/etcd/web_client.hpp"

#include <catch2/catch.hpp>

namespace conclave::etcd {

namespace {

std::int64_t ended_with(kv::grpc_code how, const call_counts& in) {
    return in.ended.at(static_cast<std::size_t>(how));
}

} // namespace

TEST_CASE("call_statistics: a call has one end", "[etcd][statistics]") {
    call_statistics statistics;
    CHECK(statistics.read().empty());
    {
        counted_call answered{statistics, kv::method::put};
        const counted_call cancelled{statistics, kv::method::put};
        const counted_call other{statistics, kv::method::hash_kv};
        answered.end(kv::grpc_code::ok);
        answered.end(kv::grpc_code::internal);
        CHECK(statistics.read().size() == 2);
    }
    const call_counts puts = statistics.read().front();
    CHECK(puts.what == kv::method::put);
    CHECK(puts.started == 2);
    CHECK(ended_with(kv::grpc_code::ok, puts) == 1);
    CHECK(ended_with(kv::grpc_code::internal, puts) == 0);
    CHECK(ended_with(kv::grpc_code::cancelled, puts) == 1);
}

TEST_CASE("call_statistics: calls through the gateway count", "[etcd][statistics]") {
    web_client client{"POST", "/v3/kv/put", {}, "{}"};
    const call_statistics& statistics = *client.settings.calls;
    CHECK(statistics.read().front().started == 1);
    client.end_call(kv::error::no_space);
    client.exchange.reset();
    const call_counts puts = statistics.read().front();
    CHECK(ended_with(kv::grpc_code::resource_exhausted, puts) == 1);
    CHECK(ended_with(kv::grpc_code::cancelled, puts) == 0);
}

} // namespace conclave::etcd
