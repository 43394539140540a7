#include "server/core/etcd/kv/state/event_table.hpp"

#include <catch2/catch.hpp>
#include <xxhash.h>

namespace conclave::kv {

TEST_CASE("the hash of a value is XXH3, whatever its size and alignment", "[kv]") {
    bytes all;
    for (std::size_t size = 0; size < 5'000; ++size) {
        const bytes_view value = bytes_view{all}.substr(size / 100);
        CAPTURE(value.size());
        REQUIRE(hash_value(value) == XXH3_64bits(value.data(), value.size()));
        all.push_back(static_cast<char>(size * size % 251));
    }
}

} // namespace conclave::kv
