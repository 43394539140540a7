#include "server/core/etcd/kv/state/lease_revocation.hpp"

#include "server/core/etcd/kv/state/steps.hpp"
#include "server/core/rows/corrupt_state.hpp"

#include <algorithm>
#include <vector>

namespace conclave::kv {

bool lease_revocation::work(
    const versions& from, const lease_table& leases, changes& to, std::size_t& steps
) {
    while (steps != 0) {
        std::vector<bytes> batch;
        std::size_t batch_steps = std::min(steps, batch_size);
        steps -= batch_steps;
        const bool is_complete = leases.walk_keys(lease_.id, next_key_, batch_steps, [&](auto key) {
            batch.emplace_back(key);
        });
        steps += batch_steps;
        for (const bytes& each : batch) {
            from.keys().begin_fetch(each); // so that the disk reads all of them at once
        }
        for (const bytes& each : batch) {
            const std::optional<key_row> row = from.keys().find(each);
            if (!row || row->is_deleted()) {
                throw rows::corrupt_state{
                    rows::table::kv_attached, each, "a lease has a key that does not exist"};
            }
            to.remove(each, row->record());
        }
        if (is_complete) {
            spend(steps, 1);
            to.revoke(lease_);
            return true;
        }
    }
    return false;
}

} // namespace conclave::kv
