// This file is compiled for AVX2. It must share no inline function with others, because the linker
// could choose this copy for all of them.
#include "server/core/etcd/kv/state/wide_hash.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace conclave::kv {

std::uint64_t wide_hash(const char* data, std::size_t size) {
    return XXH3_64bits(data, size);
}

} // namespace conclave::kv
