#include "server/daemon/peer_inquiries.hpp"

#include "server/daemon/tls_settings.hpp"
#include "server/ports/net/sockets/resolve.hpp"

#include <algorithm>
#include <stdexcept>

namespace conclave {

std::vector<net::inquiry_result> inquire_of_peers(
    const configuration::settings& configured,
    const std::vector<net::peer_endpoint>& addresses,
    std::chrono::milliseconds limit
) {
    net::asio::io_context context;
    return net::ask_for_members(
        context, addresses, make_peer_streams(configured, {}, context), limit
    );
}

bool resolve_to_same(const endpoint& one, const endpoint& other) {
    try {
        net::asio::io_context context;
        const auto first = net::resolve(context, {{one.host, one.port}});
        const auto second = net::resolve(context, {{other.host, other.port}});
        return std::ranges::find_first_of(first, second) != first.end();
    } catch (const std::runtime_error&) {
        return false; // an unknown name has no address
    }
}

} // namespace conclave
