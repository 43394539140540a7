#include "server/core/rows/write_buffer.hpp"
#include "test/support/memory_tables.hpp"

#include <catch2/catch.hpp>

#include <malloc.h>

using namespace conclave;
using conclave::rows::change_set;
using conclave::rows::table;
using conclave::rows::write_buffer;

TEST_CASE("change set: rows are visited in ascending key order", "[rows][change_set]") {
    test::memory_tables base;
    write_buffer rows{base};
    for (const bytes_view key : {"m", "a", "z", "b"}) {
        rows.put(table::node, key, bytes{key});
    }
    rows.erase(table::node, "c");
    const auto frozen = rows.freeze();

    bytes visited;
    for (const change_set::change& each : frozen->in_order(table::node)) {
        visited += each.key;
        visited += each.value ? '+' : '-';
    }
    CHECK(visited == "a+b+c-m+z+");
}

TEST_CASE("change set: keys are ordered by all of their bytes", "[rows][change_set]") {
    using namespace std::string_literals;
    const std::vector<bytes> expected{
        "/a", "/a\0"s, "/a\0\0"s, "/a12345678", "/a12345678a", "/a12345678b", "/a\x7f", "/a\x80"};
    test::memory_tables base;
    write_buffer rows{base};
    for (const bytes& key : expected) {
        rows.put(table::node, key, "");
    }

    std::vector<bytes> visited;
    const auto frozen = rows.freeze();
    for (const change_set::change& each : frozen->in_order(table::node)) {
        visited.emplace_back(each.key);
    }
    CHECK(visited == expected);
}

TEST_CASE("change set: created and erased rows count as scattered, once", "[rows][change_set]") {
    test::memory_tables base;
    write_buffer rows{base};
    rows.update(table::node, "old", "");
    rows.insert(table::kv_event, "appended", "");
    rows.insert(table::node, "brief", "");
    rows.erase(table::node, "brief");
    CHECK(rows.active_scattered_count() == 0);

    rows.insert(table::node, "new", "");
    rows.update(table::node, "new", "again");
    for (const bytes_view key : {"old", "other", "other"}) {
        rows.erase(table::node, key);
    }
    CHECK(rows.freeze()->scattered_count() == 3);
    CHECK(rows.active_scattered_count() == 0);
    rows.restore_frozen();
    CHECK(rows.active_scattered_count() == 3);
}

TEST_CASE("change set: tables do not mix", "[rows][change_set]") {
    test::memory_tables base;
    write_buffer rows{base};
    rows.put(table::node, "key", "in node");
    rows.put(table::meta, "key", "in meta");
    const auto frozen = rows.freeze();

    CHECK(frozen->row_count() == 2);
    CHECK(**frozen->find(table::meta, "key") == "in meta");
    CHECK(**frozen->find(table::node, "key") == "in node");
    CHECK_FALSE(frozen->find(table::session, "key").has_value());
    CHECK(change_set{}.empty());
    CHECK_FALSE(frozen->empty());
}

TEST_CASE("change set: the size grows and shrinks with the rows", "[rows][change_set]") {
    test::memory_tables base;
    write_buffer rows{base};
    CHECK(rows.active_size() == 0);

    rows.insert(table::node, "key", bytes(1000, 'x'));
    const std::size_t with_row = rows.active_size();
    CHECK(with_row > 1000);

    rows.update(table::node, "key", bytes(3000, 'x'));
    CHECK(rows.active_size() > with_row + 1900);
    rows.update(table::node, "key", bytes(1000, 'y'));
    CHECK(rows.active_size() == with_row);

    rows.erase(table::node, "key");
    CHECK(rows.active_size() == 0);
}

TEST_CASE("change set: the size is what the allocator gives", "[rows][change_set]") {
    test::memory_tables base;
    write_buffer rows{base};
    constexpr std::size_t row_count = 10'000;
    const std::size_t before = mallinfo2().uordblks;
    for (std::size_t index = 0; index < row_count; ++index) {
        rows.insert(table::node, bytes(18, 'k') + std::to_string(index), bytes(174, 'v'));
    }
    const std::size_t taken = mallinfo2().uordblks - before;
    if (taken == 0) {
        return; // a sanitizer's allocator, which reports nothing
    }
    CHECK(taken < rows.active_size() * 11 / 10);
    CHECK(taken > rows.active_size() * 9 / 10);
    CHECK(taken / row_count < 500);
}
