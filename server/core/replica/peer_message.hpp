/// Messages between the replicas of an ensemble, beside those of their replication cores (zab 4.4,
/// 4.5): requests on their way to the leader, and which sessions are alive where.
#pragma once

#include "server/core/replica/digest_point.hpp"
#include "server/core/zab/message.hpp"

#include <optional>
#include <variant>
#include <vector>

#include "conclave/identity.hpp"
#include "conclave/protocol.hpp"

namespace conclave::replica {

/// A write as a client asked for it, with everything that the leader needs to judge it.
struct forwarded_request {
    std::uint64_t sequence{}; ///< of the origin; ascending
    session_id session;
    std::uint64_t connection{}; ///< of the origin
    opcode type{};
    identities who;
    bytes body; ///< as the client sent it; for createSession the timeout

    static void fields(auto& archive, auto& record) {
        auto type = static_cast<std::int32_t>(record.type);
        archive(record.sequence, record.session, record.connection, type, record.who, record.body);
        if constexpr (!std::is_const_v<std::remove_reference_t<decltype(record)>>) {
            record.type = static_cast<opcode>(type);
        }
    }

    friend bool operator==(const forwarded_request&, const forwarded_request&) = default;
};

/// To the leader of that epoch, and nobody else: once a later epoch has begun, the origin may ask
/// its leader anew.
struct forward_message {
    epoch in;
    std::uint64_t boot{};
    /// Of the request before them that is not answered yet, 0: none. A leader that does not know it
    /// has missed a message when the link broke, and waits for all of them to be sent again.
    std::uint64_t behind{};
    std::vector<forwarded_request> requests;

    static void fields(auto& archive, auto& record) {
        archive(record.in, record.boot, record.behind, record.requests);
    }

    friend bool operator==(const forward_message&, const forward_message&) = default;
};

struct touched_session {
    session_id id;
    std::int32_t timeout_ms{}; ///< as its client has negotiated it last

    static void fields(auto& archive, auto& record) { archive(record.id, record.timeout_ms); }

    friend bool operator==(const touched_session&, const touched_session&) = default;
};

/// Sessions that have shown life at the sender since its last message of this kind. A new leader
/// hears by it which timeouts were negotiated while another one led (zab 4.4.3).
struct touch_message {
    std::vector<touched_session> sessions;

    static void fields(auto& archive, auto& record) { archive(record.sessions); }

    friend bool operator==(const touch_message&, const touch_message&) = default;
};

/// A client has come to the sender with this session: does it live?
struct revalidate_message {
    epoch in;
    session_id session;
    std::uint64_t connection{}; ///< of the sender
    std::int32_t timeout_ms{};

    static void fields(auto& archive, auto& record) {
        archive(record.in, record.session, record.connection, record.timeout_ms);
    }

    friend bool operator==(const revalidate_message&, const revalidate_message&) = default;
};

/// If valid, the session belongs to that connection from now on. To the leader, not valid: the
/// sender has no such connection any more, so the session belongs to where it was before.
struct revalidate_answer {
    epoch in; ///< a later leader does not know what an earlier one has answered
    session_id session;
    std::uint64_t connection{};
    bool is_valid{};
    zxid newest; ///< of the leader's history: what other servers did for the session is not behind
                 ///< it

    static void fields(auto& archive, auto& record) {
        archive(record.in, record.session, record.connection, record.is_valid, record.newest);
    }

    friend bool operator==(const revalidate_answer&, const revalidate_answer&) = default;
};

/// To the leader: what the sender's state was at these points, ascending.
struct digests_message {
    epoch in;
    std::vector<digest_point> points;

    static void fields(auto& archive, auto& record) { archive(record.in, record.points); }

    friend bool operator==(const digests_message&, const digests_message&) = default;
};

/// From the leader: the state of a majority at a point, which is not that of the addressee; or, if
/// undecided, no majority agrees there.
struct divergence_message {
    epoch in;
    digest_point right;
    bool is_undecided{};

    static void fields(auto& archive, auto& record) {
        archive(record.in, record.right, record.is_undecided);
    }

