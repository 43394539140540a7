#include "test/unit/maintenance/zookeeper_bytes.hpp"

#include <catch2/catch.hpp>

namespace zookeeper_snapshot_test {

using namespace conclave;
using namespace conclave::test;
using namespace conclave::maintenance;
using Catch::Matchers::Contains;

namespace {

std::string refusal_of(const bytes& octets) {
    text_source from{octets};
    zookeeper_state into;
    const auto read = read_zookeeper_snapshot(from, into);
    return read ? std::string{} : read.error();
}

} // namespace

TEST_CASE("zookeeper snapshot: nodes and sessions read back unchanged", "[snapshot]") {
    text_source from{small_snapshot().octets()};
    zookeeper_state into;
    const auto read = read_zookeeper_snapshot(from, into);
    REQUIRE(read);
    CHECK_FALSE(read->has_value());
    CHECK(into.sessions() == std::map<std::int64_t, std::int32_t>{{0x77, 4000}});
    REQUIRE(into.nodes().size() == 3);
    const zookeeper_node& node = into.nodes().at("/a");
    CHECK(node.data == "one");
    CHECK(*node.acl == jute_of(std::vector<acl_record>{{permission::read, "digest", "bob:x"}}));
    CHECK(node.czxid == zxid{3});
    CHECK(node.mzxid == zxid{4});
    CHECK(node.pzxid == zxid{6});
    CHECK(node.version == 1);
    CHECK(node.cversion == 5);
    CHECK(into.nodes().at("/e").owner == 0x77);
    CHECK_FALSE(into.nodes().at("/e").data.has_value());
    CHECK(into.nodes().at("/").acl->empty());
}

TEST_CASE("zookeeper snapshot: the digest after the nodes is read", "[snapshot]") {
    snapshot_writer made = small_snapshot();
    made.digest(9, 2, 77).seal();
    text_source from{made.octets()};
    zookeeper_state into;
    const auto read = read_zookeeper_snapshot(from, into);
    REQUIRE(read);
    REQUIRE(read->has_value());
    CHECK((*read)->at == zxid{9});
    CHECK((*read)->sum.value == 77);
}

TEST_CASE("zookeeper snapshot: every trailer of 3.4 to 3.9 is read", "[snapshot]") {
    snapshot_writer made = small_snapshot();
    bool has_digest = false;
    SECTION("none") {}
    SECTION("digest") {
        made.digest(9, 2, 77).seal();
        has_digest = true;
    }
    SECTION("last zxid") {
        made.last_zxid(9).seal();
    }
    SECTION("digest and last zxid") {
        made.digest(8, 2, 77).seal().last_zxid(9).seal();
        has_digest = true;
    }
    const bool has_trailer = made.octets().size() > small_snapshot().octets().size();
    text_source from{made.octets()};
    zookeeper_state into;
    const auto read = read_zookeeper_snapshot(from, into);
    INFO((read ? std::string{} : read.error()));
    REQUIRE(read);
    CHECK(read->has_value() == has_digest);
    CHECK(into.newest_effect() == zxid{has_trailer ? 9 : 6});
}

TEST_CASE("zookeeper snapshot: a truncated trailer is refused", "[snapshot][hostile]") {
    const std::size_t body = small_snapshot().octets().size();
    snapshot_writer made = small_snapshot();
    made.digest(8, 2, 77).seal();
    const std::size_t with_digest = made.octets().size();
    made.last_zxid(9).seal();
    for (std::size_t size = body + 1; size < made.octets().size(); ++size) {
        INFO(size);
        CHECK(refusal_of(made.octets().substr(0, size)).empty() == (size == with_digest));
    }
}

TEST_CASE("zookeeper snapshot: a truncation anywhere is refused", "[snapshot][hostile]") {
    const bytes whole = small_snapshot().octets();
    for (std::size_t size = 0; size < whole.size(); ++size) {
        INFO(size);
        CHECK_FALSE(refusal_of(whole.substr(0, size)).empty());
    }
}

TEST_CASE("zookeeper snapshot: a flipped bit anywhere is refused", "[snapshot][hostile]") {
    const bytes whole = small_snapshot().octets();
    for (std::size_t at = 8; at < whole.size(); ++at) {
        bytes flipped = whole;
        flipped[at] = static_cast<char>(flipped[at] ^ 0x10);
        INFO(at);
        CHECK_FALSE(refusal_of(flipped).empty());
    }
}

TEST_CASE(
    "zookeeper snapshot: invalid content is reported with its offset", "[snapshot][hostile]"
) {
    CHECK_THAT(refusal_of("not a snapshot at all"), Contains("no snapshot of ZooKeeper"));
    snapshot_writer orphan;
    orphan.sessions({}).acls({}).node("", "").node("/a/b", "").end_of_nodes().seal();
    CHECK_THAT(refusal_of(orphan.octets()), Contains("the parent of /a/b is missing (at offset"));
    snapshot_writer strange;
    strange.sessions({}).acls({}).node("", "").node("/a//b", "").end_of_nodes().seal();
    CHECK_THAT(refusal_of(strange.octets()), Contains("invalid node path"));
}

TEST_CASE("zookeeper snapshot: an ACL that the table lacks is unknown", "[snapshot][fuzzy]") {
    snapshot_writer made;
    made.sessions({}).acls({}).node("", "").node("/late", "", {}, 4).end_of_nodes().seal();
    text_source from{made.octets()};
    zookeeper_state into;
    REQUIRE(read_zookeeper_snapshot(from, into));
    CHECK(into.paths_without_acl() == std::vector<bytes>{"/late"});
}

TEST_CASE("zookeeper snapshot: a false length field allocates no memory", "[snapshot][hostile]") {
    bytes octets = jute_of(std::int32_t{0x5a4b534e}, std::int32_t{2}, std::int64_t{-1});
    octets += jute_of(std::int32_t{0}, std::int32_t{0}, std::int32_t{0x7fffffff});
    CHECK_THAT(refusal_of(octets), Contains("truncated"));
}

} // namespace zookeeper_snapshot_test
