#include "server/core/etcd/kv/state/totals.hpp"

#include <xxhash.h>

#include <array>

namespace conclave::kv {

namespace {

/// The key of the sum. It is a constant, because all servers must come to the same value.
constexpr std::uint64_t digest_seed = 0x636f6e636c617665;

/// Makes equal numbers of different kinds contribute differently.
enum class kind : std::uint64_t { key = 1, lease, member, state, access };

XXH128_hash_t hash(bytes_view text) {
    return XXH3_128bits_withSeed(text.data(), text.size(), digest_seed);
}

template <class... Numbers>
rows::digest hash_numbers(kind of, Numbers... numbers) {
    const std::array<std::uint64_t, 1 + sizeof...(numbers)> all{
        static_cast<std::uint64_t>(of), static_cast<std::uint64_t>(numbers)...};
    const XXH128_hash_t sum = XXH3_128bits_withSeed(all.data(), sizeof all, digest_seed);
    return {sum.high64, sum.low64};
}

} // namespace

rows::digest totals::digest() const {
    rows::digest sum = hash_numbers(kind::state, revision, compacted);
    sum += contents;
    return sum;
}

key_digest::key_digest(bytes_view key) {
    const XXH128_hash_t hashed = hash(key);
    low_ = hashed.low64;
    high_ = hashed.high64;
}

rows::digest key_digest::of(const key_record& record) const {
    return hash_numbers(
        kind::key,
        low_,
        high_,
        record.create_revision,
        record.mod_revision(),
        record.version,
        record.lease,
        record.value_hash
    );
}

rows::digest digest_of(const granted_lease& lease) {
    return hash_numbers(kind::lease, lease.id.value, lease.ttl);
}

rows::digest digest_of_member(bytes_view encoded) {
    const XXH128_hash_t hashed = hash(encoded);
    return hash_numbers(kind::member, hashed.low64, hashed.high64);
}

rows::digest digest_of_access(bytes_view key, bytes_view row) {
    const XXH128_hash_t name = hash(key);
    const XXH128_hash_t content = hash(row);
    return hash_numbers(kind::access, name.low64, name.high64, content.low64, content.high64);
}

} // namespace conclave::kv
