#include "test/simulation/ensemble/key_requests.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace conclave::ensemble {

namespace {

using kv::error;
using kv::method;

/// Servers keep keys in one row that agree so far.
constexpr std::size_t long_key_size = 480;

/// All clients ask for it. The first of them gets it, and it lives longer than any run.
constexpr std::int64_t common_lease = 7;
constexpr std::int64_t long_ttl = 100'000; ///< seconds
constexpr std::int64_t unknown_lease = 12345;

} // namespace

// ---- parts of requests ----

bytes_view key_requests::some_key() {
    if (plan_.has_long_keys && random_.chance(0.1)) {
        return kept(bytes(long_key_size, 'l') + fmt::format("{}", random_.below(4)));
    }
    if (plan_.cold_keys > 0 && random_.chance(0.3)) {
        return kept(fmt::format("many/{}", random_.below(plan_.cold_keys)));
    }
    return hot_keys[random_.below(hot_keys.size())];
}

key_requests::range key_requests::some_range() {
    switch (random_.below(10)) {
    case 0:
        return {open_end, open_end}; // all
    case 1:
        return {some_key(), open_end};
    case 2:
        return {"dir/", "dir0"};
    case 3:
        return {"many/", "many0"};
    case 4: {
        const bytes_view one = some_key();
        const bytes_view other = some_key();
        return one < other ? range{one, other} : range{one, {}};
    }
    default:
        return {some_key(), {}};
    }
}

/// Mostly one of the past, at times one that is compacted or that does not exist yet.
std::int64_t key_requests::some_revision() {
    const auto newest = book_.newest().revision;
    const auto distance = static_cast<std::int64_t>(random_.below(random_.chance(0.1) ? 500 : 20));
    return std::max<std::int64_t>(1, random_.chance(0.05) ? newest + distance : newest - distance);
}

std::int64_t key_requests::some_lease() {
    if (random_.chance(0.6)) {
        return 0;
    }
    if (leases_.empty() || random_.chance(0.1)) {
        return random_.chance(0.7) ? common_lease : unknown_lease;
    }
    return leases_[random_.below(leases_.size())];
}

bytes_view key_requests::some_value() {
    bytes value = fmt::format("{}.{}", client_, ++value_count_);
    if (random_.chance(0.05)) {
        value.resize(value.size() + random_.below(3000), 'x');
    }
    return random_.chance(0.02) ? bytes_view{} : kept(std::move(value));
}

// ---- operations ----

kv::range_request key_requests::some_read(bool is_serializable) {
    kv::range_request asked;
    const range wanted = some_range();
    asked.key = wanted.key;
    asked.range_end = wanted.end;
    asked.serializable = is_serializable;
    asked.revision = random_.chance(0.2) ? some_revision() : 0;
    asked.limit = random_.chance(0.2) ? static_cast<std::int64_t>(random_.below(5)) : 0;
    asked.keys_only = random_.chance(0.1);
    asked.count_only = random_.chance(0.1);
    if (random_.chance(0.1)) {
        asked.sort_target = static_cast<kv::sort_target>(random_.below(5));
        asked.sort_order = random_.chance(0.5) ? kv::sort_order::ascend : kv::sort_order::descend;
    }
    if (random_.chance(0.1)) {
        (random_.chance(0.5) ? asked.min_mod_revision : asked.max_create_revision) =
            some_revision();
    }
    return asked;
}

kv::put_request key_requests::some_put() {
    kv::put_request asked;
    asked.key = some_key();
    asked.prev_kv = random_.chance(0.2);
    asked.ignore_value = random_.chance(0.05);
    asked.ignore_lease = random_.chance(0.05);
    asked.value = asked.ignore_value ? bytes_view{} : some_value();
    asked.lease = asked.ignore_lease ? 0 : some_lease();
    return asked;
}

kv::delete_range_request key_requests::some_deletion() {
    const range wanted = some_range();
    return {wanted.key, wanted.end, random_.chance(0.2)};
}

kv::compare key_requests::some_condition() {
    kv::compare asked;
    asked.target = static_cast<kv::compare_target>(random_.below(5));
    asked.result = static_cast<kv::compare_result>(random_.below(4));
    const range wanted = some_range();
    asked.key = wanted.key;
    asked.range_end = random_.chance(0.2) ? wanted.end : bytes_view{};
    asked.version = static_cast<std::int64_t>(random_.below(4));
    asked.mod_revision = random_.chance(0.5) ? 0 : some_revision();
    asked.create_revision = random_.chance(0.5) ? 0 : some_revision();
    asked.value = random_.chance(0.5) ? bytes_view{"2.1"} : bytes_view{};
    asked.lease = random_.chance(0.5) ? common_lease : 0;
    return asked;
}

// ---- Txns ----

/// A deletion to the end of all keys may be together with puts of keys in it: so clients replace
/// everything at once.
key_requests::txn_room key_requests::some_room() {
    const range wanted = random_.chance(0.5) ? some_range() : range{};
    return {{}, wanted};
}

