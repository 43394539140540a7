/// The list of a lease's keys shows only what its user may read, whatever is written meanwhile.
#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/messages/caller.hpp"
#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

namespace {

/// Lease 7 has "a/1" to "a/9", which "reader" can read. The key "0 secret" has no lease.
class guarded_lease {
public:
    guarded_lease() {
        store_.grant(7);
        store_.put("0 secret");
        for (int number = 1; number <= 9; ++number) {
            store_.put("a/" + std::to_string(number), "", 7);
        }
        for (const bytes_view name : {"root", "reader"}) {
            must(method::user_add, user_add_request{{name}, {}, user_options{true}});
            must(method::role_add, name_request{{name}});
            must(method::user_grant, user_grant_request{{name}, {name}});
        }
        const permission below_a{permission_type::read, "a/", "a0"};
        must(method::role_grant, role_grant_request{{"reader"}, below_a});
        must(method::auth_enable, empty_request{});
    }

    template <class Request>
    void must(method what, const Request& request) {
        const bytes encoded = encode(request);
        std::size_t steps = test::any_steps;
        const order asked{rules_of_access, what, server_caller, encoded};
        REQUIRE(store_->apply(store_.next_zxid(), asked, true, steps)->failed == error::none);
    }

    /// Begins the list as soon as a Txn has taken a key from lease 7, and then finishes the Txn.
    void begin_list_within(const std::vector<request_op>& changes, std::int64_t lease) {
        const bytes encoded = encode(txn_request{.success = changes});
        const order txn{rules_of_access, method::txn, server_caller, encoded};
        const int count_before = count_leased();
        std::size_t steps = 1;
        REQUIRE_FALSE(store_->apply(store_.next_zxid(), txn, true, steps));
        while (count_leased() == count_before) {
            steps = 1;
            REQUIRE_FALSE(store_->work(steps));
        }
        begin_list(lease);
        steps = test::any_steps;
        REQUIRE(store_->work(steps));
    }

    /// Passes the check of the call, and takes one step.
    void begin_list(std::int64_t lease) {
        constexpr method what = method::lease_time_to_live;
        request_ = encode(lease_time_to_live_request{lease, true});
        REQUIRE(store_->check_rights(what, reader_, request_) == error::none);
        list_.emplace(*store_, what, request_, response_header{}).set_lease_context(reader_, {});
        std::size_t steps = 1;
        is_finished_ = list_->work(steps);
    }

    test::answer<lease_time_to_live_response> finish_list() {
        std::size_t steps = test::any_steps;
        REQUIRE((is_finished_ || list_->work(steps)));
        return test::make_answer<lease_time_to_live_response>(
            list_->failed(), list_->take_answer()
        );
    }

private:
    int count_leased() {
        int count = 0;
        store_->for_each_key_of(lease_id{7}, [&](bytes_view /*key*/) { ++count; });
        return count;
    }

    test::key_store store_;
    bytes reader_ = encode(caller{"reader"});
    bytes request_;
    std::optional<reading> list_;
    bool is_finished_ = false;
};

} // namespace

TEST_CASE_METHOD(
    guarded_lease, "kv lease: keys without a lease are not those of 0", "[kv][lease]"
) {
    begin_list_within({test::put_op({"0 secret"}), test::delete_op({"a/", "a0"})}, 0);
    const auto listed = finish_list();
    CHECK(listed.failed == error::none);
    CHECK(listed->keys.empty());
}

TEST_CASE_METHOD(
    guarded_lease, "kv lease: a key that has just left needs the right", "[kv][lease]"
) {
    must(method::put, put_request{"0 secret", "", 7});
    begin_list_within({test::delete_op({"0", "a/5"})}, 7);
    const std::int64_t next_lease = GENERATE(0, 7);
    must(method::put, put_request{"0 secret", "", next_lease});
    CHECK(finish_list().failed == error::permission_denied);
}

TEST_CASE_METHOD(guarded_lease, "kv lease: readable keys that leave are listed", "[kv][lease]") {
    begin_list_within({test::delete_op({"a/", "a/5"})}, 7);
    const auto listed = finish_list();
    CHECK(listed.failed == error::none);
    CHECK(listed->keys.size() == 9);
}

TEST_CASE_METHOD(guarded_lease, "kv lease: a lost right does not shorten the list", "[kv][lease]") {
    begin_list(7);
    must(method::role_delete, role_request{{"reader"}});
    must(method::delete_range, delete_range_request{"a/9"});
    CHECK(finish_list().failed == error::permission_denied);
}

} // namespace conclave::kv
