/// The parts of HTTP messages that the admin endpoint and the port for etcd clients share.
#pragma once

#include <conclave/types.hpp>

#include <optional>
#include <utility>
#include <vector>

namespace conclave {

/// Header fields or parameters, in the order in which they came.
using name_values = std::vector<std::pair<bytes, bytes>>;

/// Returns the first value with that name, or nothing if there is none.
[[nodiscard]] std::optional<bytes_view> first_value(const name_values& all, bytes_view name);

/// Returns the phrase after a status code, such as "Not Found".
[[nodiscard]] bytes_view reason_phrase(unsigned status);

} // namespace conclave
