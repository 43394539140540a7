#include "server/core/etcd/kv/messages/examination.hpp"

#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/messages/duplicate_keys.hpp"
#include "server/core/etcd/kv/messages/key_range.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/txn_parts.hpp"

#include <algorithm>

namespace conclave::kv {

namespace {

constexpr std::int64_t lease_ttl_max = 9'000'000'000; ///< seconds

// Only a request of more than 2.5 MiB can reach the following bounds.

/// All comparisons of a Txn, with those of Txns inside it. A decoded one takes about 100 bytes.
constexpr std::size_t compare_total_max = std::size_t{1} << 19U;

/// Bytes of the long keys that a Txn puts. They may share one row, which each put writes whole.
constexpr std::size_t long_keys_size_max = std::size_t{5} << 19U;

template <class Enumeration>
bool is_known(Enumeration value) {
    const auto number = static_cast<std::int32_t>(value);
    return number >= 0 && static_cast<std::size_t>(number) < names_of(value).size();
}

error check(const range_request& range) {
    if (range.key.empty()) {
        return error::empty_key;
    }
    return is_known(range.sort_order) && is_known(range.sort_target) ? error::none
                                                                     : error::invalid_sort_option;
}

error check(const put_request& put) {
    if (put.key.empty()) {
        return error::empty_key;
    }
    if (put.ignore_value && !put.value.empty()) {
        return error::value_provided;
    }
    return put.ignore_lease && put.lease != 0 ? error::lease_provided : error::none;
}

error check(const delete_range_request& deletion) {
    return deletion.key.empty() ? error::empty_key : error::none;
}

error check(const compaction_request& compaction) {
    return compaction.revision < 0 ? error::compacted : error::none;
}

error check(const lease_grant_request& grant) {
    return grant.ttl > lease_ttl_max ? error::lease_ttl_too_large : error::none;
}

error check(const lease_request& /*revocation*/) {
    return error::none;
}

error check(const role_grant_request& grant) {
    if (!grant.perm) {
        return error::permission_not_given;
    }
    const permission& asked = *grant.perm;
    const bool has_keys =
        !asked.key.empty() && key_range{asked.key, asked.range_end}.contains(asked.key);
    return is_known(asked.type) && has_keys ? error::none : error::invalid_auth_management;
}

/// Checks a Txn with all that are in it, and counts what they would do.
class txn_check {
public:
    /// @throws protozero::exception unless it is a Txn
    txn_check(bytes_view txn, std::size_t count_max)
        : total_max_(std::max(operation_total_max, 2 * count_max))
        , objection_(check_txn(txn, count_max, 0)) {
        if (objection_ == error::none && long_keys_size_ > long_keys_size_max) {
            objection_ = error::request_too_large;
        }
        if (objection_ == error::none && put_count_ + deletion_count_ > 1 && has_duplicates(txn)) {
            objection_ = error::duplicate_key;
        }
    }

    [[nodiscard]] examined_request result() const {
        const bool is_read = put_count_ + deletion_count_ == 0;
        return {
            .objection = objection_,
            .is_read = is_read,
            // Comparisons alone are linearizable: their client did not ask for less.
            .is_serializable = is_read && range_count_ > 0 && serializable_count_ == range_count_,
            .needs_space = put_count_ > 0,
            .has_ranges = !is_read && has_ranges_};
    }

private:
    /// `room`: how many operations it may have.
    error check_txn(bytes_view txn, std::size_t room, int depth) {
        const std::size_t count = largest_count(txn);
        if (count > room) {
            return error::too_many_operations;
        }
        error found = error::none;
        for_each_part(txn, [&](txn_part part, bytes_view content) {
            if (found == error::none) {
                found = part == txn_part::compare ? check_compare(content, depth)
                                                  : check_operation(content, room - count, depth);
            }
        });
        return found;
    }

