/// Answers the Snapshot calls of etcd clients from the checkpoint.
#pragma once

#include "server/core/server.hpp"
#include "server/daemon/last_backup.hpp"
#include "server/ports/net/core_loop.hpp"
#include "server/storage/state_store.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace conclave {

class snapshot_messages;

/// The replica checks the rights of a call. Then the call waits here for a checkpoint of everything
/// that is applied. A thread, which the first call starts, reads it as fast as the client receives.
///
/// The checkpoint file grows while it is being read, so a client that stops receiving is cut off.
/// Core thread only.
class etcd_snapshots {
public:
    /// All must outlive this.
    etcd_snapshots(
        state_store& state, core::server& server, last_backup& last, net::core_loop& loop
    )
        : state_(state), server_(server), last_backup_(last), loop_(loop) {}

    /// Ends the calls that have stalled. To be called at intervals.
    void review();

    /// To be called after each batch of the core: takes new calls, and appends what is to be sent.
    void after_batch(std::span<const kv::call_id> calls, std::vector<kv::call_output>& answers);

    void on_sent(kv::call_id of, std::size_t size);

    void on_gone(kv::call_id gone) { transfers_.erase(gone); }

private:
    struct download {
        zxid needed; ///< the checkpoint must reach so far
        std::chrono::steady_clock::time_point begun;
        std::chrono::steady_clock::time_point last_progress;
        bool counts_as_backup = false;
        tenant_id tenant{};
        std::uint64_t written_count_min = 0; ///< see `reader_request`
        std::shared_ptr<reader_request> request{};
        std::shared_ptr<snapshot_messages> source{}; ///< null while it waits for the checkpoint
        bool is_reading = false;                     ///< the thread uses `source`
        std::size_t unsent_size = 0;
        /// Held back until all data is sent, so that an aborted transfer is not recorded.
        std::optional<kv::call_output> last_message{};
    };

    [[nodiscard]] bool try_make_room(kv::call_id newcomer, tenant_id of_newcomer);
    void await_checkpoint(kv::call_id id, download& which);
    void open(kv::call_id id);
    void read_more(kv::call_id id, download& which);
    void finish_if_sent(kv::call_id id, download& which);
    void on_read(kv::call_id id, std::vector<kv::call_output> messages);

    state_store& state_;
    core::server& server_;
    last_backup& last_backup_;
    net::core_loop& loop_;
    std::map<kv::call_id, download> transfers_;
    std::vector<kv::call_output> output_;
    runtime::worker reader_{"etcd-snapshots"};
};

} // namespace conclave
