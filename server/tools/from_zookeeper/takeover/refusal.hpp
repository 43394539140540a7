/// A refusal ends a takeover that cannot continue. The old ensemble is not affected.
#pragma once

#include "server/tools/maintenance/refusal.hpp"

namespace conclave::takeover {

using maintenance::or_refuse;
using maintenance::refusal;
using maintenance::refuse;

} // namespace conclave::takeover
