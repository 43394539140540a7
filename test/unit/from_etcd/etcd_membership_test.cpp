#include "server/core/etcd/kv/messages/wire.hpp"
#include "server/tools/from_etcd/etcd_membership.hpp"
#include "server/tools/from_etcd/refusal.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <fstream>

namespace conclave::migration {

namespace {

/// Real etcd has written these directories: test/interop/etcd/make_member_files.py.
std::filesystem::path stored_directory(const std::string& version, const std::string& name) {
    return std::filesystem::path{CONCLAVE_MEMBER_FILES} / version / name;
}

etcd_files stored_files(const std::string& version, const std::string& name) {
    return find_etcd_files(stored_directory(version, name)).value();
}

std::uint64_t id_in(const nlohmann::json& text) {
    return std::stoull(text.get<std::string>());
}

struct changed_members {
    static constexpr int add = 0;
    static constexpr int remove = 1;
    static constexpr int update = 2;
    static constexpr int add_learner = 3;

    member_history history;

    void change(int type, std::uint64_t id, bytes_view described = {}) {
        member_entry entry{true, {}};
        kv::append_field(entry.content, 2, type);
        kv::append_field(entry.content, 3, id);
        kv::append_field(entry.content, 4, described);
        history.apply(1, entry, [](std::uint64_t) { return true; });
    }

    void publish(const bytes& request) {
        REQUIRE(publishes_member(request));
        history.apply(1, {false, request}, [](std::uint64_t) { return true; });
    }
};

} // namespace

TEST_CASE("etcd_membership: the ids and members are those that etcd lists", "[migration]") {
    const std::string version = GENERATE("3.4", "3.7");
    const std::string name = GENERATE("new", "restored", "resumed", "changed", "snapped");
    CAPTURE(version, name);
    const auto listed =
        nlohmann::json::parse(std::ifstream{stored_directory(version, name + ".json")});
    std::vector<etcd_member> expected;
    for (const nlohmann::json& each : listed.at("members")) {
        expected.push_back(
            {id_in(each.at("ID")),
             each.value("name", ""),
             each.at("peerURLs").get<std::vector<std::string>>(),
             each.value("isLearner", false)}
        );
    }
    std::ranges::sort(expected, {}, &etcd_member::id);

    const etcd_membership read = read_etcd_membership(stored_files(version, name));
    CHECK(read.cluster_id == id_in(listed.at("header").at("cluster_id")));
    CHECK(read.own_id == id_in(listed.at("header").at("member_id")));
    CHECK(read.members == expected);
    CHECK(read.is_fresh_from_restore == (name == "restored"));
}

TEST_CASE("etcd_membership: the log and the snapshot of Raft are needed", "[migration]") {
    const etcd_files restored = stored_files("3.7", "restored");
    CHECK_THROWS_WITH(
        read_etcd_membership({restored.database, {}}), Catch::Contains("name the data directory")
    );
    // That database is far enough for this log, but has no .snap file beside it.
    CHECK_THROWS_WITH(
        read_etcd_membership({stored_files("3.7", "new").database, restored.log}),
        Catch::Contains(".snap file of entry 3 is missing")
    );
}

TEST_CASE_METHOD(
    changed_members, "member_history: a learner starts and is promoted", "[migration]"
) {
    change(add_learner, 0xab, R"({"peerURLs":["http://a:1"],"isLearner":true})");
    bytes v2;
    kv::append_field(v2, 3, bytes_view{"/0/members/ab/attributes"});
    kv::append_field(v2, 4, bytes_view{R"({"name":"old"})"});
    publish(v2);
    CHECK(history.members() == std::vector<etcd_member>{{0xab, "old", {"http://a:1"}, true}});

    bytes v3;
    kv::append_field(v3, 1301, bytes_view{"\x08\xab\x01\x12\x05\x0a\x03new"});
    publish(v3);
    change(add, 0xab, R"({"peerURLs":null,"isPromote":true})");
    CHECK(history.members() == std::vector<etcd_member>{{0xab, "new", {"http://a:1"}, false}});
}

TEST_CASE_METHOD(changed_members, "member_history: a refused change has no effect", "[migration]") {
    change(add, 1, R"({"peerURLs":["http://a:1"]})");
    change(add, 2, R"({"peerURLs":["http://b:1"]})");
    change(add, 3, R"({"peerURLs":["http://c:1"]})");
    change(remove, 3);
    const std::vector<etcd_member> before = history.members();
    change(add, 3, R"({"peerURLs":["http://c:1"]})");
    change(add, 1, R"({"peerURLs":["http://d:1"]})");
    change(update, 2, R"({"peerURLs":["http://a:1"]})");
    change(update, 4, R"({"peerURLs":["http://d:1"]})");
    change(add, 4, R"({"isPromote":true})");
    CHECK(before.size() == 2);
    CHECK(history.members() == before);
}

TEST_CASE_METHOD(changed_members, "member_history: undecodable bytes are damage", "[migration]") {
    CHECK_THROWS_AS(change(add, 1, "{"), damage);
    CHECK_THROWS_AS(change(add, 1, R"({"peerURLs":7})"), damage);
    CHECK_THROWS_WITH(history.load("\x08\x01\x12\x01x"), Catch::Contains("checksum"));
}

} // namespace conclave::migration
