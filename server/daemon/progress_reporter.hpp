/// Reports the progress of a server to its supervisor: systemd, or the program `etcd`.
#pragma once

#include "server/daemon/daemon.hpp"
#include "server/daemon/service_manager.hpp"
#include "server/ports/admin/api/leadership_log.hpp"
#include "server/ports/admin/view/server_view.hpp"
#include "server/ports/net/peers/peer_network.hpp"

#include <boost/asio/steady_timer.hpp>

namespace conclave {

/// Owner: the daemon; core thread only. All arguments must outlive it.
class progress_reporter {
public:
    /// `peers` is null for a standalone server.
    progress_reporter(
        boost::asio::io_context& context,
        admin::server_view& view,
        const core::settings& settings,
        const net::peer_network* peers
    )
        : view_(view)
        , replica_(view.server())
        , settings_(settings)
        , peers_(peers)
        , timer_(context) {}

    /// Reports to `observer` if there is one, and otherwise to systemd and the log.
    /// @param stop_server  called if the observer asks for it
    void start(member_observer observer, std::function<void()> stop_server);

    void stop() { is_stopping_ = true; }

private:
    void report_after(std::chrono::milliseconds pause);
    void report_state();
    [[nodiscard]] member_view current_view() const;
    [[nodiscard]] start_report::state state_of(const admin::ensemble_health& health) const;
    [[nodiscard]] bool awaits_vote() const;

    admin::server_view& view_;
    const core::server& replica_;
    const core::settings& settings_;
    const net::peer_network* peers_;
    boost::asio::steady_timer timer_;
    member_observer observer_;
    std::function<void()> stop_server_;
    admin::leadership_log leadership_log_;
    start_report start_report_;
    status_line status_line_;
    bool is_stopping_ = false;
};

} // namespace conclave
