/// Hashes passwords with bcrypt, as etcd does. Any thread.
#pragma once

#include <conclave/types.hpp>

namespace conclave::etcd {

/// A hash of this cost takes seconds, and a login with a higher one would time out.
inline constexpr int bcrypt_cost_max = 16;

/// Hashes the first 72 bytes of the password with a random salt, in 2 ^ `cost` rounds.
/// @return empty if the password contains a zero byte
[[nodiscard]] bytes hash_password(bytes_view password, int cost);

/// False also if `hash` is not one of bcrypt, or has a cost above `bcrypt_cost_max`.
[[nodiscard]] bool verify_password(bytes_view password, const bytes& hash);

} // namespace conclave::etcd
