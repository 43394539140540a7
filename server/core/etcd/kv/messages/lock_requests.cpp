#include "server/core/etcd/kv/messages/lock_requests.hpp"

#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"

#include <fmt/format.h>

namespace conclave::kv {

namespace {

compare is_created_at(bytes_view key, std::int64_t revision) {
    return {.target = compare_target::create, .key = key, .create_revision = revision};
}

txn_request guarded_by(const compare& condition, request_op operation) {
    txn_request txn;
    txn.compare.push_back(condition);
    txn.success.push_back(std::move(operation));
    return txn;
}

} // namespace

bytes lock_key(bytes_view name, std::int64_t lease) {
    return fmt::format("{}/{:x}", name, lease);
}

bytes claiming_txn(
    bytes_view key, std::int64_t lease, std::optional<bytes_view> value, bool rewrites
) {
    put_request put{key, value.value_or(""), lease};
    txn_request txn = guarded_by(is_created_at(key, 0), {put});
    put.ignore_value = !value;
    if (rewrites) {
        txn.failure.push_back({put});
    } else if (value) {
        const compare differs{
            .result = compare_result::not_equal,
            .target = compare_target::value,
            .key = key,
            .value = *value};
        txn.failure.push_back({guarded_by(differs, {put})});
    }
    const range_request read{.key = key, .keys_only = true};
    txn.success.push_back({read});
    txn.failure.push_back({read});
    return encode(txn);
}

bytes withdrawing_txn(bytes_view key, std::int64_t mod_revision) {
    const compare is_unchanged{
        .target = compare_target::mod, .key = key, .mod_revision = mod_revision};
    return encode(guarded_by(is_unchanged, {delete_range_request{key}}));
}

bytes proclaiming_txn(const leader_key& leader, bytes_view value) {
    const put_request put{leader.key, value, leader.lease};
    return encode(guarded_by(is_created_at(leader.key, leader.rev), {put}));
}

bytes resigning_txn(const leader_key& leader) {
    return encode(
        guarded_by(is_created_at(leader.key, leader.rev), {delete_range_request{leader.key}})
    );
}

bytes holder_range(bytes_view name) {
    const lock_range keys{name};
    return encode(range_request{
        .key = keys.prefix,
        .range_end = keys.end,
        .limit = 1,
        .sort_order = sort_order::ascend,
        .sort_target = sort_target::create});
}

bytes contenders_range(bytes_view name) {
    const lock_range keys{name};
    return encode(range_request{
        .key = keys.prefix, .range_end = keys.end, .serializable = true, .keys_only = true});
}

bytes contenders_watch(bytes_view name, std::int64_t start_revision) {
    const lock_range keys{name};
    watch_create_request created;
    created.key = keys.prefix;
    created.range_end = keys.end;
    created.start_revision = start_revision;
    return encode(watch_request{created});
}

} // namespace conclave::kv
