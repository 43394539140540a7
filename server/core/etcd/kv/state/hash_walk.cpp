#include "server/core/etcd/kv/state/hash_walk.hpp"

#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/kv/state/steps.hpp"

namespace conclave::kv {

hash_walk::hash_walk(std::int64_t revision, std::int64_t compacted) : compacted_(compacted) {
    sum_.revision = revision;
}

bool hash_walk::work(const versions& from, bytes& answer, std::size_t& steps) {
    const auto add = [&](bytes_view key, const key_row& row) {
        if (std::optional<key_version> then = from.at_revision(key, row, sum_.revision, steps)) {
            from.read_value(*then, steps);
            spend(steps, then->found.value.size() / bytes_per_step);
            key_record record;
            record.create_revision = then->found.create_revision;
            record.version = then->found.version;
            record.lease = then->found.lease;
            record.value_hash = hash_value(then->found.value);
            record.changes.newest = then->at;
            sum_.contents += key_digest{key}.of(record);
        }
        return true;
    };
    constexpr bytes_view unbounded{"\0", 1};
    if (!from.walk(
            {unbounded, unbounded}, {sum_.revision, key_needs::all}, next_key_, steps, add
        )) {
        return false;
    }
    const auto hash = static_cast<std::uint32_t>(sum_.digest().low);
    append(answer, hash_response{{}, hash, compacted_, sum_.revision});
    return true;
}

} // namespace conclave::kv
