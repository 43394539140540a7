#include "server/core/replica/load_profile.hpp"

#include <catch2/catch.hpp>

namespace conclave::replica {

namespace {

void note_load(load_profile& in, const load_source& from, std::size_t steps, time_point now) {
    if (in.count(steps)) {
        in.add(from, 1, now);
    }
}

} // namespace

TEST_CASE("load profile: shares follow the steps and not the requests", "[profile]") {
    const time_point now = std::chrono::hours{1};
    load_profile profile;
    std::uint64_t small_count = 0; // since the last sample of that client
    for (int round = 0; round < 300; ++round) {
        for (int count = 0; count < 1000; ++count) {
            ++small_count;
            if (profile.count(1)) {
                profile.add({false, "10.0.0.1:1", {}, "/small"}, small_count, now);
                small_count = 0;
            }
        }
        const bytes path = "/app/big/" + std::to_string(round);
        const bytes address = "10.0.0.2:" + std::to_string(round);
        note_load(profile, {false, address, {}, path}, 3000, now);
    }
    const load_report report = profile.report(now);
    REQUIRE(report.shares.size() == 2);
    CHECK(report.shares[0].address.starts_with("10.0.0.2:"));
    CHECK(report.shares[0].prefix == "/app/big");
    CHECK(report.shares[0].steps * 100 / report.steps == Approx(75).margin(5));
    CHECK(report.shares[1].prefix == "/small");
    CHECK(profile.report(now + std::chrono::seconds{11}).shares.empty());
}

TEST_CASE("load profile: a host is named by its busiest connection", "[profile]") {
    const time_point now = std::chrono::hours{1};
    load_profile profile;
    note_load(profile, {false, "10.0.0.1:1", session_id{1}, "/app"}, 10'000, now);
    note_load(profile, {false, "10.0.0.1:2", session_id{2}, "/app"}, 100'000, now);
    note_load(profile, {false, "10.0.0.1:1", session_id{1}, "/app"}, 10'000, now);
    const load_share only = profile.report(now).shares.at(0);
    CHECK(only.address == "10.0.0.1:2");
    CHECK(only.session == session_id{2});
}

TEST_CASE("load profile: long reads count apart from a host's other requests", "[profile]") {
    const time_point now = std::chrono::hours{1};
    load_profile profile;
    const auto note = [&](bytes_view path, bool is_write, std::size_t steps, std::uint64_t count) {
        REQUIRE(profile.count(steps));
        profile.add({false, "10.0.0.1:1", {}, path, is_write}, count, now);
    };
    note("/app/big", false, 100'000, 2);
    note("/app/settings", false, 5000, 5000);
    note("/app/big/1", true, 5000, 1000);
    const load_share first = profile.report(now).shares.at(0);
    CHECK(first.prefix == "/app/big");
    CHECK(first.operation_count == 2);
}

TEST_CASE("load profile: the prefix of keys ends with their last common slash", "[profile]") {
    const auto prefix_of_keys = [](std::initializer_list<bytes_view> keys) {
        load_profile profile;
        for (const bytes_view each : keys) {
            note_load(profile, {true, "10.0.0.1:1", {}, each}, 10'000, std::chrono::hours{1});
        }
        return profile.report(std::chrono::hours{1}).shares.at(0).prefix;
    };
    CHECK(prefix_of_keys({"/registry/pods/a1", "/registry/pods/a2"}) == "/registry/pods/");
    CHECK(prefix_of_keys({"job-17", "job-28"}) == "job-");
}

} // namespace conclave::replica
