#include "server/core/etcd/kv/state/lease_walks.hpp"

#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/state/rights.hpp"
#include "server/core/etcd/kv/state/steps.hpp"

#include <algorithm>

namespace conclave::kv {

namespace {

constexpr std::uint32_t attached_keys_field = 5;
constexpr std::uint32_t leases_field = 2;

} // namespace

bool lease_keys_walk::work(
    const versions& from,
    const lease_table& leases,
    std::int64_t changed_up_to,
    key_check check_read,
    bytes& answer,
    std::size_t& steps
) {
    const auto add = [&](bytes_view key) {
        if (changed_up_to == revision_ || is_unchanged(from, key, steps)) {
            append_field(answer, attached_keys_field, key);
            written_.push_back(
                {static_cast<std::uint32_t>(answer.size()), static_cast<std::uint32_t>(key.size())}
            );
            spend(steps, key.size() / bytes_per_step);
        }
    };
    if (!last_revision_) {
        if (!leases.walk_keys(lease_, next_key_, steps, add)) {
            return false;
        }
        last_revision_ = changed_up_to;
    }
    return add_missed(from, check_read, answer, steps);
}

bool lease_keys_walk::is_unchanged(const versions& from, bytes_view key, std::size_t& steps) const {
    spend(steps, steps_of_shared_row(key));
    const std::optional<key_row> row = from.keys().find(key);
    return row && !row->is_deleted() && row->mod_revision() <= revision_;
}

bool lease_keys_walk::had_lease(const versions& from, const event_record& first, std::size_t& steps)
    const {
    const std::optional<key_version> then = from.before(first.key, first, steps);
    return then && then->found.lease != 0 && then->found.lease == lease_.value;
}

bool lease_keys_walk::add_missed(
    const versions& from, key_check check_read, bytes& answer, std::size_t& steps
) {
    const auto key_at = [&](const written_key& each) {
        return bytes_view{answer}.substr(each.end - each.size, each.size);
    };
    bool is_complete = true;
    from.events().for_each_head(
        next_change_,
        [&](const change_place& at, const event_record& what) {
            if (at.revision > *last_revision_) {
                return false;
            }
            next_change_ = at;
            is_complete = steps != 0;
            const bool is_first_change = what.previous.revision <= revision_;
            if (is_complete && is_first_change && had_lease(from, what, steps) &&
                !std::ranges::binary_search(written_, what.key, {}, key_at)) {
                refused_ = check_read(what.key);
                if (refused_ != error::none) {
                    return false;
                }
                append_field(answer, attached_keys_field, what.key);
            }
            spend(steps, 1 + what.key.size() / bytes_per_step);
            return is_complete;
        }
    );
    return is_complete;
}

bool lease_list_walk::work(
    const access_table& access, const lease_table& leases, bytes& answer, std::size_t& steps
) {
    const bool is_complete = leases.walk(after_, steps, [&](lease_id each) {
        append_field(answer, leases_field, lease_status{each.value});
        if (access.is_enabled() && refused_ == error::none) {
            const bytes request = encode(lease_time_to_live_request{each.value, true});
            refused_ = check_rights(access, leases, method::lease_time_to_live, user_, request);
            spend(steps, 1);
        }
    });
    return is_complete || refused_ != error::none;
}

} // namespace conclave::kv
