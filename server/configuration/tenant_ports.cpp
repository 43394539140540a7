#include "server/configuration/tenant_ports.hpp"

#include <conclave/tenant.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace conclave::configuration {

result<void, std::string>
add_tenant_port(settings& to, std::string_view key, std::string_view value) {
    const std::string_view rest = key.substr(key.find('.') + 1);
    const std::string_view name = rest.substr(0, rest.find('.'));
    const std::string_view setting = rest.substr(name.size());
    if (setting != ".clientPort" && setting != ".etcd.clientPort") {
        return unexpected{std::string{"a tenant has only the settings tenant.NAME.clientPort and "
                                      "tenant.NAME.etcd.clientPort; "
                                      "conclave tenant set changes its limits"}};
    }
    if (const std::optional<bytes> objection = objection_to_tenant_name(name)) {
        return unexpected{*objection};
    }
    const auto port = text::parse_integer(value, 1, UINT16_MAX);
    if (!port) {
        return unexpected{port.error()};
    }
    const tenant_port added{
        std::string{name}, setting != ".clientPort", {{}, static_cast<std::uint16_t>(*port)}};
    std::erase_if(to.tenant_ports, [&](const tenant_port& each) {
        return key_of(each) == key_of(added);
    });
    to.tenant_ports.push_back(added);
    return {};
}

std::string key_of(const tenant_port& which) {
    return fmt::format("tenant.{}.{}clientPort", which.tenant, which.is_for_etcd ? "etcd." : "");
}

void settle_tenant_ports(draft& from, report& out) {
    settings& values = from.values;
    std::map<std::uint16_t, std::string> taken;
    for (const auto& [listeners, key] :
         {std::pair{&values.listeners, "clientPort"},
          std::pair{&values.secure_listeners, "secureClientPort"},
          std::pair{&values.etcd.listeners, "etcd.clientPort"},
          std::pair{&values.etcd.secure_listeners, "etcd.secureClientPort"}}) {
        for (const endpoint& each : *listeners) {
            taken.emplace(each.port, key);
        }
    }
    const std::string& zookeeper_host =
        values.listeners.empty() ? from.client_port_address : values.listeners.front().host;
    for (tenant_port& each : values.tenant_ports) {
        const std::string& host = each.is_for_etcd ? from.etcd_client_port_address : zookeeper_host;
        each.at.host = host.empty() ? "127.0.0.1" : host;
        const std::string key = key_of(each);
        if (const auto [other, is_free] = taken.emplace(each.at.port, key); !is_free) {
            out.error(
                from.given.of(key),
                fmt::format(
                    "{} and {} are the same; each tenant needs a port of its own",
                    key,
                    other->second
                )
            );
        }
    }
}

} // namespace conclave::configuration
