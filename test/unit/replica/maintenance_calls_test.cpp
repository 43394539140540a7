#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "test/support/log_capture.hpp"
#include "test/support/replica_driver.hpp"
#include "test/unit/replica/etcd_ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::replica {

namespace {

using kv::method;

struct maintained_server {
    static constexpr kv::range_request all_keys{{"\0", 1}, {"\0", 1}};

    test::replica_disk disk;
    std::optional<test::replica_driver> server{std::in_place, disk};

    template <class Request>
    std::optional<kv::error> end_of(method what, const Request& request) {
        const kv::call_id id = server->begin(what, request);
        server->settle();
        return server->log_of(id).end;
    }

    auto put(bytes_view key, bytes_view value = {}, std::int64_t lease_id = 0) {
        return end_of(method::put, kv::put_request{key, value, lease_id});
    }

    auto set_alarm(kv::alarm_action action, kv::alarm_type type, std::uint64_t member = 1) {
        return end_of(method::alarm, kv::alarm_request{action, member, type});
    }

    std::uint32_t hash_at(std::int64_t revision) {
        return server->ask<kv::hash_response>(method::hash_kv, kv::hash_request{revision})->hash;
    }

    void put_several_parts() {
        for (int number = 0; number < 30; ++number) {
            put(std::to_string(number), bytes(100'000, 'v'));
        }
    }
};

struct range_part {
    bytes_view content;

    static void fields(auto& archive, auto& message) {
        archive(1, "range_response", message.content);
    }
};

/// No connection ever waits for its turn.
struct ample_turns {
    static constexpr std::size_t steps = 1'000'000'000;

    conclave::replica::turn_schedule schedule{{steps, steps}};
    conclave::replica::load_profile profile;
    conclave::replica::instant now;
    std::function<void(std::uint32_t)> take_turn;
    etcd::call_turns turns{schedule, profile, now, [this](std::uint32_t of) {
                               take_turn(of);
                           }};
};

/// The reads of a server without the rest of its service.
struct reads_alone : ample_turns {
    reads_alone(
        const kv::state& keys,
        std::size_t steps_at_once,
        std::size_t unsent_size_max,
        etcd::answer_limits limits = {}
    )
        : reads{keys, turns, configured, steps, limits} {
        configured.steps_at_once = steps_at_once;
        configured.unsent_answers_max = unsent_size_max;
        take_turn = [this](std::uint32_t of) {
            reads.take_turn(of, {});
        };
    }

    void begin(kv::call_id as) {
        const bytes request = kv::encode(maintained_server::all_keys);
        turns.open({as, method::range, request});
        reads.begin({as, method::range, request}, {});
    }

    [[nodiscard]] bool has_work() const { return schedule.has_work(); }

    void work(std::vector<kv::call_output>& output) {
        schedule.give_turns();
        reads.take_output(output);
    }

    etcd::key_settings configured;
    etcd::key_reads reads;
};

} // namespace

TEST_CASE_METHOD(
    maintained_server, "alarm: NOSPACE refuses puts until it is disarmed", "[maintenance]"
) {
    put("a");
    set_alarm(kv::alarm_action::activate, kv::alarm_type::no_space);
    server->server().request_checkpoint(server->now());
    server->settle();
    server.emplace(disk);
    CHECK_NOTHROW(server->server().etcd().keys().check_rows([] {}));
    CHECK(put("b") == kv::error::no_space);
    CHECK(end_of(method::delete_range, kv::delete_range_request{"a"}) == kv::error::none);
    set_alarm(kv::alarm_action::deactivate, kv::alarm_type::no_space);
    CHECK(put("b") == kv::error::none);
}

TEST_CASE_METHOD(
    maintained_server, "alarm: CORRUPT defers the expiry of a lease", "[maintenance]"
) {
    end_of(method::lease_grant, kv::lease_grant_request{2, 7});
    put("a", "", 7);
    set_alarm(kv::alarm_action::activate, kv::alarm_type::corrupt);
    const zxid before = server->server().last_applied();
    server->advance(std::chrono::seconds{5});
    CHECK(server->server().last_applied().value - before.value < 10);
    CHECK(end_of(method::delete_range, kv::delete_range_request{"a"}) == kv::error::corrupt);
    CHECK(server->server().etcd().keys().key_count() == 1);
    set_alarm(kv::alarm_action::deactivate, kv::alarm_type::corrupt);
    server->advance(std::chrono::seconds{5});
    CHECK(server->server().etcd().keys().key_count() == 0);
}

TEST_CASE_METHOD(maintained_server, "alarm: their number is limited", "[maintenance]") {
    std::uint64_t count = 0;
    while (set_alarm(kv::alarm_action::activate, kv::alarm_type::no_space, count) == kv::error::none
    ) {
        REQUIRE(++count <= 1024);
    }
    CHECK(count == 1024);
}

TEST_CASE_METHOD(
    maintained_server, "hash: it depends on the keys at its revision only", "[maintenance]"
) {
    maintained_server other;
    other.put("a", "other");
    put("a", "one");
    const std::uint32_t first = hash_at(0);
    CHECK(first != other.hash_at(0));
    put_several_parts();
    put("a", "two");
    end_of(method::compact, kv::compaction_request{2});
    CHECK(hash_at(2) == first);
    CHECK(hash_at(0) != first);
    CHECK(end_of(method::hash_kv, kv::hash_request{1}) == kv::error::compacted);
    CHECK(end_of(method::hash_kv, kv::hash_request{99}) == kv::error::future_revision);
}

TEST_CASE_METHOD(maintained_server, "downgrade: every version is refused", "[maintenance]") {
    CHECK(
        end_of(method::downgrade, kv::downgrade_request{{}, {"3.4"}}) ==
        kv::error::bad_downgrade_target
    );
    CHECK(
        end_of(method::downgrade, kv::downgrade_request{{}, {"old"}}) ==
        kv::error::bad_downgrade_version
    );
}

TEST_CASE_METHOD(
    maintained_server, "members: a peer URL is a scheme with host and port", "[maintenance]"
) {
    const auto add = [&](bytes_view url) {
        return end_of(method::member_add, kv::member_add_request{{{url}}});
    };
    for (const bytes_view each :
         {"", "a:1", "http://a", "http://:1", "http://a:1/b", "http://a,b:1", "http://a\n:1"}) {
        CHECK(add(each) == kv::error::bad_member_urls);
    }
    CHECK(add("https://[::1]:2888") == kv::error::reconfig_disabled);
}

TEST_CASE_METHOD(
    maintained_server, "range stream: its parts add up to the answer of Range", "[maintenance]"
) {
    put_several_parts();
    kv::range_request asked = all_keys;
    asked.limit = GENERATE(0, 20);
    asked.sort_order = GENERATE(kv::sort_order::none, kv::sort_order::descend);
    const auto whole = server->ask<kv::range_response>(method::range, asked);
    std::vector<kv::call_output> output;
    ample_turns ample;
    etcd::range_streams streams{server->server().etcd().keys(), ample.turns, output};
    streams.begin({{1, 1}, method::range_stream, kv::encode(asked)}, *whole->header, {});
    put("5", "too late");
    while (streams.has_work()) {
        streams.work(10);
        streams.on_sent({1, 1}, etcd::range_streams::unsent_size_max, {});
    }
    bytes merged;
    for (const kv::call_output& each : output) {
        CHECK(each.message.size() < 2 * etcd::range_streams::part_size);
        merged += kv::decode<range_part>(each.message)->content;
    }
    const kv::range_response streamed = kv::decode<kv::range_response>(merged).value();
    CHECK(streamed == kv::range_response{whole->header, whole->kvs, whole->more, whole->count});
    CHECK(output.back().end == kv::error::none);
}

TEST_CASE_METHOD(
    maintained_server,
    "range stream: it waits for a slow client until a compaction",
    "[maintenance]"
) {
    put_several_parts();
    std::vector<kv::call_output> output;
    ample_turns ample;
    etcd::range_streams streams{server->server().etcd().keys(), ample.turns, output};
    streams.begin({{1, 1}, method::range_stream, kv::encode(all_keys)}, {}, {});
    while (streams.has_work()) {
        streams.work(10);
    }
    CHECK(output.size() == 4);
    put("later");
    end_of(method::compact, kv::compaction_request{server->server().etcd().keys().revision()});
    streams.work(10);
    CHECK(output.back().end == kv::error::compacted);
}

TEST_CASE_METHOD(
    maintained_server,
    "range stream: at the limit a new one ends one that is not read",
    "[maintenance]"
) {
    put_several_parts();
    std::vector<kv::call_output> output;
    ample_turns ample;
    etcd::range_streams streams{server->server().etcd().keys(), ample.turns, output};
    streams.begin({{1, 1}, method::range_stream, kv::encode(all_keys)}, {}, {});
    while (streams.has_work()) {
        streams.work(10);
    }
    output.clear();
    for (std::uint32_t stream = 1; stream <= etcd::range_streams::count_max; ++stream) {
        streams.begin({{2, stream}, method::range_stream, kv::encode(all_keys)}, {}, {});
    }
    std::erase_if(output, [](const kv::call_output& each) { return !each.end; });
    REQUIRE(output.size() == 1);
    CHECK(output.front().to.connection == 2); // the first client may only be slow

    output.clear();
    const time_point later = etcd::range_streams::silence_max;
    streams.begin({{3, 1}, method::range_stream, kv::encode(all_keys)}, {}, later);
    REQUIRE(output.size() == 1);
    CHECK(output.front().to == kv::call_id{1, 1});
    CHECK(output.front().end == kv::error::too_many_requests);

    output.clear();
    streams.begin({{4, 1}, method::range_stream, kv::encode(all_keys)}, {}, later);
    REQUIRE(output.size() == 1);
    CHECK(output.front().to.connection == 2); // it holds nearly all places
}

TEST_CASE_METHOD(
    maintained_server, "reads: they wait while their connection has unsent answers", "[maintenance]"
) {
    put_several_parts();
    const kv::state& keys = server->server().etcd().keys();
    reads_alone alone{keys, ample_turns::steps, 1};
    const auto answered_after = [&](std::initializer_list<kv::call_id> calls) {
        for (const kv::call_id each : calls) {
            alone.begin(each);
        }
        std::vector<kv::call_output> output;
        alone.work(output);
        std::vector<kv::call_id> answered;
        std::ranges::transform(output, std::back_inserter(answered), &kv::call_output::to);
        return answered;
    };
    using calls = std::vector<kv::call_id>;
    CHECK(answered_after({{1, 1}, {1, 3}, {1, 5}, {1, 7}, {2, 1}}) == calls{{1, 1}, {2, 1}});
    CHECK_FALSE(alone.has_work());
    CHECK(alone.turns.account_of(2).waiting_size == 0);
    alone.reads.on_sent({1, 1});
    CHECK(alone.has_work());
    CHECK(answered_after({}) == calls{{1, 3}});
    alone.reads.forget({1, 5});
    alone.reads.forget({1, 3});
    CHECK(answered_after({}) == calls{{1, 7}});
}

TEST_CASE_METHOD(
    maintained_server, "reads: those of many connections are answered in parts", "[maintenance]"
) {
    put_several_parts();
    const kv::state& keys = server->server().etcd().keys();
    reads_alone alone{keys, ample_turns::steps, 0};
    for (std::uint32_t connection = 1; connection <= 20; ++connection) {
        alone.begin({connection, 1});
    }
    std::vector<kv::call_output> output;
    alone.reads.take_output(output);
    CHECK(output.size() < 20);
    while (alone.has_work()) {
        alone.work(output);
    }
    CHECK(output.size() == 20);
}

namespace {

/// Reads of 3 MB in small steps, with a usual limit of 500 kB.
struct long_reads : maintained_server, reads_alone {
    explicit long_reads(std::size_t range_size_max = 5'000'000)
        : reads_alone{server->server().etcd().keys(), 10, 1, {500'000, range_size_max}} {
        put_several_parts();
    }

    std::vector<kv::call_output> finish() {
        std::vector<kv::call_output> output;
        while (has_work()) {
            work(output);
        }
        return output;
    }
};

} // namespace

TEST_CASE_METHOD(long_reads, "reads: a long one is reported once as under way", "[maintenance]") {
    begin({1, 1});
    begin({2, 1});
    reads.forget({2, 1});
    std::vector<kv::call_output> news;
    reads.take_news(news);
    reads.take_news(news);
    REQUIRE(news.size() == 1);
    CHECK(news.front().to == kv::call_id{1, 1});
    CHECK(news.front().delay == kv::delay_news::under_way);
}

TEST_CASE_METHOD(long_reads, "reads: Ranges pass the usual limit one by one", "[maintenance]") {
    begin({1, 1});
    begin({2, 1});
    std::vector<kv::call_output> output;
    std::vector<int> rounds;
    for (int round = 0; has_work(); ++round) {
        work(output);
        rounds.resize(output.size(), round);
    }
    REQUIRE(output.size() == 2);
    CHECK(output.front().size() > 3'000'000);
    CHECK(output.back().take_whole() == output.front().take_whole());
    CHECK(rounds.back() > rounds.front() * 3 / 2);
}

TEST_CASE_METHOD(
    long_reads, "reads: a connection holds one unread answer above the usual limit", "[maintenance]"
) {
    begin({1, 1});
    begin({1, 3});
    const std::vector<kv::call_output> output = finish();
    REQUIRE(output.size() == 2);
    CHECK(output.front().end == kv::error::none);
    CHECK(output.back().end == kv::error::too_many_requests);
}

TEST_CASE("reads: a Range above its own limit is refused and logged", "[maintenance]") {
    long_reads limited{2'000'000};
    const test::log_capture logged;
    limited.begin({1, 1});
    CHECK(limited.finish().at(0).end == kv::error::request_too_large);
    CHECK(test::log_capture::count("answer to an etcd client refused") == 1);
}

TEST_CASE_METHOD(maintained_server, "range stream: it has the errors of Range", "[maintenance]") {
    CHECK(end_of(method::range_stream, all_keys) == kv::error::none);
    CHECK(end_of(method::range_stream, kv::range_request{}) == kv::error::empty_key);
    CHECK(
        end_of(method::range_stream, kv::range_request{.key = "a", .revision = 9}) ==
        kv::error::future_revision
    );
}

TEST_CASE("maintenance: Status of an empty store has sizes and the fields of 3.6", "[replica]") {
    core::settings configured;
    configured.keys.announced_version = "3.8.12";
    test::etcd_ensemble all{1, configured};
    const auto status = all.must<kv::status_response>(kv::method::status, kv::empty_request{});
    CHECK(status->version.value == "3.8.12");
    CHECK(status->storage_version.value == "3.8.0");
    CHECK(status->db_size > 0);
    CHECK(status->db_size_in_use > 0);
    CHECK(status->db_size_quota == configured.keys.quota);
    CHECK_FALSE(status->downgrade_info.value().enabled);
}

} // namespace conclave::replica
