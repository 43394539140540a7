/// Decides which znodes a ZooKeeper client can reach at all. Their ACLs apply in addition.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/identity.hpp>

namespace conclave::access {

/// Only super users reach this subtree, whatever its ACLs say.
inline constexpr bytes_view records_path = "/zookeeper/access";

/// Each child is named after an identity, and lists the granted subtrees, one on each line.
inline constexpr bytes_view grants_path = "/zookeeper/access/grants";

/// Each child is named after the SHA-256 of a certificate, in lower-case hexadecimal.
inline constexpr bytes_view revocations_path = "/zookeeper/access/revoked";

/// Each includes those before it.
enum class reach {
    none,
    existence, ///< `exists` and version checks, which clients apply to all ancestors of a path
    reading,
    changing,
};

/// Returns the data of the znode at a path; empty if there is none.
using data_source = function_ref<bytes_view(bytes_view path)>;

/// "/zookeeper/access/grants/x509:CN=a%2Fb" for the subject "CN=a/b".
[[nodiscard]] bytes path_of_grant(const identity& of);

/// Without `needs_grants`, every client reaches everything but `records_path`.
[[nodiscard]] reach
reach_of(const identities& who, bytes_view path, bool needs_grants, data_source data_of);

} // namespace conclave::access
