/// Reads the transactions that a server has sent for an incremental backup
/// (`archive::history_archive_writer`).
#pragma once

#include "server/core/zab/entry.hpp"
#include "server/tools/maintenance/octet_source.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <string>

namespace conclave::maintenance {

/// The range and number of entries in a stream.
struct history_archive_totals {
    zxid behind;
    zxid last;
    std::int64_t entry_count = 0;
};

/// Reads a stream and passes its entries to `visit` in order, until that returns false.
/// @return an error message if the stream is damaged or truncated
[[nodiscard]] result<history_archive_totals, std::string>
read_history_archive(octet_source& from, function_ref<bool(const zab::entry&)> visit);

} // namespace conclave::maintenance
