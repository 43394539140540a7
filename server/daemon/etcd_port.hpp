/// The port for etcd clients, with the workers that its calls need.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/daemon/console_calls.hpp"
#include "server/daemon/etcd_snapshots.hpp"
#include "server/ports/admin/view/server_view.hpp"
#include "server/ports/etcd/endpoint.hpp"
#include "server/ports/etcd/password_workers.hpp"
#include "server/ports/net/core_loop.hpp"

#include <boost/asio/steady_timer.hpp>

namespace conclave {

/// Owner: the daemon; core thread only. All arguments must outlive it.
class etcd_port final : private etcd::call_port {
public:
    etcd_port(
        core::server& replica,
        admin::server_view& view,
        etcd_snapshots& snapshots,
        net::core_loop& loop
    )
        : replica_(replica), view_(view), snapshots_(snapshots), loop_(loop) {}

    /// Listens, if the configuration names a port.
    /// @return why an optional port stays closed; otherwise empty
    /// @throws std::runtime_error if a required port cannot be opened
    [[nodiscard]] std::string open(const configuration::settings& configured);

    /// Accepts clients. Those of gRPC get their handshake only while the replica can serve them.
    void start();

    /// Sends gRPC clients away before a restart, and calls `then` when their calls have had time to
    /// finish, or at a stop. Further calls in the meantime have no effect.
    void drain(std::function<void()> then);

    /// Closes the connections after their accepted writes. The loop's stop waits for that.
    void stop(const net::stop_limits& limits);

    [[nodiscard]] bool is_open() const { return endpoint_ != nullptr; }

    /// The console's access to the keys; null unless the port is open.
    [[nodiscard]] console_calls* console() { return is_open() ? &console_calls_ : nullptr; }

private:
    [[nodiscard]] bool on_open(
        std::uint32_t connection, bytes_view tenant, bytes_view peer, bool is_encrypted
    ) override;
    [[nodiscard]] bool wants_call(const kv::call& what) const override;
    [[nodiscard]] bool wants_message(kv::call_id from) const override;
    std::size_t begin(std::span<const kv::call> calls) override;
    void on_message(kv::call_id from, bytes_view message) override;
    void on_sent(kv::call_id of, std::size_t size) override;
    void on_gone(kv::call_id gone) override;
    void on_closed(std::uint32_t connection) override;
    [[nodiscard]] std::shared_ptr<const bytes> metrics(std::uint32_t connection) override;

    void follow_availability();
    void watch_health(etcd::service& of);
    [[nodiscard]] admin::call_observer* observer_of(std::uint32_t connection);
    void observe(std::span<const kv::call_output> answers);
    void deliver(std::vector<kv::call_output> answers);

    core::server& replica_;
    admin::server_view& view_;
    etcd_snapshots& snapshots_;
    net::core_loop& loop_;
    boost::asio::steady_timer drain_timer_{loop_.context()};
    bool is_draining_ = false;
    bool has_clients_ = false; ///< during a stop: not all of their connections are closed
    std::vector<kv::call_output> refusals_; ///< of calls that no tenant serves
    console_calls console_calls_{*this};
    std::optional<etcd::password_workers> passwords_;
    std::unique_ptr<etcd::endpoint> endpoint_;
};

} // namespace conclave
