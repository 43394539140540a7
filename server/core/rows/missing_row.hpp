/// Tells a new state from one that has lost a row.
#pragma once

#include "server/core/rows/write_buffer.hpp"

namespace conclave::rows {

/// To be called if row `name` of table `in` is missing, which is written with the first rows of
/// `owner`. A state is new only if all tables of that owner are empty.
/// @throws corrupt_state if one of them has a row
void require_new(const write_buffer& rows, table_owner owner, table in, bytes_view name);

} // namespace conclave::rows
