/// The formats are older than this service. So a method is stored as a type of request, a caller as
/// an identity, and a verdict as the error code of a failure. No other file of the service knows
/// that.
#include "server/core/etcd/service/order_encoding.hpp"

#include "server/core/entries/transaction.hpp"

#include <algorithm>
#include <array>

namespace conclave::etcd {

namespace {

struct stored_verdict {
    verdict decided{};
    errc code{};
    kv::error told{};
};

constexpr std::array stored_verdicts{
    stored_verdict{verdict::alarm_disarmed, errc::ok, kv::error::none},
    stored_verdict{verdict::exceeds_quota, errc::quota_exceeded, kv::error::no_space},
    stored_verdict{verdict::meets_alarm, errc::quota_exceeded, kv::error::no_space},
    stored_verdict{verdict::not_capable, errc::unimplemented, kv::error::not_capable},
    stored_verdict{verdict::too_costly, errc::unimplemented, kv::error::too_many_operations},
    stored_verdict{
        verdict::reconfig_disabled, errc::reconfig_disabled, kv::error::reconfig_disabled},
    stored_verdict{verdict::change_in_progress, errc::reconfig_in_progress, kv::error::unhealthy},
    stored_verdict{verdict::stale_members, errc::bad_version, kv::error::unhealthy},
    stored_verdict{verdict::bad_members, errc::bad_arguments, kv::error::bad_membership},
    stored_verdict{verdict::learner_not_ready, errc::connection_loss, kv::error::learner_not_ready},
    stored_verdict{verdict::no_quorum, errc::new_config_no_quorum, kv::error::not_enough_started},
    stored_verdict{verdict::unknown, errc::runtime_inconsistency, kv::error::corrupt},
};

const stored_verdict& row_of(verdict decided) {
    return *std::ranges::find(stored_verdicts, decided, &stored_verdict::decided);
}

/// Two verdicts with one code differ by the list of operations.
entries::failure failure_of(verdict decided) {
    return {
        row_of(decided).code,
        std::vector<errc>(
            decided == verdict::meets_alarm || decided == verdict::too_costly ? 1 : 0
        )};
}

verdict verdict_of(const entries::failure& stored) {
    if (stored.error == errc::quota_exceeded && !stored.operations.empty()) {
        return verdict::meets_alarm;
    }
    if (stored.error == errc::unimplemented && !stored.operations.empty()) {
        return verdict::too_costly;
    }
    const auto* const row = std::ranges::find(stored_verdicts, stored.error, &stored_verdict::code);
    return row == stored_verdicts.end() ? verdict::unknown : row->decided;
}

} // namespace

replica::forwarded_request request_of(kv::method what, bytes_view user) {
    replica::forwarded_request made;
    made.type = entries::first_order_type + static_cast<std::int32_t>(what);
    if (!user.empty()) {
        made.who.emplace_back().id = user;
    }
    return made;
}

bool is_order(const replica::forwarded_request& request) {
    return request.type >= entries::first_order_type;
}

kv::method method_of(const replica::forwarded_request& request) {
    return static_cast<kv::method>(request.type - entries::first_order_type);
}

bytes_view caller_of(const replica::forwarded_request& request) {
    return request.who.empty() ? bytes_view{} : request.who.front().id;
}

kv::error error_of(verdict decided) {
    return row_of(decided).told;
}

bytes encode_decision(const decision& from) {
    const auto* const order = std::get_if<kv::order>(&from);
    return order != nullptr ? entries::encode({{}, *order})
                            : entries::encode({{}, failure_of(std::get<verdict>(from))});
}

bool is_decision(bytes_view body) {
    return entries::is_of_etcd(body);
}

std::optional<decision> decode_decision(bytes_view body) {
    const std::optional<entries::transaction> stored = entries::decode_transaction(body);
    if (const auto* order = stored ? std::get_if<kv::order>(&stored->what) : nullptr) {
        return *order;
    }
    const auto* const failed = stored ? std::get_if<entries::failure>(&stored->what) : nullptr;
    return failed == nullptr ? std::nullopt : std::optional<decision>{verdict_of(*failed)};
}

} // namespace conclave::etcd
