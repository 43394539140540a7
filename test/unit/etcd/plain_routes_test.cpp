#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/ports/etcd/health_check.hpp"
#include "test/unit/etcd/web_client.hpp"

#include <catch2/catch.hpp>

namespace conclave::etcd {

namespace {

/// The response to a health check of a server with these alarms, whose read ends so.
bytes check(bytes target, kv::error reading, const std::vector<kv::alarm_type>& alarms = {}) {
    web_client client{"GET", std::move(target), {}, ""};
    CHECK(client.asked.calls.size() == 2);
    kv::alarm_response answer;
    for (const kv::alarm_type each : alarms) {
        answer.alarms.push_back({1, each});
    }
    const std::uint32_t second = web_client::stream - 1;
    CHECK(exchange_of(second) == web_client::stream);
    client.exchange->deliver({{1, second}, encode(answer), nullptr, kv::error::none}, client.asked);
    CHECK(client.response() == "none");
    client.end_call(reading);
    return client.response();
}

/// The response of a server whose read succeeds.
bytes probe(bytes target, const kv::probe_response& found) {
    web_client client{"GET", std::move(target), {}, ""};
    client.exchange->deliver(
        {{1, web_client::stream - 1}, encode(found), nullptr, kv::error::none}, client.asked
    );
    const bool awaits_read = found.obstacle.value.empty() || !client.asked.calls[1].needs_leader;
    CHECK(client.exchange->has_calls() == awaits_read);
    client.end_call(kv::error::none);
    return client.response();
}

} // namespace

TEST_CASE("plain_routes: /version announces the API that clients know", "[etcd][routes]") {
    web_client client{"GET", "/version"};
    CHECK(
        client.response() == R"(200 {"etcdserver":"3.7.4","etcdcluster":"3.7.0","storage":"3.7.0"})"
    );
    CHECK(first_value(client.exchange->response()->fields, "content-type") == "application/json");
    CHECK(first_value(client.exchange->response()->fields, "server") == "Conclave");
}

TEST_CASE("plain_routes: other methods and paths are refused", "[etcd][routes]") {
    for (const char* const path : {"/version", "/health", "/livez", "/readyz"}) {
        web_client client{"POST", path};
        CHECK(client.response() == "405 Method Not Allowed\n");
        CHECK(
            client.exchange->response()->fields.front() == std::pair<bytes, bytes>{"allow", "GET"}
        );
    }
    CHECK(web_client{"GET", "/"}.response() == "404 404 page not found\n");
    CHECK(web_client{"GET", "/v2/keys"}.response() == "404 404 page not found\n");
    CHECK(web_client{"GET", "/readyz/nope"}.response() == "404 404 page not found\n");
}

TEST_CASE("plain_routes: /health needs a read that a quorum confirms", "[etcd][routes]") {
    const web_client client{"GET", "/health"};
    const started_call& read = client.asked.calls.back();
    CHECK(read.what == kv::method::range);
    CHECK(read.needs_leader);
    CHECK_FALSE(kv::decode<kv::range_request>(read.request)->serializable);

    CHECK(check("/health", kv::error::none) == R"(200 {"health":"true","reason":""})");
    CHECK(
        check("/health", kv::error::no_leader) ==
        "503 {\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n"
    );
    CHECK(
        check("/health", kv::error::timeout) ==
        "503 {\"health\":\"false\",\"reason\":\"RANGE ERROR:etcdserver: request timed out\"}\n"
    );
}

TEST_CASE(
    "plain_routes: a server that is out of service is alive but not ready", "[etcd][routes]"
) {
    const bytes_view obstacle = GENERATE("witness", "two_ensembles", "disk_stalled");
    const kv::probe_response found{.obstacle = {obstacle}};
    CHECK(probe("/livez", found).starts_with("200"));
    CHECK(probe("/health?serializable=true", found).starts_with("200"));
    CHECK(probe("/health", found).starts_with("503"));
    CHECK(probe("/readyz", found).starts_with("503"));
    CHECK(probe("/readyz/data_corruption", found).starts_with("503") == (obstacle == "witness"));
}

TEST_CASE("plain_routes: a damaged only copy is unhealthy but stays in service", "[etcd][routes]") {
    const kv::probe_response found{.has_damage = true};
    CHECK_THAT(probe("/health", found), Catch::StartsWith("503") && Catch::Contains("CORRUPT"));
    CHECK(probe("/readyz/data_corruption", found).starts_with("503"));
    for (const char* const path : {"/livez", "/readyz", "/health?serializable=true"}) {
        CHECK(probe(path, found).starts_with("200"));
    }
}

TEST_CASE(
    "plain_routes: health checks read an empty range, which needs no disk", "[etcd][routes]"
) {
    for (const char* const path : {"/health", "/health?serializable=true", "/livez", "/readyz"}) {
        const web_client client{"GET", path};
        const auto asked = kv::decode<kv::range_request>(client.asked.calls.back().request).value();
        CHECK(asked.range_end == asked.key);
    }
}

TEST_CASE("plain_routes: /health?serializable=true checks the server alone", "[etcd][routes]") {
    const web_client client{"GET", "/health?serializable=true"};
    const started_call& read = client.asked.calls.back();
    CHECK_FALSE(read.needs_leader);
    CHECK(kv::decode<kv::range_request>(read.request)->serializable);
}

TEST_CASE("plain_routes: an alarm makes /health fail unless it is excluded", "[etcd][routes]") {
    const std::vector alarms{kv::alarm_type::no_space};
    CHECK(
        check("/health", kv::error::none, alarms) ==
        "503 {\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}\n"
    );
    CHECK(check("/health?exclude=NOSPACE", kv::error::none, alarms).starts_with("200 "));
    CHECK(check("/health?exclude=CORRUPT", kv::error::none, alarms).starts_with("503 "));
}

TEST_CASE("plain_routes: health checks are counted", "[etcd][routes]") {
    web_client client{"GET", "/health"};
    client.end_call(kv::error::none, web_client::stream - 1);
    client.end_call(kv::error::timeout);
    CHECK(client.settings.health->good == 0);
    CHECK(client.settings.health->bad == 1);
}

TEST_CASE("plain_routes: a health check that takes too long fails", "[etcd][routes]") {
    web_client client{"GET", "/health"};
    client.exchange->on_time_over(client.asked);
    CHECK(client.asked.gone.size() == 2);
    CHECK(client.response().starts_with("503 {\"health\":\"false\""));
}

TEST_CASE("plain_routes: /livez does not depend on other servers", "[etcd][routes]") {
    const web_client client{"GET", "/livez"};
    CHECK_FALSE(client.asked.calls.back().needs_leader);
    CHECK(check("/livez", kv::error::none) == "200 ok\n");
    CHECK(check("/livez?verbose", kv::error::none) == "200 [+]serializable_read ok\nok\n");
    CHECK(check("/livez", kv::error::no_leader) == "200 ok\n");
}

TEST_CASE("plain_routes: /readyz lists its checks", "[etcd][routes]") {
    CHECK(check("/readyz", kv::error::none) == "200 ok\n");
    CHECK(
        check("/readyz?verbose", kv::error::none) ==
        "200 [+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\nok\n"
    );
    CHECK(
        check("/readyz", kv::error::timeout) ==
        "503 [+]data_corruption ok\n[+]serializable_read ok\n"
        "[-]linearizable_read failed: etcdserver: request timed out\n\n"
    );
    CHECK(check("/readyz?exclude=linearizable_read", kv::error::timeout) == "200 ok\n");
    CHECK(check("/readyz/serializable_read", kv::error::timeout) == "200 ok\n");
    CHECK(
        check("/readyz/data_corruption", kv::error::none, {kv::alarm_type::corrupt}) ==
        "503 [-]data_corruption failed: alarm activated: CORRUPT\n\n"
    );
}

TEST_CASE("plain_routes: /readyz/non_learner fails on an observer", "[etcd][routes]") {
    web_client client{"GET", "/readyz/non_learner"};
    REQUIRE(client.asked.calls.size() == 1);
    CHECK(client.asked.calls.front().what == kv::method::status);
    kv::status_response status;
    status.is_learner = GENERATE(false, true);
    client.answer(status);
    CHECK(
        client.response() == (status.is_learner
                                  ? "503 [-]non_learner failed: not supported for learner\n\n"
                                  : "200 ok\n")
    );
}

TEST_CASE("plain_routes: /metrics asks the server for the page", "[etcd][routes]") {
    web_client client{"GET", "/metrics"};
    CHECK(client.asked.metrics == std::vector<std::uint32_t>{web_client::stream});
    CHECK(client.response() == "none");
    client.exchange->deliver_metrics("a 1\n");
    CHECK(client.response() == "200 a 1\n");
}

} // namespace conclave::etcd
