#include "server/tools/from_etcd/key_copy.hpp"
#include "test/support/memory_tables.hpp"

#include <catch2/catch.hpp>

namespace conclave::migration {

namespace {

struct copy_in_memory {
    static constexpr auto put = kv::event_type::put;
    static constexpr auto deletion = kv::event_type::deletion;

    test::memory_tables tables;
    rows::write_buffer buffer{tables};
    key_copy copy{buffer, [] {
                  }};

    kv::row_facts checked() {
        const kv::row_facts found = copy.state().check_rows([] {});
        CHECK_FALSE(found.has_searched);
        return found;
    }
};

} // namespace

TEST_CASE_METHOD(
    copy_in_memory, "key_copy: an interrupted compaction is completed", "[migration]"
) {
    copy.add(deletion, {"gone", 0, 4}, 9);
    copy.add(put, {"kept", 2, 5, 2}, 9);
    copy.add(put, {"kept", 2, 7, 3}, 9);
    copy.add(deletion, {"watched", 0, 9}, 9);
    copy.add(put, {"kept", 2, 10, 4}, 9);
    copy.compact(9);
    CHECK(checked().key_count == 1);
    CHECK(checked().change_count == 3);
    CHECK(checked().revision == 10);
}

TEST_CASE_METHOD(
    copy_in_memory, "key_copy: the revision is at least the compacted one", "[migration]"
) {
    copy.add(put, {"a", 2, 2, 1}, 50);
    copy.compact(50);
    CHECK(checked().revision == 50);
}

TEST_CASE_METHOD(
    copy_in_memory, "key_copy: a contradiction in the history is damage", "[migration]"
) {
    copy.add(put, {"a", 2, 2, 1});
    CHECK_THROWS_WITH(copy.add(put, {"b", 4, 4, 1}), "revision 4 follows revision 2");
    CHECK_THROWS_AS(copy.add(put, {"a", 2, 3, 3}), damage);
    CHECK_THROWS_AS(copy.add(put, {"a", 3, 3, 1}), damage);
    CHECK_THROWS_AS(copy.add(put, {"", 3, 3, 1}), damage);
    CHECK_THROWS_AS(copy.add(deletion, {"b", 0, 3}), damage);
    CHECK(checked().revision == 2);
}

TEST_CASE_METHOD(copy_in_memory, "key_copy: a key whose lease is lost stays", "[migration]") {
    copy.add(put, {"a", 2, 2, 1, "", 0xab});
    copy.add_leases({{7, 60}});
    CHECK(checked().lease_count == 2);
    CHECK_THAT(copy.notes().at(0), Catch::Contains("lease ab"));
}

TEST_CASE_METHOD(
    copy_in_memory, "key_copy: values above the default limit are named", "[migration]"
) {
    const bytes large(3'000'000, 'x');
    copy.add(put, {"shrunk", 2, 2, 1, large});
    copy.add(put, {"shrunk", 2, 3, 2, "x"});
    copy.note_large_values();
    CHECK(copy.notes().empty());
    copy.add(put, {"large", 4, 4, 1, large});
    copy.note_large_values();
    CHECK_THAT(copy.notes().at(0), Catch::Contains("etcd.maxRequestBytes=3000037"));
    CHECK_THAT(copy.notes().at(0), Catch::EndsWith("again: large"));
}

} // namespace conclave::migration
