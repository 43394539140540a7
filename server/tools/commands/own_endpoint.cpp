#include "server/tools/commands/own_endpoint.hpp"

namespace conclave {

std::vector<std::string> own_admin_urls(const configuration::settings& of) {
    const auto url_of = [&of](const std::string& host) {
        return (of.admin_forces_https ? "https://" : "http://") +
               to_string(endpoint{host, of.admin_port});
    };
    if (of.admin_host != "0.0.0.0" && of.admin_host != "::") {
        return {url_of(of.admin_host)};
    }
    std::vector<std::string> urls{url_of("localhost")};
    // A certificate from another CA may name only the host.
    const auto own = of.members.servers.find(of.server);
    if (of.admin_forces_https && own != of.members.servers.end()) {
        urls.push_back(url_of(own->second.addresses.front().host));
    }
    return urls;
}

} // namespace conclave
