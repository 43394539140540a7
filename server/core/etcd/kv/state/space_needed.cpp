#include "server/core/etcd/kv/state/space_needed.hpp"

#include "server/core/etcd/kv/messages/txn_parts.hpp"
#include "server/core/etcd/kv/state/event_table.hpp"

#include <algorithm>

namespace conclave::kv {

namespace {

std::int64_t space_of_put(const key_table& keys, const put_request& what) {
    std::size_t value_size = what.value.size();
    if (what.ignore_value) { // the new change has a copy of the old value
        const std::optional<key_row> row = keys.find(what.key);
        value_size = row ? row->record().value_size : 0;
    }
    return static_cast<std::int64_t>(stored_put_size_max(what.key.size(), value_size));
}

/// @throws protozero::exception if it is malformed
std::int64_t space_of_txn(const key_table& keys, bytes_view txn, int depth) {
    std::int64_t of_success = 0;
    std::int64_t of_failure = 0;
    for_each_part(txn, [&](txn_part part, bytes_view content) {
        if (part == txn_part::compare) {
            return;
        }
        std::int64_t& sum = part == txn_part::success ? of_success : of_failure;
        const encoded_operation read = read_operation(content, depth);
        if (const auto* put = std::get_if<put_request>(&read.request)) {
            sum += space_of_put(keys, *put);
        } else if (!read.txns.empty()) {
            sum += space_of_txn(keys, read.txns.front(), depth + 2);
        }
    });
    return std::max(of_success, of_failure);
}

} // namespace

std::int64_t space_needed(const key_table& keys, method what, bytes_view request) {
    if (what == method::put) {
        const auto put = decode<put_request>(request);
        return put ? space_of_put(keys, *put) : 0;
    }
    if (what != method::txn) {
        return what == method::lease_grant ? lease_size : 0;
    }
    try {
        return space_of_txn(keys, request, 0);
    } catch (const protozero::exception&) {
        return 0; // it fails when it is carried out
    }
}

} // namespace conclave::kv
