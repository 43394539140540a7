/// Rows that consist of one record and its checksum.
#pragma once

#include "server/core/rows/corrupt_state.hpp"

#include <conclave/checksum.hpp>
#include <conclave/jute.hpp>

#include <algorithm>

namespace conclave::rows {

template <class Record>
[[nodiscard]] bytes encode_checked(const Record& record) {
    bytes row;
    jute::writer to{row};
    to(record);
    to(crc32c(row));
    return row;
}

/// Decodes a row; `name` is its key. Views in the record are views of the row.
/// @throws corrupt_state
template <class Record>
[[nodiscard]] Record decode_checked(table in, bytes_view name, bytes_view row) {
    Record record{};
    std::uint32_t checksum = 0;
    jute::reader from{row};
    from(record, checksum);
    const bytes_view content = row.substr(0, row.size() - std::min(row.size(), sizeof checksum));
    if (!from.ok() || !from.rest().empty() || crc32c(content) != checksum) {
        throw corrupt_state{in, name, "the row is damaged"};
    }
    return record;
}

} // namespace conclave::rows
