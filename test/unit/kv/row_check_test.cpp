/// The offline check finds rows that are whole, but contradict each other.
#include "server/core/etcd/kv/state/row_check.hpp"
#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv::row_check_test {

using Catch::Contains;

namespace {

/// Key "a" has the changes 2 and 3, "b" has 4 and lease 7, and "c" has 5 and is deleted by 6.
struct edited_rows {
    edited_rows() {
        store.grant(7);
        store.grant(8);
        store.put("a", "1");
        store.put("a", "2");
        store.put("b", "3", 7);
        store.put("c", "4");
        store.remove("c");
        store.checkpoint();
    }

    row_facts check() {
        store.tables().commit(*edits.freeze());
        edits.release_frozen();
        store.restart();
        return store->check_rows([] {});
    }

    test::key_store store;
    rows::write_buffer edits{store.tables()};
    key_table keys{edits};
    event_table events{edits};
    lease_table leases{edits};
};

} // namespace

TEST_CASE_METHOD(edited_rows, "row check: sound rows need no search", "[kv][check]") {
    const row_facts found = check();
    CHECK(found.key_count == 2);
    CHECK(found.change_count == 5);
    CHECK_FALSE(found.has_searched);
}

TEST_CASE_METHOD(edited_rows, "row check: keys without totals are not a new state", "[kv][check]") {
    edits.erase(rows::table::kv_meta, "state");
    CHECK_THROWS_WITH(check(), Contains("row=state problem=the row is missing"));
}

TEST_CASE_METHOD(edited_rows, "row check: a key must equal its newest change", "[kv][check]") {
    key_record record = keys.find("a")->record();
    record.value.reset();
    SECTION("in its creation") {
        ++record.create_revision;
    }
    SECTION("in its version") {
        ++record.version;
    }
    SECTION("in the size of its value") {
        ++record.value_size;
    }
    SECTION("in the hash of its value") {
        ++record.value_hash;
    }
    SECTION("in the copy of its value") {
        record.value = "x";
    }
    SECTION("in its place") {
        record.changes.newest = {2, 0};
    }
    SECTION("in its lease") {
        record.lease = 8;
        leases.attach(lease_id{8}, "a");
    }
    keys.update("a", record);
    CHECK_THROWS_WITH(check(), Contains("differs from the newest change"));
}

TEST_CASE_METHOD(edited_rows, "row check: a missing change is found", "[kv][check]") {
    SECTION("the newest one of a key") {
        events.erase({GENERATE(3, 4, 6), 0});
        CHECK_THROWS_WITH(check(), Contains("the row is missing"));
    }
    SECTION("an earlier one") {
        events.erase({GENERATE(2, 5), 0});
        CHECK_THROWS_WITH(check(), Contains("an earlier change of the key is missing"));
    }
}

TEST_CASE_METHOD(edited_rows, "row check: each change needs the row of its key", "[kv][check]") {
    event_record first = events.read({2, 0});
    first.key = "other";
    SECTION("also if the key is deleted") {
        keys.erase(GENERATE("a", "c"));
    }
    SECTION("also if a change of another key names it") {
        events.erase({2, 0});
        events.insert({2, 0}, first);
    }
    CHECK_THROWS_WITH(check(), Contains("has no row that fits"));
}

TEST_CASE_METHOD(edited_rows, "row check: a change must follow one of its key", "[kv][check]") {
    const change_place at{6, 0};
    event_record deletion = events.read(at);
    events.erase(at);
    SECTION("not itself") {
        (GENERATE(true, false) ? deletion.previous : deletion.distant) = at;
        events.insert(at, deletion);
        CHECK_THROWS_WITH(check(), Contains("out of order"));
    }
    SECTION("not one of another key") {
        deletion.previous = {2, 0};
        events.insert(at, deletion);
        CHECK_THROWS_WITH(check(), Contains("an earlier change of the key is missing"));
    }
}

TEST_CASE_METHOD(edited_rows, "row check: keys and leases must name each other", "[kv][check]") {
    SECTION("the lease is missing") {
        leases.erase(lease_id{7});
        CHECK_THROWS_WITH(check(), Contains("the lease of the key does not exist"));
    }
    SECTION("the attachment is missing") {
        leases.detach(lease_id{7}, "b");
        CHECK_THROWS_WITH(check(), Contains("differs from the number of keys with a lease"));
    }
    SECTION("another lease has the attachment") {
        leases.detach(lease_id{7}, "b");
        leases.attach(lease_id{8}, "b");
        CHECK_THROWS_WITH(check(), Contains("the key is not attached to that lease"));
    }
}

} // namespace conclave::kv::row_check_test
