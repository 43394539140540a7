/// Signs messages with the secret of an ensemble.
#pragma once

#include <array>

#include "conclave/identity.hpp"

namespace conclave {

using signature = std::array<unsigned char, 32>;

/// Computes HMAC-SHA256. Messages for different purposes must never be equal.
[[nodiscard]] signature sign(const secret& key, bytes_view message);

} // namespace conclave
