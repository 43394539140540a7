/// Answers the Snapshot calls of etcd clients from the checkpoint.
#pragma once

#include "server/core/server.hpp"
#include "server/daemon/last_backup.hpp"
#include "server/daemon/storage.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include <chrono>
#include <functional>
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
    /// `begin_input` opens a batch of the core. All others must outlive this.
    etcd_snapshots(
        storage& disk,
        core::server& server,
        last_backup& last,
        boost::asio::io_context& core,
        std::function<replica::instant()> begin_input
    );

    /// To be called after each batch of the core: takes new calls, and appends what is to be sent.
    void after_batch(std::vector<kv::call_output>& answers);

    void on_sent(kv::call_id of, std::size_t size);

    void on_gone(kv::call_id gone) { transfers_.erase(gone); }

private:
    struct transfer {
        zxid needed; ///< the checkpoint must reach so far
        std::chrono::steady_clock::time_point begun;
        std::chrono::steady_clock::time_point last_progress;
        bool counts_as_backup = false;
        std::shared_ptr<snapshot_messages> source{}; ///< null while it waits for the checkpoint
        bool is_reading = false;                     ///< the thread uses `source`
        std::size_t unsent_size = 0;
        /// Held back until all data is sent, so that an aborted transfer is not recorded.
        std::optional<kv::call_output> last_message{};
    };

    [[nodiscard]] bool try_make_room(kv::call_id newcomer);
    void start_timer();
    void review_transfers();
    void review_between_checkpoints();
    [[nodiscard]] bool can_open(const transfer& which) const;

    /// @return the error that ends the call, if there is one
    [[nodiscard]] kv::error try_open(kv::call_id id, transfer& which);
    void read_more(kv::call_id id, transfer& which);
    void finish_if_sent(kv::call_id id, transfer& which);
    void on_read(kv::call_id id, std::vector<kv::call_output> messages);
    void await_newer_checkpoint(transfer& which);

    storage& disk_;
    core::server& server_;
    last_backup& last_backup_;
    boost::asio::io_context& core_;
    std::function<replica::instant()> begin_input_;
    boost::asio::steady_timer timer_; ///< runs while there are transfers
    std::map<kv::call_id, transfer> transfers_;
    bool awaits_checkpoint_end_ = false;
    std::vector<kv::call_output> output_;
    std::optional<boost::asio::thread_pool> reader_;
};

} // namespace conclave
