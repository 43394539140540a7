/// Reads addresses as people write them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "conclave/server_list.hpp"

namespace conclave {

/// Reads "host:port" or "[address]:port". Without a port, `default_port` applies.
[[nodiscard]] result<endpoint, std::string>
parse_endpoint(std::string_view text, std::uint16_t default_port);

/// Reads addresses between commas.
[[nodiscard]] result<std::vector<endpoint>, std::string>
parse_endpoints(std::string_view text, std::uint16_t default_port);

} // namespace conclave
