/// Reads a snapshot stream in one call; the server reads it piece by piece.
#pragma once

#include "server/disk/store/snapshots/snapshot_stream.hpp"

#include <conclave/function_ref.hpp>

namespace conclave::store {

/// Gives the whole stream to `sink`, until it returns false.
inline result<snapshot_totals, store_error>
write_snapshot(snapshot_stream& stream, function_ref<bool(bytes_view octets)> sink) {
    bytes part;
    while (true) {
        part.clear();
        auto more = stream.next(part);
        if (!more) {
            return unexpected{more.error()};
        }
        if (!*more) {
            return stream.totals();
        }
        if (!sink(part)) {
            return unexpected{
                store_error{store_errc::stopped, "the receiver of a snapshot stopped"}};
        }
    }
}

} // namespace conclave::store
