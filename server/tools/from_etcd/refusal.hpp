/// The errors of this module: the source cannot be copied.
#pragma once

#include "server/tools/maintenance/refusal.hpp"

namespace conclave::migration {

using maintenance::or_refuse;
using maintenance::refusal;
using maintenance::refuse;

/// The bytes of the source contradict their format. The caller that knows the file adds its name.
class damage : public refusal {
public:
    using refusal::refusal;
};

} // namespace conclave::migration
