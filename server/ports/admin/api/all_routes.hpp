/// Everything that the admin endpoint answers.
#pragma once

#include "server/ports/admin/api/backup_port.hpp"
#include "server/ports/admin/api/health_settings.hpp"
#include "server/ports/admin/commands/commands.hpp"
#include "server/ports/admin/keys/local_call.hpp"
#include "server/ports/admin/routing/authorization.hpp"
#include "server/ports/admin/routing/background_worker.hpp"
#include "server/ports/admin/routing/local_clients.hpp"
#include "server/ports/admin/routing/route_context.hpp"
#include "server/ports/admin/watch_stream/watch_hub.hpp"

namespace conclave::admin {

/// All of it outlives the table.
struct route_parts {
    const route_context& context;
    local_clients& clients;
    watch_hub& watches;
    local_calls& calls;
    std::size_t value_size_max; ///< in a write of a key
    command_answers& commands;
    const bytes& command_url; ///< where ZooKeeper's commands are
    const backup_port& backups;
    background_worker& worker;
    const access::policy& access;
    health_settings health{};
    snapshot_command_policy snapshot_commands{};
};

void add_all_routes(route_table& to, const route_parts& parts);

} // namespace conclave::admin
