/// The certificate revocation lists (CRLs) that hold for one listener.
#pragma once

#include "server/system/tls/peer_chain.hpp"
#include "server/system/tls/settings.hpp"

#include <vector>

namespace conclave::tls {

/// Refuses only what is listed: a CA needs no list here, and the dates of a list do not matter.
/// Immutable; any thread.
class revocation_lists {
public:
    /// Reads `revocation_stores` and `conditions.revocation_file`, unless the listener verifies no
    /// certificates.
    /// @throws std::runtime_error with a sentence for the operator
    explicit revocation_lists(const settings& from);

    [[nodiscard]] bool empty() const { return signed_.empty() && by_serial_.empty(); }

    [[nodiscard]] bool revokes(const peer_chain& chain) const;

private:
    std::vector<revocation_pointer> signed_; ///< each holds only for the CA that has signed it
    /// As in etcd, these are only sets of serial numbers, whichever CA has signed them.
    std::vector<revocation_pointer> by_serial_;
};

} // namespace conclave::tls
