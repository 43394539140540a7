/// Finds out when the certificates of a listener expire.
#pragma once

#include "common/certificates/store.hpp"

#include <cstdint>
#include <optional>

namespace conclave::tls {

/// Times are in seconds since 1970.
struct certificate_expiry {
    std::int64_t leaf_s = 0;
    /// The earliest time at which an issuer in the leaf's chain has expired, or all trusted
    /// certificates have. An old CA beside its successor therefore does not count. Empty if the
    /// files have no CA certificate.
    std::optional<std::int64_t> authority_s{};
};

/// `trusted` is empty for a listener that requests no client certificates.
[[nodiscard]] certificate_expiry find_expiry(const own_identity& own, const trust& trusted);

} // namespace conclave::tls
