/// Reads integers that JSON writes with a fraction or an exponent.
#pragma once

#include <conclave/types.hpp>

#include <optional>

namespace conclave::etcd {

/// Returns the plain digits of a JSON number, with its sign: "30" for "30.0", "-100" for "-1e2".
/// Returns nothing for other text, for a fraction, and for more digits than 64 bits can have.
/// The result is exact, which the way through a `double` is not above 2^53.
[[nodiscard]] std::optional<bytes> integer_digits(bytes_view number);

} // namespace conclave::etcd
