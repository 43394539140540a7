/// Who is before whom, told from the names of nodes.
#include "client/recipes/src/contenders.hpp"

#include <conclave/lock_names.hpp>

#include <catch2/catch.hpp>

using namespace conclave::recipes;
using namespace conclave::recipes::detail;

namespace {

const std::string uuid = "3f2b7c1e-5a90-4d1c-8e77-0123456789ab";
const std::string by_curator = "_c_" + uuid + "-";
const std::string by_kazoo = "3f2b7c1e5a904d1c8e770123456789ab";

std::vector<std::string> names(std::initializer_list<const char*> given) {
    return {given.begin(), given.end()};
}

std::optional<std::int32_t> sequence_of(std::string_view name) {
    const auto parsed = conclave::lock_names::parse(name);
    return parsed ? std::optional{parsed->number} : std::nullopt;
}

bool is_overtaken(const contest_rules& own, const std::string& later) {
    const std::string prefix = name_prefix(own, "00000000-0000-4000-8000-000000000000");
    const auto found = find_standing({prefix + "0000000001", later + "0000000002"}, prefix);
    return found && found->rival;
}

} // namespace

TEST_CASE("contenders: names are those of Curator and of kazoo", "[recipes][contenders]") {
    const std::string curator = "_c_3f2b7c1e-5a90-4d1c-8e77-0123c0c1a7e0-";
    const std::string kazoo = "3f2b7c1e5a904d1c8e770123c0c1a7e0";
    CHECK(name_prefix(lock_rules(layout::curator), uuid) == curator + "lock-");
    CHECK(name_prefix(read_rules(layout::curator), uuid) == curator + "__READ__");
    CHECK(name_prefix(write_rules(layout::curator), uuid) == curator + "__WRIT__");
    CHECK(name_prefix(latch_rules(), uuid) == curator + "latch-");
    CHECK(name_prefix(lock_rules(layout::kazoo), uuid) == kazoo + "__lock__");
    CHECK(name_prefix(read_rules(layout::kazoo), uuid) == kazoo + "__rlock__");
}

TEST_CASE("contenders: a number ends the name", "[recipes][contenders]") {
    CHECK(sequence_of("_c_x-lock-0000000042") == 42);
    CHECK(sequence_of("lock-0000000000") == 0);
    CHECK(sequence_of("lock-1000000000") == 1000000000);
    CHECK(sequence_of("abc__lock__2147483647") == 2147483647);
    CHECK(sequence_of("abc__lock__-2147483648") == -2147483648LL);
    CHECK(sequence_of("_c_x-lock--000000007") == -7);
    CHECK(sequence_of("abc__lock__-000000007") == -7);
    CHECK(sequence_of("lock--2147483648") == -2147483648LL);
    CHECK(sequence_of("0000000001") == 1);
    CHECK(sequence_of("x-17-1000000000") == 1000000000);
    CHECK(sequence_of("x-17--2147483648") == -2147483648LL);
    CHECK(sequence_of("n_-000000007") == -7);
}

TEST_CASE("contenders: other nodes do not take part", "[recipes][contenders]") {
    for (const char* name :
         {"", "lock-", "lock-000000001", "lock-00000000x1", "lock-0000000001x", "x-9999999999"}) {
        INFO(name);
        CHECK_FALSE(sequence_of(name));
    }
}

TEST_CASE("contenders: the first is it", "[recipes][contenders]") {
    const auto found = find_standing(
        names({"_c_b-lock-0000000008", "_c_a-lock-0000000007", "config"}), "_c_a-lock-"
    );
    CHECK(found == standing{"_c_a-lock-0000000007", {}, {}, {}});
}

TEST_CASE("contenders: each waits for the one before it alone", "[recipes][contenders]") {
    const auto found = find_standing(
        names(
            {"_c_d-lock-0000000010",
             "_c_c-lock-0000000009",
             "x__lock__0000000008",
             "_c_a-lock-0000000007"}
        ),
        "_c_c-lock-"
    );
    CHECK(found == standing{"_c_c-lock-0000000009", "x__lock__0000000008", {}, {}});
}

