/// Requests above the default limits, in ensembles whose members differ.
#include "test/unit/replica/etcd_ensemble.hpp"

namespace conclave::replica {

namespace {

/// Only the member `at`, a follower, has raised limits.
struct uneven_ensemble : test::etcd_ensemble {
    uneven_ensemble() : etcd_ensemble{3} {
        core::settings raised;
        raised.keys.request_size_max = kv::write_size_ceiling;
        raised.keys.txn_operation_count_max = 1000;
        configure(raised);
        at = follower();
        crash(at);
        start(at);
        elect();
        configure({});
    }

    kv::error put_many(std::size_t count) {
        std::deque<bytes> keys;
        kv::txn_request asked;
        while (keys.size() < count) {
            asked.success.push_back({kv::put_request{
                keys.emplace_back(std::to_string(keys.size()))}});
        }
        return call(kv::method::txn, asked).end.value();
    }

    kv::error put_of_size(std::size_t size) {
        return call(kv::method::put, kv::put_request{"a", bytes(size, 'x')}).end.value();
    }
};

} // namespace

TEST_CASE_METHOD(uneven_ensemble, "raised limits: those of the asked member count", "[replica]") {
    CHECK(put_many(1000) == kv::error::none);
    CHECK(put_many(1001) == kv::error::too_many_operations);
    CHECK(put_of_size(3'000'000) == kv::error::none);
    at = leader();
    CHECK(member().server().etcd().keys().key_count() == 1001);
    CHECK(put_many(129) == kv::error::too_many_operations);
    CHECK(put_of_size(3'000'000) == kv::error::request_too_large);
}

TEST_CASE_METHOD(uneven_ensemble, "raised limits: NOSPACE also stops a long Txn", "[replica]") {
    must(
        kv::method::alarm,
        kv::alarm_request{kv::alarm_action::activate, 1, kv::alarm_type::no_space}
    );
    CHECK(put_many(1000) == kv::error::no_space);
}

} // namespace conclave::replica