    static std::size_t largest_count(bytes_view txn) {
        std::array<std::size_t, 4> counts{};
        for_each_part(txn, [&](txn_part part, bytes_view /*content*/) {
            ++counts[static_cast<std::size_t>(part)];
        });
        return *std::max_element(counts.begin(), counts.end());
    }

    error check_compare(bytes_view encoded, int depth) {
        if (++compare_count_ > compare_total_max) {
            return error::too_many_operations;
        }
        compare read;
        wire::read_message({encoded.data(), encoded.size()}, read, depth + 1);
        has_ranges_ = has_ranges_ || !read.range_end.empty();
        return read.key.empty() ? error::empty_key : error::none;
    }

    error check_operation(bytes_view encoded, std::size_t room, int depth) {
        if (++operation_count_ > total_max_) {
            return error::too_many_operations;
        }
        const encoded_operation read = read_operation(encoded, depth);
        if (const auto* range = std::get_if<range_request>(&read.request)) {
            ++range_count_;
            has_ranges_ = has_ranges_ || !range->range_end.empty();
            serializable_count_ += range->serializable ? 1 : 0;
            return check(*range);
        }
        if (const auto* put = std::get_if<put_request>(&read.request)) {
            ++put_count_;
            long_keys_size_ += put->key.size() >= long_key_size ? put->key.size() : 0;
            return check(*put);
        }
        if (const auto* deletion = std::get_if<delete_range_request>(&read.request)) {
            ++deletion_count_;
            has_ranges_ = has_ranges_ || !deletion->range_end.empty();
            return check(*deletion);
        }
        if (!read.txns.empty()) {
            return check_txn(read.txns.front(), room, depth + 2);
        }
        return error::key_not_found; // an operation without content
    }

    std::size_t total_max_;
    std::size_t compare_count_ = 0;
    std::size_t long_keys_size_ = 0;
    std::size_t operation_count_ = 0;
    std::size_t range_count_ = 0;
    std::size_t serializable_count_ = 0;
    std::size_t put_count_ = 0;
    std::size_t deletion_count_ = 0;
    bool has_ranges_ = false;
    error objection_;
};

template <class Message>
examined_request examine_message(bytes_view request, examined_request unless_refused) {
    const auto read = kv::decode<Message>(request);
    unless_refused.objection = read ? check(*read) : error::malformed_request;
    if constexpr (std::is_same_v<Message, delete_range_request>) {
        unless_refused.has_ranges = read && !read->range_end.empty();
    }
    return unless_refused;
}

examined_request examine_range(bytes_view request) {
    const auto read = kv::decode<range_request>(request);
    return read ? examined_request{check(*read), true, read->serializable}
                : examined_request{error::malformed_request, true};
}

examined_request examine_txn(bytes_view request, std::size_t count_max) {
    try {
        return txn_check{request, count_max}.result();
    } catch (const protozero::exception&) {
        return {error::malformed_request};
    }
}

examined_request examine_content(method what, bytes_view request, std::size_t count_max) {
    switch (what) {
    case method::range:
        return examine_range(request);
    case method::put:
        return examine_message<put_request>(request, {.needs_space = true});
    case method::delete_range:
        return examine_message<delete_range_request>(request, {});
    case method::txn:
        return examine_txn(request, count_max);
    case method::compact:
        return examine_message<compaction_request>(request, {});
    case method::lease_grant:
        return examine_message<lease_grant_request>(request, {.needs_space = true});
    case method::lease_revoke:
        return examine_message<lease_request>(request, {});
    case method::role_grant:
        return examine_message<role_grant_request>(request, {});
    default:
        return {};
    }
}

} // namespace

examined_request
examine(method what, bytes_view request, std::size_t size_max, std::size_t count_max) {
    examined_request result = examine_content(what, request, count_max);
    // Last, as in etcd. A read does not get into the log, so that it may be larger.
    if (result.objection == error::none && !result.is_read && request.size() > size_max) {
        result.objection = error::request_too_large;
    }
    return result;
}

} // namespace conclave::kv
