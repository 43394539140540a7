#include "server/disk/store/recent_rows.hpp"

#include <xxhash.h>

namespace conclave::store {

namespace {

constexpr std::size_t recent_row_count = 8192;

std::uint64_t hash_of_row(rows::table in, bytes_view key) {
    return XXH3_64bits(key.data(), key.size()) + static_cast<std::uint64_t>(in);
}

} // namespace

void recent_rows::remember(rows::table in, bytes_view key, bytes_view value) {
    slots_.resize(recent_row_count);
    const std::uint64_t hash = hash_of_row(in, key);
    slots_[hash % recent_row_count] = {hash, key, value};
}

std::optional<bytes_view> recent_rows::find(rows::table in, bytes_view key) const {
    if (slots_.empty()) {
        return std::nullopt;
    }
    const std::uint64_t hash = hash_of_row(in, key);
    const slot& found = slots_[hash % recent_row_count];
    return found.hash == hash && found.key == key ? std::optional{found.value} : std::nullopt;
}

bool recent_rows::may_have(rows::table in, bytes_view key) const {
    const std::uint64_t hash = hash_of_row(in, key);
    return !slots_.empty() && slots_[hash % recent_row_count].hash == hash;
}

void recent_rows::clear() {
    slots_.clear();
}

} // namespace conclave::store
