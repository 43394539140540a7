/// The settings of the service for ZooKeeper clients.
#pragma once

#include "server/core/zookeeper/sessions/connection_throttle.hpp"
#include "server/core/zookeeper/tree/preparation.hpp"

#include <conclave/types.hpp>

#include <chrono>
#include <optional>
#include <vector>

namespace conclave::zookeeper {

struct reaper_settings {
    std::chrono::milliseconds check_interval{60'000};
    std::size_t per_minute_max = 10'000;
    std::chrono::milliseconds container_never_used{
        0}; ///< 0: containers that never had a child stay
};

struct authentication_settings {
    std::optional<bytes> super_digest; ///< the digest id that is a super user
    bytes digest_algorithm = "SHA1";
    bytes x509_super_user; ///< the holder of a certificate that is a super user; empty: none
    std::vector<bytes> enforced_schemes; ///< empty: nothing is enforced
    bool has_sasl = false;               ///< the owner checks `outputs::logins`
    bool allows_failed_logins = false;   ///< such a connection continues without the identity
    std::vector<bytes> sasl_super_users;
    bool has_ensemble_scheme = false;
    std::vector<bytes> ensemble_names; ///< by which clients may ask for this ensemble; empty: any
};

/// Bounds of everything that clients can make grow.
struct limit_settings {
    std::size_t outstanding_max =
        1000; ///< writes in flight before busy connections are no longer read
    std::size_t waiting_per_connection_max = 1000;
    /// Reads that wait behind a write of the same connection.
    std::size_t deferred_per_connection_max = 128;
    std::size_t waiting_content_max = std::size_t{4} << 20U; ///< bytes held for one connection
    std::chrono::milliseconds handshake_timeout{10'000};
    /// How long connections wait for the next leader when one is lost.
    std::chrono::milliseconds parking_time{3000};
    /// How often a follower tells its leader which sessions live.
    std::chrono::milliseconds touch_interval{500};
    std::size_t request_size_max = 0xfffff; ///< jute.maxbuffer, which the port enforces
    /// Octets of what one request may make of itself. Requests are smaller, but an ACL entry `auth`
    /// stands for all that its client has proved to be. A record must fit in a frame between
    /// servers, and in what the log keeps free for it.
    std::size_t transaction_size_max = (std::size_t{2} << 20U) - 4096;
    /// Octets of paths up to which the end of a session names its ephemerals.
    std::size_t named_ephemerals_size_max = std::size_t{1} << 20U;
    /// Of what one connection has proved to be.
    std::size_t identity_count_max = 100;
    std::size_t identity_size_max = std::size_t{64} << 10U; ///< octets, all of them together
    /// SASL tokens of one connection. A login needs three at most, but kazoo repeats its token
    /// without end if the server has no SASL.
    std::uint8_t token_count_max = 16;
    /// Bytes of one token. Tickets of Active Directory reach half of this.
    std::size_t token_size_max = std::size_t{128} << 10U;
    /// Bytes of a multiRead's reply from which on its connection is closed. Clients do the same
    /// when a reply exceeds their own limit, and then read in smaller batches.
    std::size_t multi_read_size_max = std::size_t{64} << 20U;

    /// Octets of replies for one connection from which on requests that waited wait longer, until
    /// these are on their way.
    std::size_t replies_at_once_max = std::size_t{1} << 20U;
    /// The same where nothing may wait, because a write of the connection is under way behind it:
    /// the connection is closed then.
    std::size_t replies_ahead_of_write_max = std::size_t{64} << 20U;
    std::size_t touch_count_max = 50'000; ///< sessions in one message to the leader
};

struct settings {
    session_id first_session{1}; ///< zookeeper-protocol 2.3
    /// The wall clock at this start; nothing: the times in nodes that expire are believed.
    std::optional<std::int64_t> started_wall_ms;
    std::chrono::milliseconds tick{3000};
    std::int32_t session_timeout_ms_min = 6000;
    std::int32_t session_timeout_ms_max = 60'000;
    bool leader_serves = true;      ///< false: clients connect to the others only
    bool read_only_enabled = false; ///< serve clients that ask for it also without a leader
    bool keeps_way_back = false;    ///< as the leader, it opens sessions with ZooKeeper's passwords
    tree::preparation_settings preparation;
    reaper_settings reaper;
    authentication_settings authentication;
    limit_settings limits;
    connection_throttle_settings connection_throttle;
    /// A request that takes so long is noted and logged.
    std::chrono::milliseconds slow_request_threshold{1000};
};

} // namespace conclave::zookeeper
