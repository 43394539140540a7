/// Fits memory maps into the limit on the address space of the process (RLIMIT_AS).
#pragma once

#include <cstddef>
#include <string>

namespace conclave::store {

/// Returns `wanted`, or less if that exceeds the free address space divided by `divisor`. A reserve
/// for the heap does not count as free. The result may be 0.
[[nodiscard]] std::size_t fit_address_space(std::size_t wanted, std::size_t divisor);

/// Returns text that continues a message about a map that has failed or is full, and names the
/// limit. Empty if there is no limit.
[[nodiscard]] std::string address_space_advice();

} // namespace conclave::store
