#include "server/core/rows/missing_row.hpp"

#include "server/core/rows/corrupt_state.hpp"

#include <fmt/format.h>

namespace conclave::rows {

void require_new(const write_buffer& rows, table_owner owner, table in, bytes_view name) {
    for (const table_facts& each : table_list) {
        if (each.owner != owner) {
            continue;
        }
        rows.scan(each.which, {}, [&](bytes_view /*key*/, bytes_view /*value*/) -> bool {
            throw corrupt_state{
                in, name, fmt::format("the row is missing, although table {} has rows", each.name)};
        });
    }
}

} // namespace conclave::rows