    friend bool operator==(const divergence_message&, const divergence_message&) = default;
};

/// To all members, every few seconds: how long the sender's log took to be durable, over all syncs
/// since its start and over those since its last message. Microseconds.
struct disk_message {
    std::uint64_t count{};
    std::uint64_t p50{};
    std::uint64_t p99{};
    std::uint64_t most{};
    std::uint64_t recent_count{};
    std::uint64_t recent_mean{};

    static void fields(auto& archive, auto& record) {
        archive(
            record.count,
            record.p50,
            record.p99,
            record.most,
            record.recent_count,
            record.recent_mean
        );
    }

    friend bool operator==(const disk_message&, const disk_message&) = default;
};

/// To every server with which a link of version 2 comes up: the members that the configuration file
/// of the sender lists.
struct configured_members_message {
    zab::membership listed;

    static void fields(auto& archive, auto& record) { archive(record.listed); }

    friend bool
    operator==(const configured_members_message&, const configured_members_message&) = default;
};

/// A client of the sender asks about a lease: to renew it, or how long it lives.
struct lease_question {
    std::uint64_t number{}; ///< of the sender
    std::int64_t lease{};
    bool renews{};

    static void fields(auto& archive, auto& record) {
        archive(record.number, record.lease, record.renews);
    }

    friend bool operator==(const lease_question&, const lease_question&) = default;
};

/// To the leader of that epoch, which alone knows when leases expire.
struct lease_questions_message {
    epoch in;
    std::vector<lease_question> questions;

    static void fields(auto& archive, auto& record) { archive(record.in, record.questions); }

    friend bool
    operator==(const lease_questions_message&, const lease_questions_message&) = default;
};

struct lease_answer {
    std::uint64_t number{};
    std::int64_t ttl{};       ///< as granted, in seconds; 0: there is no such lease
    std::int64_t remaining{}; ///< seconds

    static void fields(auto& archive, auto& record) {
        archive(record.number, record.ttl, record.remaining);
    }

    friend bool operator==(const lease_answer&, const lease_answer&) = default;
};

struct lease_answers_message {
    epoch in;
    zxid at; ///< the leader had applied the history up to here
    std::vector<lease_answer> answers;

    static void fields(auto& archive, auto& record) {
        archive(record.in, record.at, record.answers);
    }

    friend bool operator==(const lease_answers_message&, const lease_answers_message&) = default;
};

/// To every server with a link of version 3, twice a second: what the sender reports about itself,
/// so that operators see the whole ensemble at any server. The admin endpoint defines the content.
struct report_message {
    bytes content;

    static void fields(auto& archive, auto& record) { archive(record.content); }

    friend bool operator==(const report_message&, const report_message&) = default;
};

/// Of the protocol between servers, which a handshake agrees on for each link. Version 2 has added
/// `configured_members_message`; version 3 the writes of etcd clients, the messages about leases
/// and `report_message`; version 4 the orders of `kv::rules_of_access`, and the caller of an order.
inline constexpr std::uint16_t peer_version_min = 1;
inline constexpr std::uint16_t peer_version_max = 4;

/// The first version with the keys of etcd clients.
inline constexpr std::uint16_t peer_version_of_keys = 3;

/// The first version with their users and roles.
inline constexpr std::uint16_t peer_version_of_access = 4;

/// The first version whose releases read the record of a session with ZooKeeper's password.
inline constexpr std::uint16_t peer_version_of_way_back = 4;

/// The order is part of the type's number on the wire: new ones go to the end.
using peer_message = std::variant<
    zab::message,
    forward_message,
    touch_message,
    revalidate_message,
    revalidate_answer,
    digests_message,
    divergence_message,
    disk_message,
    configured_members_message,
    lease_questions_message,
    lease_answers_message,
    report_message>;

[[nodiscard]] bytes encode(const peer_message& from);

/// @return nothing if `frame` is not a whole message of a known type.
[[nodiscard]] std::optional<peer_message> decode_peer_message(bytes_view frame);

} // namespace conclave::replica
