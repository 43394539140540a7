/// The admin endpoint: what operators and their tools reach over HTTP.
#pragma once

#include "server/ports/admin/api/backup_port.hpp"
#include "server/ports/admin/api/health_settings.hpp"
#include "server/ports/admin/api/tenant_scopes.hpp"
#include "server/ports/admin/commands/commands.hpp"
#include "server/ports/admin/http/http_server.hpp"
#include "server/ports/admin/keys/local_call.hpp"
#include "server/ports/admin/routing/authorization.hpp"
#include "server/ports/admin/routing/background_worker.hpp"
#include "server/ports/admin/routing/local_clients.hpp"
#include "server/ports/admin/routing/route_context.hpp"
#include "server/ports/admin/routing/route_table.hpp"
#include "server/ports/admin/view/core_gate.hpp"
#include "server/ports/admin/watch_stream/watch_hub.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace conclave::admin {

struct endpoint_settings {
    std::optional<http_door> door;         ///< for everything
    std::optional<http_door> metrics_door; ///< for /metrics alone, as ZooKeeper's provider has it
    bool is_metrics_door_public = false;   ///< it also has the probes, and asks for no token
    http_limits limits;
    bytes command_url = "/commands";
    access::policy access;
    credential_settings credentials;
    std::vector<std::string> effective_configuration; ///< lines `key=value`, secrets masked
    std::vector<std::string> default_configuration;   ///< the same lines of an empty file
    log_level_port logging;
    local_client_port clients;                                ///< for changes and watches
    std::size_t frame_size_max = (std::size_t{1} << 20U) - 1; ///< octets of any client's request
    backup_port backups;                                      ///< without functions: there are none
    snapshot_command_policy snapshot_commands;
    past_events_port past; ///< without function: whoever comes back has to read anew
    audit_port audit;      ///< what is changed, and who was refused
    health_settings health;
    /// It outlives the endpoint. Null without a port for etcd clients.
    local_call_port* calls = nullptr;
    std::size_t value_size_max = 0; ///< in a write of a key
};

/// Runs on a thread of its own, named "admin". It never touches the replica: it asks the core
/// thread for copies (`core_gate`).
class endpoint final : private http_service {
public:
    /// Opens the listening sockets. `to_core` is called on the admin thread, and runs a question on
    /// the core thread, soon. It must be safe to call until `stop` returns; no question may run
    /// once this is destroyed.
    /// @throws std::runtime_error with a sentence for the operator
    endpoint(endpoint_settings configured, std::function<void(core_gate::question)> to_core);
    ~endpoint() override;
    endpoint(const endpoint&) = delete;
    endpoint& operator=(const endpoint&) = delete;

    void start();

    /// Waits for responses that are under way, for a bounded time. May be called again.
    void stop();

    /// Of the doors, in the order of the settings. Any thread.
    [[nodiscard]] const std::vector<std::uint16_t>& ports() const { return server_.ports(); }

    /// "http://127.0.0.1:2180": the address that it listens on. Empty if it serves metrics alone.
    [[nodiscard]] bytes url() const;

    [[nodiscard]] const route_table& routes() const { return routes_; }

private:
    [[nodiscard]] admission admit(const http_request& head) override;
    void serve(const exchange_pointer& asked) override;

    [[nodiscard]] std::optional<http_response>
    refuse(const http_request& head, const route_table::match& to) const;
    void note_refusal(const http_request& head, const identities& by, bytes_view operation) const;
    [[nodiscard]] bool is_metrics_door(const http_request& head) const;

    endpoint_settings settings_;
    core_gate core_;
    route_context context_;
    local_clients clients_;
    command_answers commands_;
    route_table routes_;
    http_server server_;
    background_worker worker_;
    watch_hub hub_;
    local_calls calls_;
    tenant_scopes tenants_{context_, clients_};
};

} // namespace conclave::admin
