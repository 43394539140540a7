#include "server/core/rows/tenant_keys.hpp"

#include <conclave/jute.hpp>

namespace conclave::rows {

bytes prefix_of(tenant_id tenant) {
    bytes made;
    jute::writer{made}(tenant);
    return made;
}

bytes stored_key(tenant_id tenant, table in, bytes_view key) {
    bytes made;
    made.reserve(tenant_prefix_size + key.size());
    jute::writer{made}(tenant, static_cast<std::uint8_t>(in));
    made += key;
    return made;
}

} // namespace conclave::rows
