#include "server/system/tls/trial.hpp"

#include "server/system/tls/session.hpp"

#include <array>
#include <sys/socket.h>
#include <unistd.h>

namespace conclave::tls {

namespace {

void close_both(std::array<int, 2>* ends) {
    ::close((*ends)[0]);
    ::close((*ends)[1]);
}

} // namespace

std::string
try_handshake(const context& of_dialer, const context& of_acceptor, const std::string& host) {
    std::array<int, 2> ends{-1, -1};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) {
        return {};
    }
    const std::unique_ptr<std::array<int, 2>, freed_by<close_both>> closing{&ends};
    session dialer{of_dialer, ends[0], session::side::dialer};
    session acceptor{of_acceptor, ends[1], session::side::acceptor};
    constexpr int round_count = 4; // TLS 1.2 needs three
    for (int round = 0; round < round_count; ++round) {
        for (session* const each : {&dialer, &acceptor}) {
            if (each->shake_hands() == progress::failed) {
                return each->failure();
            }
        }
    }
    return host.empty() || dialer.is_peer_named(host) ? "" : "it does not name the host " + host;
}

} // namespace conclave::tls
