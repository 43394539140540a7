#include "server/tools/commands/takeover/takeover_settings.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/daemon/storage_size.hpp"
#include "server/daemon/takeover_guard.hpp"
#include "server/daemon/tls_settings.hpp"
#include "server/system/sockets/sockets.hpp"
#include "server/system/tls/dialing_keys.hpp"
#include "server/tools/commands/data_arguments.hpp"
#include "server/tools/commands/takeover/quorum_login.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"
#include "server/tools/maintenance/founding.hpp"

#include <conclave/identity.hpp>
#include <conclave/jaas_file.hpp>

#include <filesystem>

namespace conclave {

namespace {

using takeover::refuse;

bool is_file(const std::string& path) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(path, ignored);
}

takeover::credentials credentials_of(const configuration::settings& configured) {
    constexpr std::uint64_t id_range = std::uint64_t{server_id::no_server} + 1;
    takeover::credentials made;
    made.observer_id =
        static_cast<std::int64_t>(id_range + maintenance::founding::draw_number() % id_range);
    if (configured.quorum_uses_tls && configured.takeover.uses_tls) {
        made.keys = std::make_shared<tls::dialing_keys>(
            *peer_tls_settings(configured), configured.quorum_certificates_are_reloaded
        );
        made.verifies_host_name = configured.quorum_tls.verifies_host_name;
    }
    if (!configured.takeover.jaas_file.empty()) {
        read_quorum_login(configured, made);
    }
    return made;
}

takeover::source_settings source_of(const configuration::settings& configured) {
    const configuration::takeover_options& options = configured.takeover;
    takeover::source_settings made;
    made.client_addresses = options.from;
    made.quorum_addresses = options.quorum;
    made.name = takeover_source_text(options);
    made.dead_servers = {options.dead_servers.begin(), options.dead_servers.end()};
    made.verifies_digests = options.verifies_digests;
    if (!options.files.empty()) {
        made.files = zookeeper_place(options.files);
    }
    if (is_file(options.files) && options.from.empty()) {
        const configuration::settings old = configuration::load(options.files).values;
        for (const endpoint& each : old.listeners.empty() ? old.secure_listeners : old.listeners) {
            const bool is_any = fence::is_wildcard(each.host);
            made.client_addresses.push_back({is_any ? "127.0.0.1" : each.host, each.port});
        }
    }
    return made;
}

/// `problems_in_files` reports a JAAS file that cannot be read.
std::vector<jaas::login_module> client_logins(const configuration::sasl_options& options) {
    const auto content =
        configuration::read_file(jaas::path_of(options.jaas_file), jaas::file_size_max + 1);
    auto modules = jaas::read_section(content ? *content : bytes{}, options.jaas_section);
    return modules ? std::move(*modules) : std::vector<jaas::login_module>{};
}

takeover::new_server server_of(const configuration::settings& configured) {
    if (configuration::is_ensemble(configured) &&
        !configured.members.servers.contains(configured.server)) { // declaredMembers allows that
        refuse(
            "there is no server.{} line; correct myid, or add the line", configured.server.value
        );
    }
    takeover::new_server made;
    made.id = configured.server;
    made.members = configuration::is_ensemble(configured) ? configured.members : server_list{};
    if (!configured.quorum_ports_are_unified) {
        made.has_peer_tls = configured.quorum_uses_tls;
    }
    made.listeners = configured.listeners;
    made.secure_listeners = configured.secure_listeners;
    made.acl_schemes = {"world", "ip"};
    if (configured.core.preparation.access.digest_enabled) {
        made.acl_schemes.insert("digest");
    }
    if (configuration::shows_certificates(configured)) {
        made.acl_schemes.insert("x509");
    }
    const std::vector<jaas::login_module> logins = client_logins(configured.sasl);
    if (!logins.empty()) {
        made.acl_schemes.insert("sasl");
    }
    if (!logins.empty() && logins.front().uses_kerberos()) {
        made.principals = {configured.sasl.removes_host, configured.sasl.removes_realm};
    }
    const bytes sample_id =
        digest_id("user:password", configured.core.authentication.digest_algorithm.c_str());
    made.digest_size = sample_id.size() - sample_id.find(':') - 1;
    made.skips_acls = configured.core.preparation.access.skip_acl;
    made.enforces_quotas = configured.core.preparation.enforce_quota;
    made.request_size_max = static_cast<std::int64_t>(configured.network.limits.frame_size_max);
    made.has_ttl_nodes = configured.core.preparation.extended_types;
    return made;
}

} // namespace

std::optional<configuration::loaded>
load_new_server(const std::string& given, configuration::load_options options) {
    configuration::loaded read;
    if (!is_file(given) && !given.ends_with(".cfg")) {
        read.values.data_directory = read.values.log_directory = given;
        return read;
    }
    return load_named_configuration(given, options);
}

maintenance::data_place zookeeper_place(const std::string& given) {
    if (!is_file(given) && !given.ends_with(".cfg")) {
        return {given, {}};
    }
    const configuration::settings values = configuration::load(given).values;
    if (values.configuration_file.empty() || values.data_directory.empty()) {
        refuse("{} is not a readable zoo.cfg with a dataDir", given);
    }
    return {values.data_directory, values.log_directory};
}

takeover::follower_settings make_follower_settings(const configuration::settings& configured) {
    takeover::follower_settings made;
    made.source = source_of(configured);
    made.source.own = credentials_of(configured);
    made.folder = {configured.data_directory};
    made.log_directory = configured.log_directory;
    made.log_size = static_cast<std::int64_t>(log_size_at_first_start(configured));
    if (!configured.configuration_file.empty()) {
        made.server = server_of(configured);
    }
    return made;
}

takeover::follower_settings make_review_settings(configuration::settings configured) {
    if (!is_file(configured.takeover.files) && configured.takeover.files.ends_with(".cfg")) {
        configured.takeover.files.clear(); // ZooKeeper has been removed since
    }
    takeover::follower_settings made;
    made.source = source_of(configured);
    made.folder = {configured.data_directory};
    made.server.emplace().members = configured.members;
    return made;
}

server_list zookeeper_members(const std::string& given) {
    return is_file(given) ? configuration::load(given).values.members : server_list{};
}

} // namespace conclave
