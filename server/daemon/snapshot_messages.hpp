/// Turns a checkpoint into the answers to a Snapshot call.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/disk/archive/key_snapshot.hpp"
#include "server/disk/store/checkpoint_view.hpp"

#include <memory>
#include <vector>

namespace conclave {

/// Each message says how many bytes remain, so the checkpoint is read twice: first for its size.
/// The last message has the checksum. One thread at a time; reads from the disk.
class snapshot_messages {
public:
    /// About so many bytes are read by one call of `next`.
    static constexpr std::size_t read_size = std::size_t{1} << 20U;

    snapshot_messages(kv::call_id to, std::unique_ptr<store::checkpoint_view> of);

    /// Returns none while it measures. Precondition: no message has ended the call.
    [[nodiscard]] std::vector<kv::call_output> next();

private:
    [[nodiscard]] std::vector<kv::call_output> cut_blobs();

    kv::call_id to_;
    std::unique_ptr<store::checkpoint_view> view_;
    archive::key_snapshot_writer measuring_;
    archive::key_snapshot_writer sending_;
    archive::sha256 checksum_;
    bytes pending_; ///< read, and in no message yet
};

} // namespace conclave
