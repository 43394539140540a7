/// Turns a checkpoint into the answers to a Snapshot call.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/disk/archive/etcd_snapshot.hpp"
#include "server/disk/archive/sha256.hpp"
#include "server/storage/state_store.hpp"

#include <conclave/tenant.hpp>

#include <memory>
#include <vector>

namespace conclave {

/// Each message says how many bytes remain. The last one has the checksum.
/// One thread at a time; `next` reads from the disk.
class snapshot_messages {
public:
    /// About so many bytes are read by one call of `next`.
    static constexpr std::size_t read_size = std::size_t{1} << 20U;

    /// @param needed  the snapshot must contain all orders up to this one
    snapshot_messages(
        kv::call_id to,
        std::unique_ptr<store::checkpoint_view> of,
        tenant_id tenant,
        zxid needed,
        state_store& state
    );

    /// Returns none while it measures.
    /// Precondition: no message has ended the call, and the checkpoint is not too old.
    [[nodiscard]] std::vector<kv::call_output> next();

    /// True if `next` has found that a needed order is unfinished in this checkpoint.
    [[nodiscard]] bool is_too_old() const { return is_too_old_; }

private:
    [[nodiscard]] std::vector<kv::call_output> cut_blobs(bool is_complete);
    [[nodiscard]] static bytes encode_part(bytes_view blob, std::uint64_t remaining_size);

    kv::call_id to_;
    bool is_too_old_ = false;
    std::uint64_t unwritten_size_ = 0; ///< of the file
    std::shared_ptr<transfer> source_;
    archive::sha256 checksum_;
    bytes pending_; ///< read, and in no message yet
};

} // namespace conclave
