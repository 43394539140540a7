#include "server/daemon/endpoint_settings.hpp"

#include "server/daemon/descriptor_plan.hpp"
#include "server/daemon/log_output.hpp"
#include "server/daemon/operator_token.hpp"
#include "server/daemon/replica_settings.hpp"
#include "server/daemon/tls_settings.hpp"
#include "server/ports/net/sockets/tls_keys.hpp"

#include <conclave/log_line.hpp>

#include <fmt/format.h>

#include <utility>

namespace conclave {

namespace {

log_level current_log_level() {
    for (const log_level each : {log_level::debug, log_level::info, log_level::warning}) {
        if (log_enabled(each)) {
            return each;
        }
    }
    return log_level::error;
}

/// The warnings that /readyz reports. It needs no authorization; if everything else does, it
/// reports only their number, because they tell what the configuration leaves unprotected.
std::vector<std::string> warnings_of(const configuration::loaded& read) {
    std::vector<std::string> warnings;
    for (const configuration::diagnostic& each : read.diagnostics) {
        if (each.level == configuration::severity::warning) {
            warnings.push_back(to_string(each));
        }
    }
    if (read.values.admin_access.authorization_required && !warnings.empty()) {
        return {fmt::format(
            "warnings in the configuration: {}; see the beginning of the server's log{}",
            warnings.size(),
            read.values.admin_access.serves_only_etcd ? "" : ", or run conclaved --check"
        )};
    }
    return warnings;
}

/// The lines of a file that sets nothing; defaults that follow from other keys follow from those in
/// effect.
std::vector<std::string> default_configuration(const configuration::settings& configured) {
    constexpr int timeout_ticks_min = 2; // as in the original
    constexpr int timeout_ticks_max = 20;
    const auto tick_ms = static_cast<std::int32_t>(configured.core.tick.count());
    configuration::settings defaults;
    defaults.log_directory = configured.data_directory;
    defaults.core.session_timeout_ms_min = tick_ms * timeout_ticks_min;
    defaults.core.session_timeout_ms_max = tick_ms * timeout_ticks_max;
    return configuration::describe(defaults);
}

admin::current_keys
load_admin_keys(const tls::settings& files, bool is_reloaded, net::asio::io_context& loop) {
    const auto keys = std::make_shared<net::tls_keys>(loop, loop, files, files.listener);
    if (is_reloaded) {
        keys->follow_files();
    }
    return std::bind_front(&net::tls_keys::current, keys);
}

} // namespace

admin::endpoint_settings make_endpoint_settings(const configuration::loaded& read) {
    const configuration::settings& configured = read.values;
    const bool serves_only_etcd = configured.admin_access.serves_only_etcd;
    admin::endpoint_settings made;
    if (configured.admin_enabled) {
        made.door = admin::http_door{configured.admin_host, configured.admin_port};
        if (const std::optional<tls::settings> keys = endpoint_tls_settings(configured)) {
            made.door->security = {
                std::make_shared<const tls::context>(*keys), configured.admin_forces_https};
            made.door->security.follow_files = std::bind_front(
                load_admin_keys, *keys, configured.quorum_certificates_are_reloaded
            );
        }
    }
    if (configuration::has_metrics_port(configured)) {
        made.metrics_door = admin::http_door{configured.metrics_host, configured.metrics_port};
    }
    made.is_metrics_door_public = configured.metrics_port_is_public;
    made.limits = configured.admin_limits;
    made.limits.connection_count_max = plan_descriptors(configured).admin_count_max;
    made.command_url = configured.admin_command_url;
    made.access = make_protections(configured);
    if (made.door && !configured.admin_token_file.empty()) {
        operator_token chosen = read_operator_token(configured.admin_token_file);
        made.credentials.token = std::move(chosen.text);
        made.credentials.reread_token = [file = chosen.file] {
            return reread_operator_token(file);
        };
        made.credentials.token_file = std::move(chosen.file);
    }
    if (!configured.super_digest.empty()) {
        made.credentials.super_digest = configured.super_digest;
    }
    made.credentials.digest_algorithm = configured.core.authentication.digest_algorithm;
    made.health = {
        warnings_of(read),
        configured.network.connection_count_max,
        configured.network.connection_count_max_per_address,
        &net::renewal_warnings};
    made.snapshot_commands = configured.admin_snapshots;
    made.credentials.digest_enabled =
        configured.core.preparation.access.digest_enabled && !serves_only_etcd;
    made.credentials.skip_acl = configured.core.preparation.access.skip_acl;
    made.frame_size_max = configured.network.limits.frame_size_max;
    made.value_size_max = configured.core.keys.request_size_max;
    made.effective_configuration = configuration::describe(configured);
    made.default_configuration = default_configuration(configured);
    made.logging = {&current_log_level, &print_log_lines};
    return made;
}

} // namespace conclave
