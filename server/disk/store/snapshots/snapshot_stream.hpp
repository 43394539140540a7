/// A snapshot of the whole checkpoint as a stream of octets: for a lagging server and for backups.
#pragma once

#include "server/disk/store/checkpoint_settings.hpp"
#include "server/disk/store/snapshots/snapshot_format.hpp"
#include "server/disk/store/store_error.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <memory>
#include <optional>

namespace conclave::store {

class environment;

/// All tables as they were when the stream began; commits go on meanwhile and do not show. The zxid
/// is the one in the rows of table `meta`, which come first. A part is about `snapshot_block_size`,
/// and no more is held in memory.
///
/// Pull: whoever sends decides when the next part is wanted. Made by
/// `checkpoint_store::open_snapshot`; used by one thread at a time, any thread.
class snapshot_stream {
public:
    [[nodiscard]] static result<std::unique_ptr<snapshot_stream>, store_error> begin(
        const std::shared_ptr<environment>& in,
        bytes_view cluster_id,
        const checkpoint_settings& settings
    );

    snapshot_stream(const snapshot_stream&) = delete;
    snapshot_stream& operator=(const snapshot_stream&) = delete;
    ~snapshot_stream();

    /// Appends the next part.
    /// @return  false if there is none: everything was given. Damage in the store is an error here,
    /// and fatal.
    [[nodiscard]] result<bool, store_error> next(bytes& out);

    /// The row of table `meta`, as of the zxid of the stream; nothing if there is none.
    [[nodiscard]] result<std::optional<bytes>, store_error> meta_row(bytes_view name) const;

    /// What was given so far.
    [[nodiscard]] const snapshot_totals& totals() const;

private:
    class position;

    explicit snapshot_stream(std::unique_ptr<position> at);

    std::unique_ptr<position> at_;
};

} // namespace conclave::store
