/// Finds the reasons for which clients or other servers would refuse a listener's own certificate.
#pragma once

#include "server/system/tls/context.hpp"

#include <string>
#include <vector>

namespace conclave::tls {

/// The defect that no client or server tolerates.
inline constexpr std::string_view date_defect = "it has expired or is not valid yet";

/// Returns each reason as a clause. It assumes that other servers have the same trust store.
[[nodiscard]] std::vector<std::string> own_defects(const context& keys, const settings& from);

/// True if the certificate names one of `from.demands.hosts`, or if there are none.
[[nodiscard]] bool names_own_host(const context& keys, const settings& from);

} // namespace conclave::tls
