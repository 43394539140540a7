/// The part of /v1/why/slow that names the clients that take the core's time.
#pragma once

#include "server/ports/admin/facts/load_facts.hpp"

#include <nlohmann/json_fwd.hpp>

namespace conclave::admin {

[[nodiscard]] nlohmann::ordered_json load_json(const load_facts& facts);

} // namespace conclave::admin
