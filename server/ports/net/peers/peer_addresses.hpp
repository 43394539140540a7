/// Which addresses this server listens on for the others, and at which it dials them.
#pragma once

#include "server/core/replica/membership_text.hpp"
#include "server/ports/net/peers/peer_settings.hpp"

#include <conclave/server_list.hpp>

#include <map>
#include <set>
#include <string>
#include <vector>

namespace conclave::net {

/// Returns where the server of that line is dialed: at its peer URLs, if it has some.
[[nodiscard]] std::vector<peer_endpoint> endpoints_of(server_id id, const ensemble_server& line);

/// Two sources name the addresses of a server: the configuration file of each machine, and the
/// membership that all servers share, which began as the file of one of them. Both count, because
/// each may know an address that the other does not: the founder may stand in the membership as
/// 0.0.0.0, and the file may have been changed since. A reconfiguration that changes the line of a
/// server while this process runs is newer than the file, which then no longer counts for that
/// server.
///
/// Plain values; resolves no names.
class peer_addresses {
public:
    /// `configured` are the endpoints of all server lines of the file. With
    /// `listens_on_all_addresses`, or if the own line has 0.0.0.0 or ::, only ports count where
    /// this server listens.
    peer_addresses(
        server_id own, std::vector<peer_endpoint> configured, bool listens_on_all_addresses
    );

    /// The server listens there instead of on the addresses of its own line.
    void listen_on(std::vector<listen_address> given) { given_ = std::move(given); }

    /// Replaces the endpoints of the file. All of them are dialed from now on, so the certificate
    /// of a new server is checked against its declared name.
    void declare(const std::vector<peer_endpoint>& declared);

    /// To be called with each new membership.
    void follow(const zab::membership_state& members);

    [[nodiscard]] std::vector<listen_address> listened() const;

    /// Those of the other members; while this server is no member, also those that only the file
    /// names, to find the ensemble.
    [[nodiscard]] std::vector<peer_endpoint> dialed() const;

private:
    using endpoints = std::vector<peer_endpoint>;

    [[nodiscard]] endpoints known_of(server_id which) const;
    [[nodiscard]] bool is_own_port(const peer_endpoint& at) const;

    server_id own_;
    bool is_declared_ = false;
    std::vector<listen_address> given_;
    std::string any_host_; ///< of the sockets for all addresses; empty: one socket for each address
    std::map<server_id, endpoints> configured_;
    std::map<server_id, endpoints> members_; ///< as last followed
    std::map<server_id, endpoints> first_;   ///< as first seen by this process
    std::set<server_id> moved_;              ///< those whose line was changed since
};

} // namespace conclave::net
