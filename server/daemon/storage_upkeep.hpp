/// Passes the reports of the disk's threads to the core, and reviews the disk's space and speed.
#pragma once

#include "server/core/server.hpp"
#include "server/daemon/scrubber.hpp"
#include "server/daemon/storage.hpp"
#include "server/ports/admin/view/server_view.hpp"
#include "server/ports/net/core_loop.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

namespace conclave {

/// It must outlive the threads of the storage. Core thread only, unless a function says otherwise.
class storage_upkeep {
public:
    /// `advice`: a sentence that tells the operator of a lone server how to restore it.
    storage_upkeep(
        storage& disk,
        core::server& replica,
        admin::server_view& view,
        net::core_loop& loop,
        std::string advice
    )
        : storage_(disk), replica_(replica), view_(view), loop_(loop), advice_(std::move(advice)) {}

    /// Damage that no request has met leaves time to send clients away before the restart. `drain`
    /// does that, and then calls its argument. It must be set before the loop runs.
    void set_drain(std::function<void(std::function<void()>)> drain) {
        drain_clients_ = std::move(drain);
    }

    /// Returns the functions that the threads of the storage call.
    [[nodiscard]] storage_reports reports();

    [[nodiscard]] scrub_reports reports_of_scrub();

    /// Starts a merge or shrink that is due, and refuses or accepts writes by the free space.
    void review();

    /// Any thread may call it.
    void post_space_review();

    /// Ends the loop as if the core had found the damage. Any thread may call it.
    void on_damaged(const std::string& problem);

private:
    void on_persisted(zab::operation_id operation); ///< on the log thread
    void on_checkpoint(bool succeeded);             ///< on the checkpoint thread
    void on_damaged_pages(const std::string& problem);
    void review_space();

    /// Tells the other servers the speed of this disk, every few seconds.
    void report_disk();

    storage& storage_;
    core::server& replica_;
    admin::server_view& view_;
    net::core_loop& loop_;
    std::string advice_;
    std::function<void(std::function<void()>)> drain_clients_;
    std::string reported_damage_;
    std::chrono::steady_clock::time_point disk_report_due_;
    std::uint64_t disk_reported_count_ = 0;
    std::uint64_t disk_reported_sum_ = 0;
};

} // namespace conclave
