/// Finds keys of etcd's v2 API, which are in another store than those of v3 and are not copied.
#pragma once

#include <conclave/types.hpp>

#include <string_view>

namespace conclave::migration {

/// The note for a copy without keys, if its source cannot show keys of the v2 API.
inline constexpr std::string_view no_v3_keys_note =
    "etcd has no keys of the v3 API. If its clients use the v2 API, their keys were not copied";

/// Returns the key that an entry of the write-ahead log sets through the v2 API; else nothing.
[[nodiscard]] bytes v2_key_written_by(bytes_view entry);

/// Returns a key of clients in the content of a file `member/snap/*.snap`; else nothing.
[[nodiscard]] bytes v2_key_in_snapshot(bytes_view file);

} // namespace conclave::migration
