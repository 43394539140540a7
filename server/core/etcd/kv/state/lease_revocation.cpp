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
        const std::size_t count_max = std::min(steps, batch_size);
        std::vector<bytes> batch;
        leases.for_each_key(lease_.id, next_key_, [&](bytes_view key) {
            batch.emplace_back(key);
            return batch.size() < count_max;
        });
        for (const bytes& each : batch) {
            const std::optional<key_row> row = from.keys().find(each);
            if (!row || row->is_deleted()) {
                throw rows::corrupt_state{
                    rows::table::kv_attached, each, "a lease has a key that does not exist"};
            }
            to.remove(each, row->record());
        }
        if (batch.size() < count_max) {
            --steps;
            to.revoke(lease_);
            return true;
        }
        steps -= batch.size();
        next_key_ = batch.back() + '\0';
    }
    return false;
}

} // namespace conclave::kv
