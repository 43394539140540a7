#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/disk/archive/etcd_snapshot.hpp"
#include "server/tools/from_etcd/etcd_database.hpp"
#include "test/unit/kv/key_store.hpp"

#include <conclave/identity.hpp>

#include <catch2/catch.hpp>

namespace conclave::migration {

namespace {

using namespace std::string_literals;

test::texts whole_history(kv::state& of) {
    test::texts all;
    of.for_each_change({}, [&](const kv::change& each) {
        all.push_back(fmt::format("{} {}", each.at.sub, kv::to_text(each.now)));
        return true;
    });
    return all;
}

/// A store, and the copy that its snapshot gives.
struct saved_store {
    test::key_store store;
    test::memory_tables tables;
    rows::write_buffer buffer{tables};
    key_copy copy{buffer, [] {
                  }};
    bytes file;

    void save(std::size_t part_size = 1) {
        store.checkpoint();
        file.clear();
        for (archive::etcd_snapshot_writer writer{store.tables()}; !writer.is_complete();) {
            writer.write(file, part_size);
        }
    }

    kv::state& restored() {
        save();
        etcd_database{file}.copy_all(copy);
        CHECK_FALSE(copy.state().check_rows([] {}).has_searched);
        return copy.state();
    }

    void check_round_trip() {
        CHECK(restored().digest() == store->digest());
        store.sweep();
        CHECK((whole_history(copy.state()) == whole_history(*store)));
    }

    void change_access(kv::method what, const auto& request) {
        std::size_t steps = test::any_steps;
        const bytes encoded = kv::encode(request);
        const kv::order order{kv::rules_of(what), what, kv::server_caller, encoded};
        REQUIRE(store->apply(store.next_zxid(), order, false, steps)->failed == kv::error::none);
    }

    [[nodiscard]] std::optional<bytes_view> meta(bytes_view name) const {
        return bolt_file{file}.find("meta", name);
    }
};

} // namespace

TEST_CASE("etcd_snapshot: a store without rows gives all buckets and no secret", "[migration]") {
    test::memory_tables tables;
    rows::write_buffer buffer{tables};
    buffer.put(rows::table::meta, "history", "secret");
    tables.commit(*buffer.freeze());
    buffer.release_frozen();
    bytes file;
    for (archive::etcd_snapshot_writer writer{tables}; !writer.is_complete();) {
        writer.write(file, 1);
    }
    CHECK(file.size() == 14 * 4096);
    CHECK(file.find("secret") == bytes::npos);
    CHECK(bolt_file{file}.find("meta", "storageVersion") == "3.6.0");
}

TEST_CASE_METHOD(saved_store, "etcd_snapshot: a put is the example of the format", "[migration]") {
    store.grant(7);
    store.put("app", "new", 7);
    save();
    CHECK(
        bolt_file{file}.find("key", "\0\0\0\0\0\0\0\2_\0\0\0\0\0\0\0\0"s) ==
        "\x0a\x03"
        "app\x10\x02\x18\x02\x20\x01\x2a\x03new\x30\x07"
    );
}

TEST_CASE_METHOD(saved_store, "etcd_snapshot: keys and leases come back", "[migration]") {
    for (std::int64_t id = -300; id <= 300; id += 2) {
        store.grant(id + 1, 1000 + id);
        store.put(fmt::format("key {}", id % 40), bytes(100, 'v'), id + 1);
    }
    store.put(bytes(5000, 'k') + 'a', bytes(1'500'000, 'v'));
    store.put(bytes(5000, 'k') + 'b');
    store.remove("key 1", "key 3");
    check_round_trip();
    const bytes in_small_parts = file;
    save(1'000'000);
    CHECK((file == in_small_parts));
}

TEST_CASE_METHOD(saved_store, "etcd_snapshot: a sweep may be at any step", "[migration]") {
    for (int round = 0; round < 2; ++round) {
        store.put("kept");
        store.put("gone");
        store.put("gone");
        store.remove("gone");
    }
    store.compact(GENERATE(8, 9)); // 9 is the newest revision, and a deletion
    std::size_t steps = GENERATE(range(0U, 11U));
    const bool is_unfinished = store->sweep(steps);
    check_round_trip();
    CHECK(meta("scheduledCompactRev").has_value());
    CHECK(meta("finishedCompactRev").has_value() == !is_unfinished);
}

TEST_CASE_METHOD(saved_store, "etcd_snapshot: skipped revisions have a last row", "[migration]") {
    store.put("key");
    store->skip_revisions(0x100);
    check_round_trip();
    CHECK(bolt_file{file}.find("key", "\0\0\0\0\0\0\1\2_\0\0\0\0\0\0\0\0t"s) == "");
}

TEST_CASE_METHOD(saved_store, "etcd_snapshot: an unfinished order is left out", "[migration]") {
    store.grant(7);
    for (int number = 0; number < 10; ++number) {
        store.put(std::to_string(number), "", 7);
    }
    const zxid before = store.next_zxid();
    const zxid at = store.next_zxid();
    const bytes request = kv::encode(kv::lease_request{7});
    std::size_t steps = 5;
    REQUIRE_FALSE(store->apply(at, {1, kv::method::lease_revoke, {}, request}, false, steps));
    CHECK(restored().digest() == store->digest());
    CHECK(copy.state().key_count() == 10);
    CHECK(store.tables().row_count(rows::table::kv_event) > 10);
    CHECK(archive::etcd_snapshot_writer{store.tables()}.has_orders_up_to(before));
    CHECK_FALSE(archive::etcd_snapshot_writer{store.tables()}.has_orders_up_to(at));

    store->finish_orders();
    store.checkpoint();
    CHECK(archive::etcd_snapshot_writer{store.tables()}.has_orders_up_to(at));
}

TEST_CASE_METHOD(saved_store, "etcd_snapshot: users and alarms come back", "[migration]") {
    const bytes hash = base64("hash");
    const kv::permission granted{kv::permission_type::write, "a", "b"};
    change_access(kv::method::role_add, kv::name_request{{"brief"}});
    change_access(kv::method::role_delete, kv::role_request{{"brief"}});
    change_access(kv::method::role_add, kv::name_request{{"app"}});
    change_access(kv::method::role_grant, kv::role_grant_request{{"app"}, granted});
    change_access(kv::method::user_add, kv::user_add_request{{"root"}, {}, {}, {hash}});
    change_access(kv::method::user_add, kv::user_add_request{{"certified"}, {}, {{true}}, {}});
    change_access(kv::method::user_grant, kv::user_grant_request{{"root"}, {"root"}});
    for (const std::uint64_t member : {9U, 0U}) {
        const kv::alarm_request raised{kv::alarm_action::activate, member, kv::alarm_type::corrupt};
        change_access(kv::method::set_alarm, raised);
    }
    change_access(kv::method::auth_enable, kv::empty_request{});

    const kv::access_table& access = restored().access();
    CHECK(access.is_enabled());
    CHECK(access.revision() == store->access().revision());
    CHECK(access.users().at("root").password_hash == "hash");
    CHECK(access.users().at("root").roles == std::vector<bytes>{"root"});
    CHECK_FALSE(access.users().at("certified").has_password);
    const kv::permission_record& kept = access.roles().at("app").permissions.at(0);
    CHECK(std::tuple{kept.type, kept.key, kept.range_end} == std::tuple{1, "a"s, "b"s});
    CHECK_THAT(copy.state().alarms(), Catch::UnorderedEquals(store->alarms()));
}

} // namespace conclave::migration
