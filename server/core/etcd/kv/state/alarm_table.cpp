#include "server/core/etcd/kv/state/alarm_table.hpp"

#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/state/totals.hpp"
#include "server/core/rows/checked_row.hpp"

#include <algorithm>

namespace conclave::kv {

namespace {

constexpr bytes_view alarms_name = "alarms";

} // namespace

alarm_table::alarm_table(rows::write_buffer& rows) : rows_(rows) {
    if (const std::optional<bytes_view> row = rows.get(rows::table::kv_meta, alarms_name)) {
        const auto read = kv::decode<alarm_response>(
            rows::decode_checked<bytes_view>(rows::table::kv_meta, alarms_name, *row)
        );
        if (!read) {
            throw rows::corrupt_state{rows::table::kv_meta, alarms_name, "the row is damaged"};
        }
        raised_ = *read;
    }
}

outcome alarm_table::change(bytes_view request) {
    const alarm_request asked = kv::decode<alarm_request>(request).value_or(alarm_request{});
    const alarm_member named{asked.member_id, asked.alarm};
    const bool is_known = named.alarm == alarm_type::no_space || named.alarm == alarm_type::corrupt;
    const bool is_raised = std::find(all().begin(), all().end(), named) != all().end();
    outcome result;
    if (asked.action == alarm_action::deactivate && is_raised) {
        std::erase(raised_.alarms, named);
    } else if (asked.action != alarm_action::activate || !is_known) {
        return result;
    } else if (!is_raised && all().size() == count_max) {
        result.failed = error::too_many_requests;
        return result;
    } else if (!is_raised) {
        raised_.alarms.push_back(named);
    }
    rows_.put(rows::table::kv_meta, alarms_name, rows::encode_checked(kv::encode(raised_)));
    result.answer = kv::encode(alarm_response{{}, {named}});
    return result;
}

bool alarm_table::has(alarm_type which) const {
    return std::ranges::find(all(), which, &alarm_member::alarm) != all().end();
}

error alarm_table::objection_to(const order& what) const {
    const bool writes_keys = what.what >= method::put && what.what <= method::lease_revoke;
    if (all().empty() || !writes_keys) {
        return error::none;
    }
    if (has(alarm_type::corrupt)) {
        return error::corrupt;
    }
    // The default limits belong to the rules of the order. A Txn beyond them may pass here, as in
    // earlier releases, so the leader refuses it.
    return examine(what.what, what.request).needs_space ? error::no_space : error::none;
}

rows::digest alarm_table::digest() const {
    return all().empty() ? rows::digest{} : digest_of_access(alarms_name, kv::encode(raised_));
}

} // namespace conclave::kv
