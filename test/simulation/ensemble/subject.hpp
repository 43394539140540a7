/// The tenant whose clients and history the checks follow.
#pragma once

#include "server/core/server.hpp"

namespace conclave::ensemble {

/// To the checks, the entries of all other tenants change nothing. So they hold only if the
/// subject's history is one that a separate cluster could have produced.
struct subject {
    /// The only other subject. It is created first, and so has the id 1.
    static constexpr bytes_view red = "red";

    bytes_view name; ///< empty: `default`

    /// Nothing if the entry cannot be decoded.
    [[nodiscard]] std::optional<entries::transaction> transaction_in(bytes_view body) const;

    /// The frame as the subject's services have sent it; empty if it is another tenant's.
    [[nodiscard]] bytes message_in(bytes_view frame) const;

    /// Empty ones, until that server has applied the creation of the subject.
    [[nodiscard]] const zookeeper::service& zookeeper(const core::server& of) const;
    [[nodiscard]] const etcd::service& etcd(const core::server& of) const;
};

} // namespace conclave::ensemble
