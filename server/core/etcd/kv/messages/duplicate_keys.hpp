/// Finds keys that a Txn would change twice.
#pragma once

#include <conclave/types.hpp>

namespace conclave::kv {

/// True if both branches cannot run as they are: one puts a key twice, or puts a key that it also
/// deletes. Counts what a Txn inside it does on either of its branches, which may have keys in
/// common.
///
/// etcd lets two cases pass, and clients may rely on the first:
/// - a deletion from a key on (`range_end` is "\0"), with a put: a client replaces all keys so;
/// - a Txn that puts a key before another one that deletes it.
///
/// @throws protozero::exception unless it is a Txn
[[nodiscard]] bool has_duplicates(bytes_view txn);

} // namespace conclave::kv