kv::txn_request key_requests::some_txn(txn_room& room, int depth) {
    kv::txn_request txn;
    for (std::uint64_t count = random_.below(3); count > 0; --count) {
        txn.compare.push_back(some_condition());
    }
    for (auto* const branch : {&txn.success, &txn.failure}) {
        for (std::uint64_t count = random_.below(5); count > 0; --count) {
            branch->push_back(some_operation(room, depth));
        }
    }
    return txn;
}

kv::request_op key_requests::some_operation(txn_room& room, int depth) {
    constexpr int depth_max = 3;
    if (depth < depth_max && random_.chance(0.15)) {
        return {some_txn(room, depth + 1)};
    }
    const bool deletes = !room.deleted.key.empty();
    if (deletes && random_.chance(0.4)) {
        return {kv::delete_range_request{room.deleted.key, room.deleted.end, random_.chance(0.3)}};
    }
    kv::put_request put = some_put();
    const bool is_open = room.deleted.end == open_end;
    const bool may_put =
        !deletes || is_open || !is_in_range(room.deleted.key, room.deleted.end, put.key);
    if (random_.chance(0.3) || !may_put || !room.put.insert(put.key).second) {
        return {some_read(false)};
    }
    if (deletes) { // the key may be gone by then
        put.ignore_lease = put.ignore_value = false;
    }
    return {put};
}

// ---- requests ----

drawn_request key_requests::read() {
    texts_.clear();
    const bool is_serializable = random_.chance(plan_.serializable);
    if (random_.chance(0.02)) {
        kv::range_request unknown = some_read(is_serializable);
        unknown.sort_target = static_cast<kv::sort_target>(9);
        return {method::range, kv::encode(unknown), error::invalid_sort_option};
    }
    if (random_.chance(0.8)) {
        return {
            method::range, kv::encode(some_read(is_serializable)), error::none, is_serializable};
    }
    kv::txn_request txn;
    for (std::uint64_t count = random_.below(3); count > 0; --count) {
        txn.compare.push_back(some_condition());
    }
    for (std::uint64_t count = 1 + random_.below(3); count > 0; --count) {
        txn.success.push_back({some_read(is_serializable)});
        txn.failure.push_back({some_read(is_serializable)});
    }
    return {method::txn, kv::encode(txn), error::none, is_serializable};
}

drawn_request key_requests::write() {
    texts_.clear();
    if (random_.chance(plan_.compact)) {
        return {
            method::compact,
            kv::encode(kv::compaction_request{some_revision(), random_.chance(0.3)})};
    }
    const std::uint64_t kind = random_.below(50);
    if (kind < 25) {
        return {method::put, kv::encode(some_put())};
    }
    if (kind < 32) {
        return {method::delete_range, kv::encode(some_deletion())};
    }
    if (kind < 43) {
        txn_room room = some_room();
        kv::txn_request txn = some_txn(room, 1);
        if (room.deleted.key.empty()) { // at least one write, else it would be a read
            txn.success.push_back({kv::put_request{"txn", some_value()}});
        } else {
            txn.success.push_back({kv::delete_range_request{room.deleted.key, room.deleted.end}});
        }
        return {method::txn, kv::encode(txn)};
    }
    if (kind < 47) {
        return grant();
    }
    if (kind < 49) {
        const std::int64_t lease =
            leases_.empty() ? unknown_lease : leases_[random_.below(leases_.size())];
        return {method::lease_revoke, kv::encode(kv::lease_request{lease})};
    }
    return refused_write();
}

drawn_request key_requests::grant() {
    kv::lease_grant_request asked;
    asked.ttl = 1 + static_cast<std::int64_t>(random_.below(6));
    if (random_.chance(0.1)) {
        asked.id = common_lease;
        asked.ttl = long_ttl;
    } else if (random_.chance(0.7)) {
        constexpr std::int64_t grants_per_client = 1'000'000;
        asked.id = (client_ + 1) * grants_per_client + ++grant_count_;
    }
    return {method::lease_grant, kv::encode(asked)};
}

drawn_request key_requests::refused_write() {
    kv::put_request put = some_put();
    if (random_.chance(0.5)) {
        put.key = {};
        return {method::put, kv::encode(put), error::empty_key};
    }
    put.ignore_value = put.ignore_lease = false;
    kv::txn_request txn;
    txn.success = {{put}, {put}};
    return {method::txn, kv::encode(txn), error::duplicate_key};
}

watch_wish key_requests::watch() {
    texts_.clear();
    watch_wish wanted;
    const range of = some_range();
    wanted.key = of.key;
    wanted.range_end = of.end;
    wanted.start = random_.chance(0.4) ? some_revision() : 0;
    constexpr std::int64_t first_own_id = 1000; // above those that servers choose
    wanted.id = random_.chance(0.2) ? first_own_id + ++watch_count_ : 0;
    wanted.prev_kv = random_.chance(0.4);
    wanted.fragment = random_.chance(0.3);
    wanted.notifies_progress = random_.chance(0.3);
    wanted.puts = random_.chance(0.9);
    wanted.deletions = !wanted.puts || random_.chance(0.9);
    return wanted;
}

} // namespace conclave::ensemble
