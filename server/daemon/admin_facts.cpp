#include "server/daemon/admin_facts.hpp"

#include <conclave/server_list.hpp>

#include <fmt/format.h>

#include <chrono>

namespace conclave {

admin::configuration_facts make_configuration_facts(const configuration::settings& configured) {
    admin::configuration_facts facts;
    if (!configured.listeners.empty()) {
        facts.client_port = configured.listeners.front().port;
    }
    if (!configured.secure_listeners.empty()) {
        facts.secure_client_port = configured.secure_listeners.front().port;
    }
    facts.data_directory = configured.data_directory + "/conclave";
    facts.log_directory = configured.log_directory + "/conclave/log";
    facts.tick_time_ms = configured.core.tick.count();
    facts.client_connection_count_max = configured.network.connection_count_max_per_address;
    facts.session_timeout_ms_min = configured.core.session_timeout_ms_min;
    facts.session_timeout_ms_max = configured.core.session_timeout_ms_max;
    facts.listen_backlog = configured.network.listen_backlog;
    facts.server_id = configured.members.servers.empty() ? 0 : configured.server.value;
    if (configuration::is_ensemble(configured)) {
        admin::membership_facts& member = facts.membership.emplace();
        member.init_limit_ticks = configured.init_limit_ticks;
        member.sync_limit_ticks = configured.sync_limit_ticks;
        if (!configured.members.servers.contains(configured.server)) {
            return facts; // it leaves the declared members
        }
        const ensemble_server& own = configured.members.servers.at(configured.server);
        member.election_port = own.addresses.front().election_port;
        member.quorum_port = own.addresses.front().quorum_port;
        member.is_observer = own.role == server_role::observer;
    }
    return facts;
}

std::string admin_address_text(const configuration::settings& configured, std::uint16_t port) {
    const std::string address = to_string(endpoint{configured.admin_host, port});
    return configured.admin_forces_https ? "https://" + address : address;
}

std::string etcd_addresses_of_tenant(const configuration::settings& configured, bytes_view tenant) {
    configuration::etcd_options own;
    for (const configuration::tenant_port& each : configured.tenant_ports) {
        if (each.is_for_etcd && each.tenant == tenant) {
            own.listeners.push_back(each.at);
        }
    }
    own.secure_listeners = configured.etcd.secure_listeners;
    if (configured.etcd.ports_are_unified) {
        own.secure_listeners.append_range(configured.etcd.listeners);
    }
    return etcd_addresses_text(own);
}

std::string etcd_addresses_text(const configuration::etcd_options& configured) {
    std::string text;
    const auto add = [&text](const char* scheme, const std::vector<endpoint>& listeners) {
        for (const endpoint& each : listeners) {
            text.append(text.empty() ? "" : ",").append(scheme).append(to_string(each));
        }
    };
    add("http://", configured.listeners);
    add("https://", configured.secure_listeners);
    if (configured.ports_are_unified) {
        add("https://", configured.listeners);
    }
    return text;
}

std::vector<admin::link_facts> make_link_facts(const std::vector<net::peer_status>& peers) {
    std::vector<admin::link_facts> facts;
    for (const net::peer_status& each : peers) {
        admin::link_facts& made = facts.emplace_back();
        made.id = each.id;
        made.last_error = each.last_error;
        made.sent_size = each.totals.sent_size;
        made.received_size = each.totals.received_size;
        made.failure_count = each.totals.failure_count;
        if (each.link) {
            made.is_up = true;
            made.address = each.link->address;
            made.queued_size = each.link->queued_size;
        } else if (!each.endpoints.empty()) {
            made.address =
                fmt::format("{}:{}", each.endpoints.front().host, each.endpoints.front().port);
        }
    }
    return facts;
}

admin::summary make_summary(const char* name, const disk_statistics& measured) {
    const auto ms = [](std::chrono::nanoseconds time) {
        return time / std::chrono::milliseconds{1};
    };
    return {
        name,
        measured.count,
        ms(measured.sum),
        ms(measured.least),
        ms(measured.most),
        measured.times};
}

} // namespace conclave
