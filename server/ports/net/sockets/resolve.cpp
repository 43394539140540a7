#include "server/ports/net/sockets/resolve.hpp"

#include "server/system/addresses/local_address.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

namespace conclave::net {

namespace {

/// Port 0 asks for any free port, which is a new one each time.
void add_once(std::vector<tcp::endpoint>& to, const tcp::endpoint& found) {
    if (found.port() == 0 || std::find(to.begin(), to.end(), found) == to.end()) {
        to.push_back(found);
    }
}

std::vector<tcp::endpoint> resolve_one(tcp::resolver& resolver, const listen_address& address) {
    if (const auto literal = literal_endpoint(address)) {
        return {*literal};
    }
    error_code failed;
    const auto found = resolver.resolve(
        address.host, std::to_string(address.port), tcp::resolver::passive, failed
    );
    if (failed || found.empty()) {
        throw std::runtime_error{unknown_name_text(address, failed)};
    }
    return endpoints_of(found);
}

} // namespace

std::vector<tcp::endpoint>
resolve(asio::io_context& context, const std::vector<listen_address>& addresses) {
    tcp::resolver resolver{context};
    std::vector<tcp::endpoint> all;
    for (const listen_address& address : addresses) {
        for (const tcp::endpoint& found : resolve_one(resolver, address)) {
            add_once(all, with_supported_wildcard(found));
        }
    }
    return all;
}

std::optional<tcp::endpoint> literal_endpoint(const listen_address& address) {
    error_code is_name;
    const asio::ip::address literal = asio::ip::make_address(address.host, is_name);
    return is_name ? std::nullopt : std::optional{tcp::endpoint{literal, address.port}};
}

std::vector<tcp::endpoint> endpoints_of(const tcp::resolver::results_type& found) {
    std::vector<tcp::endpoint> all;
    for (const auto& entry : found) {
        add_once(all, entry.endpoint());
    }
    keep_local_addresses(all);
    return all;
}

std::string unknown_name_text(const listen_address& address, const error_code& failed) {
    return fmt::format(
        "cannot listen on {}:{}: the name is not known ({})",
        address.host,
        address.port,
        failed.message()
    );
}

bool has_v4_at(const std::vector<tcp::endpoint>& all, std::uint16_t port) {
    return std::any_of(all.begin(), all.end(), [port](const tcp::endpoint& each) {
        return each.address().is_v4() && each.port() == port;
    });
}

tcp::endpoint unwrapped(const tcp::endpoint& peer) {
    const asio::ip::address address = peer.address();
    if (!address.is_v6() || !address.to_v6().is_v4_mapped()) {
        return peer;
    }
    return {asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()), peer.port()};
}

std::string endpoint_text(const tcp::endpoint& endpoint) {
    const bool is_v6 = endpoint.address().is_v6();
    return fmt::format(
        "{}{}{}:{}",
        is_v6 ? "[" : "",
        endpoint.address().to_string(),
        is_v6 ? "]" : "",
        endpoint.port()
    );
}

} // namespace conclave::net
