#include "server/core/etcd/service/leases/expired_leases.hpp"

#include "server/core/etcd/kv/state/inspection.hpp"

#include <utility>

namespace conclave::etcd {

void expired_leases::note(
    const kv::state& keys, const kv::granted_lease& lease, std::int64_t wall_ms
) {
    constexpr std::size_t lease_count_max = 256;
    constexpr std::size_t key_count_max = 4;
    constexpr std::size_t key_size_max = 256;
    expired_lease ended{lease, wall_ms, {}, false};
    kv::inspection{keys}.leases().for_each_key(lease.id, {}, [&](bytes_view key) {
        ended.has_more_keys = ended.keys.size() == key_count_max;
        if (!ended.has_more_keys) {
            ended.keys.emplace_back(key.substr(0, key_size_max));
        }
        return !ended.has_more_keys;
    });
    ++count_;
    newest_.push_back(std::move(ended));
    if (newest_.size() > lease_count_max) {
        newest_.pop_front();
    }
}

} // namespace conclave::etcd
