#include "server/ports/admin/members/member_directory.hpp"

#include <conclave/jute.hpp>

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::admin;
using namespace std::chrono_literals;

namespace {

member_report leader_report() {
    member_report report;
    report.role = zab::role::leading;
    report.leader = server_id{2};
    report.promised = epoch{4};
    report.logged = zxid{epoch{4}, 17};
    report.applied = zxid{epoch{4}, 16};
    report.started_wall_ms = 1'795'244'786'000;
    report.console = "http://127.0.0.1:2202";
    report.followers = {{server_id{1}, 1, 0}, {server_id{3}, 250, 3100}};
    report.clients = {{session_id{0x1f}, "10.0.0.9:4000"}};
    return report;
}

replica::heard_report heard(const member_report& report, replica::time_point at) {
    return {server_id{2}, encode(report), at};
}

link_facts link_to(std::uint32_t id, bool is_up) {
    link_facts link;
    link.id = server_id{id};
    link.is_up = is_up;
    return link;
}

} // namespace

TEST_CASE("member report: it is read as it was written", "[admin][members]") {
    member_report report = leader_report();
    report.is_witness = true;
    report.etcd_member = GENERATE("", "name");
    report.fitness = {replica::availability::disk_stalled, zab::pace::stalled, true};
    report.followers.back().acknowledge_ms = 700;
    report.followers.back().round_trip_ms = 3;
    report.busiest.push_back({"10.0.0.7:4711", {}, 12, 600});
    CHECK(decode_member_report(encode(report)) == report);
}

TEST_CASE("member report: fields of later versions are ignored", "[admin][members]") {
    const member_report report = leader_report();
    CHECK(decode_member_report(encode(report) + "more") == report);
}

TEST_CASE("member report: only the content of 0.5.0 may be shorter", "[admin][members]") {
    const bytes content = encode(leader_report());
    const std::size_t without_clients = content.size() - sizeof(std::int32_t);
    for (std::size_t size = 0; size < content.size(); ++size) {
        const auto read = decode_member_report(bytes_view{content}.substr(0, size));
        CHECK(read == (size == without_clients ? std::optional{leader_report()} : std::nullopt));
    }
    CHECK_FALSE(decode_member_report("\x7f" + content.substr(1)));
}

TEST_CASE(
    "member report: a console is linked only where a browser reaches it", "[admin][members]"
) {
    const auto console = [](bytes_view url, bytes_view member = "10.0.0.2:2888:3888:participant") {
        return reachable_console(url, member, "10.0.0.1:2888:3888:participant");
    };
    CHECK(console("http://10.9.0.2:2180") == "http://10.9.0.2:2180");
    CHECK(console("https://0.0.0.0:2180") == "https://10.0.0.2:2180");
    CHECK(console("http://[::]:2180", "[fd00::2]:2888:3888") == "http://[fd00::2]:2180");
    CHECK(console("http://127.0.0.1:2180").empty());
    CHECK(console("http://127.0.0.1:2202", "10.0.0.1:2890:3890") == "http://127.0.0.1:2202");
    CHECK(console("").empty());
    CHECK(console("javascript://x:1").empty());
}

TEST_CASE(
    "member directory: clients are found at the server that reported them", "[admin][members]"
) {
    member_directory others;
    others.learn(heard(leader_report(), 1s));
    const client_place* const place = others.place_of(session_id{0x1f});
    REQUIRE(place != nullptr);
    CHECK(place->server == server_id{2});
    CHECK(place->address == "10.0.0.9:4000");
    CHECK(others.place_of(session_id{0x20}) == nullptr);
}

TEST_CASE(
    "member directory: a client that is not reported again is forgotten", "[admin][members]"
) {
    member_directory others;
    const std::vector links{link_to(2, true)};
    others.follow(links, {0s, 0});
    others.learn(heard(leader_report(), 1s));
    const bool matters = GENERATE(false, true);
    others.forget_old_clients(60s, [&](session_id) { return matters; });
    CHECK(others.place_of(session_id{0x1f}) != nullptr);
    others.forget_old_clients(121s, [&](session_id) { return matters; });
    CHECK((others.last_place_of(session_id{0x1f}) != nullptr) == matters);
    CHECK(others.place_of(session_id{0x1f}) == nullptr);
}

TEST_CASE("member directory: it keeps a bounded number of clients", "[admin][members]") {
    member_directory others;
    member_report report;
    for (std::size_t number = 0; number <= member_directory::client_count_max; ++number) {
        report.clients.push_back({session_id{static_cast<std::int64_t>(number)}, "a:1"});
    }
    others.learn(heard(report, 1s));
    CHECK(others.place_of(session_id{member_directory::client_count_max - 1}) != nullptr);
    CHECK(others.place_of(session_id{member_directory::client_count_max}) == nullptr);
}

TEST_CASE(
    "member directory: a lost link is a change and the first link is none", "[admin][members]"
) {
    member_directory others;
    others.follow({link_to(2, false)}, {1s, 1000});
    others.follow({link_to(2, true)}, {2s, 2000});
    CHECK(others.changes().empty());
    others.follow({link_to(2, false)}, {3s, 3000});
    others.follow({link_to(2, false)}, {4s, 4000});
    others.follow({link_to(2, true)}, {5s, 5000});
    REQUIRE(others.changes().size() == 2);
    CHECK(others.changes()[0].wall_ms == 3000);
    CHECK_FALSE(others.changes()[0].is_linked);
    CHECK(others.changes()[1].is_linked);
    others.follow({}, {6s, 6000});
    CHECK(others.find(server_id{2}) == nullptr);
}
