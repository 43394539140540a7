/// The node names of a recipe. They determine with which other client libraries it is compatible.
#pragma once

#include <cstdint>

namespace conclave::recipes {

/// The client library whose node names a recipe uses. This library waits for the nodes of all
/// recipes, but Curator and kazoo recognize only their own. So choose the library that the other
/// programs on this path use.
enum class layout : std::uint8_t {
    curator, ///< Apache Curator: `_c_<uuid>-lock-0000000000`
    kazoo,   ///< kazoo: `<hex>__lock__0000000000`
};

} // namespace conclave::recipes