TEST_CASE("contenders: each recipe waits for the owners of all others", "[recipes][contenders]") {
    const std::string own =
        GENERATE("b-lock-", "b-latch-", "b-__WRIT__", "b-__READ__", "b__lock__", "b__rlock__");
    const std::string other =
        GENERATE("a-lock-", "a-latch-", "a-__WRIT__", "a__lock__", "x-17-", "n_", "");
    const auto found = find_standing({own + "0000000002", other + "0000000001"}, own);
    CHECK(found == standing{own + "0000000002", other + "0000000001", {}, {}});
}

TEST_CASE("contenders: a later node that does not wait is a rival", "[recipes][contenders]") {
    const contest_rules mutex = lock_rules(layout::curator);
    const contest_rules kazoo = lock_rules(layout::kazoo);
    CHECK(is_overtaken(mutex, by_curator + "latch-"));
    CHECK(is_overtaken(mutex, by_curator + "__READ__"));
    CHECK(is_overtaken(mutex, by_kazoo + "__lock__"));
    CHECK(is_overtaken(kazoo, by_curator + "lock-"));
    CHECK(is_overtaken(latch_rules(), by_curator + "lock-"));
    CHECK(is_overtaken(read_rules(layout::kazoo), by_curator + "__WRIT__"));

    CHECK_FALSE(is_overtaken(mutex, by_curator + "lock-"));
    CHECK_FALSE(is_overtaken(kazoo, by_kazoo + "__rlock__"));
    CHECK_FALSE(is_overtaken(read_rules(layout::kazoo), by_curator + "__READ__"));
    CHECK_FALSE(is_overtaken(mutex, name_prefix(latch_rules(), uuid)));
    CHECK_FALSE(is_overtaken(mutex, name_prefix(kazoo, uuid)));
    CHECK_FALSE(is_overtaken(kazoo, "_c_" + by_kazoo + "-lock-")); // Go
    CHECK_FALSE(is_overtaken(mutex, "x-17-"));                     // ZooKeeper's WriteLock
}

TEST_CASE("contenders: who has no node stands nowhere", "[recipes][contenders]") {
    CHECK_FALSE(find_standing(names({"_c_a-lock-0000000007"}), "_c_b-lock-"));
    CHECK_FALSE(find_standing({}, "_c_b-lock-"));
}

TEST_CASE("contenders: a second node of the same acquisition is a stray", "[recipes][contenders]") {
    const auto found = find_standing(
        names({"b__lock__0000000003", "a__lock__0000000001", "b__lock__0000000002"}), "b__lock__"
    );
    CHECK(
        found ==
        standing{"b__lock__0000000002", "a__lock__0000000001", names({"b__lock__0000000003"}), {}}
    );
}

TEST_CASE("contenders: readers wait for writers alone", "[recipes][contenders]") {
    const auto found = find_standing(
        names(
            {"_c_a-__READ__0000000001",
             "_c_b-__WRIT__0000000002",
             "_c_c-__READ__0000000003",
             "_c_d-__READ__0000000004",
             "_c_e-__WRIT__0000000005"}
        ),
        "_c_d-"
    );
    CHECK(found == standing{"_c_d-__READ__0000000004", "_c_b-__WRIT__0000000002", {}, {}});
}

TEST_CASE("contenders: writers wait for everybody", "[recipes][contenders]") {
    const auto found = find_standing(
        names(
            {"a__rlock__0000000001",
             "b__lock__0000000002",
             "c__rlock__0000000003",
             "d__lock__0000000004"}
        ),
        "d__lock__"
    );
    CHECK(found == standing{"d__lock__0000000004", "c__rlock__0000000003", {}, {}});
}

TEST_CASE("contenders: order survives the end of the servers' counter", "[recipes][contenders]") {
    CHECK(
        in_order(names(
            {"c__lock__-2147483647",
             "a__lock__2147483647",
             "b__lock__-2147483648",
             "z__lock__2147483646"}
        )) ==
        names(
            {"z__lock__2147483646",
             "a__lock__2147483647",
             "b__lock__-2147483648",
             "c__lock__-2147483647"}
        )
    );
}
