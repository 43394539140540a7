/// Messages between the replicas of an ensemble, beside those of their replication cores (zab 4.5).
/// The services have messages of their own, in the same encoding.
#pragma once

#include "server/core/replica/containment.hpp"
#include "server/core/replica/digest_point.hpp"
#include "server/core/zab/message.hpp"

#include <conclave/identity.hpp>
#include <conclave/jute.hpp>
#include <conclave/tenant.hpp>

#include <optional>
#include <type_traits>
#include <variant>
#include <vector>

namespace conclave::replica {

/// A write as a client asked for it. The replica reads only `sequence`; the other fields belong to
/// the service that takes the `type`.
struct forwarded_request {
    std::uint64_t sequence{}; ///< of the origin; ascending
    session_id session;
    std::uint64_t connection{}; ///< of the origin
    std::int32_t type{};
    identities who;
    bytes body;
    tenant_id tenant{}; ///< only a `tenant_forward_message` carries it

    static void fields(auto& archive, auto& record) {
        archive(
            record.sequence, record.session, record.connection, record.type, record.who, record.body
        );
    }

    friend bool operator==(const forwarded_request&, const forwarded_request&) = default;
};

/// Bytes of schemes and ids.
[[nodiscard]] inline std::size_t size_of(const identities& all) {
    std::size_t size = 0;
    for (const identity& each : all) {
        size += each.scheme.size() + each.id.size();
    }
    return size;
}

/// To the leader of that epoch, and nobody else: once a later epoch has begun, the origin may ask
/// its leader anew.
struct forward_message {
    static constexpr std::uint8_t type_number = 64;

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

/// A `forward_message` with writes of tenants other than `default`.
struct tenant_forward_message {
    static constexpr std::uint8_t type_number = 84;

    forward_message writes;
    std::vector<tenant_id> tenants; ///< one for each request

    static void fields(auto& archive, auto& record) { archive(record.writes, record.tenants); }

    friend bool operator==(const tenant_forward_message&, const tenant_forward_message&) = default;
};

/// To the leader: what the sender's state was at these points, ascending.
struct digests_message {
    static constexpr std::uint8_t type_number = 68;

    epoch in;
    std::vector<digest_point> points;

    static void fields(auto& archive, auto& record) { archive(record.in, record.points); }

    friend bool operator==(const digests_message&, const digests_message&) = default;
};

/// From the leader: the state of a majority at a point, which is not that of the addressee; or, if
/// undecided, no majority agrees there.
struct divergence_message {
    static constexpr std::uint8_t type_number = 69;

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
    static constexpr std::uint8_t type_number = 70;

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
    static constexpr std::uint8_t type_number = 71;

    zab::membership listed;

    static void fields(auto& archive, auto& record) { archive(record.listed); }

    friend bool
    operator==(const configured_members_message&, const configured_members_message&) = default;
};

/// To every server with a link of version 3, twice a second: what the sender reports about itself,
/// so that operators see the whole ensemble at any server. The admin endpoint defines the content.
struct report_message {
    static constexpr std::uint8_t type_number = 74;

    bytes content;

    static void fields(auto& archive, auto& record) { archive(record.content); }

    friend bool operator==(const report_message&, const report_message&) = default;
};

/// To every server with a link of version 7: a write of that many bytes is in flight.
struct large_write_message {
    static constexpr std::uint8_t type_number = 76;

    std::uint64_t size{};

    static void fields(auto& archive, auto& record) { archive(record.size); }

    friend bool operator==(const large_write_message&, const large_write_message&) = default;
};

/// To measure the link from the receiver, which answers with two `padding_message`s: an empty one,
/// and one of that size.
struct probe_message {
    static constexpr std::uint8_t type_number = 77;

    std::uint32_t size{};
    bool begins_survey{}; ///< the receiver should measure its own links too

    static void fields(auto& archive, auto& record) { archive(record.size, record.begins_survey); }

    friend bool operator==(const probe_message&, const probe_message&) = default;
};

struct padding_message {
    static constexpr std::uint8_t type_number = 78;

    bytes padding;

    static void fields(auto& archive, auto& record) { archive(record.padding); }

    friend bool operator==(const padding_message&, const padding_message&) = default;
};

/// To the leader: the bytes per second that the link from that server to the sender can carry, and
/// those that it has carried lately.
struct link_rate_message {
    static constexpr std::uint8_t type_number = 79;

    server_id source;
    std::uint64_t capacity{};
    std::uint64_t load{};

    static void fields(auto& archive, auto& record) {
        archive(record.source, record.capacity, record.load);
    }

    friend bool operator==(const link_rate_message&, const link_rate_message&) = default;
};

/// To the leader, from the source of a link: the result that its `receiver` has measured.
struct relayed_rate_message {
    static constexpr std::uint8_t type_number = 81;

    server_id receiver;
    link_rate_message measured;

    static void fields(auto& archive, auto& record) { archive(record.receiver, record.measured); }

    friend bool operator==(const relayed_rate_message&, const relayed_rate_message&) = default;
};

/// To the leader, after forwarded writes. It sends the number back as soon as it reads it.
struct echo_message {
    static constexpr std::uint8_t type_number = 80;

    std::uint64_t number{};
    bool is_answer{};

    static void fields(auto& archive, auto& record) { archive(record.number, record.is_answer); }

    friend bool operator==(const echo_message&, const echo_message&) = default;
};

/// To every server with a link of version 10, when the link comes up and after each change: the
/// servers of the newest membership in the sender's log.
struct logged_members_message {
    static constexpr std::uint8_t type_number = 82;

    zab::membership logged;

    static void fields(auto& archive, auto& record) { archive(record.logged); }

    friend bool operator==(const logged_members_message&, const logged_members_message&) = default;
};

/// To every server with a link of version 10, when the link comes up and after each change: the
/// room that the sender has for further writes.
struct condition_message {
    static constexpr std::uint8_t type_number = 83;

    bool is_disk_full{};
    std::uint8_t backlog_percent{}; ///< of its limit for unsaved changes; 0 up to a half

    static void fields(auto& archive, auto& record) {
        archive(record.is_disk_full, record.backlog_percent);
    }

    friend bool operator==(const condition_message&, const condition_message&) = default;
};

/// To the leader of that epoch, on a link of version 11: an operator at the sender wants that voter
/// to lead.
struct hand_over_message {
    static constexpr std::uint8_t type_number = 87;

    epoch in;
    server_id to;

    static void fields(auto& archive, auto& record) { archive(record.in, record.to); }

    friend bool operator==(const hand_over_message&, const hand_over_message&) = default;
};

/// Of the protocol between servers, which a handshake agrees on for each link. Release 0.5.0 speaks
/// version 9. Version 10 has added the jump after a restore, the extensions of a multi, the
/// `logged_members_message` and the `condition_message`. Version 11 has added tenants, and the
/// requests of operators at a follower.
inline constexpr std::uint16_t peer_version_min = 9;
inline constexpr std::uint16_t peer_version_max = 11;
inline constexpr std::uint16_t peer_version_of_restores = 10;
inline constexpr std::uint16_t peer_version_of_logged_members = 10;
inline constexpr std::uint16_t peer_version_of_conditions = 10;
inline constexpr std::uint16_t peer_version_of_tenants = 11;
inline constexpr std::uint16_t peer_version_of_operators = 11;

using peer_message = std::variant<
    zab::message,
    forward_message,
    digests_message,
    divergence_message,
    disk_message,
    configured_members_message,
    report_message,
    large_write_message,
    probe_message,
    padding_message,
    link_rate_message,
    echo_message,
    relayed_rate_message,
    logged_members_message,
    condition_message,
    tenant_forward_message,
    hand_over_message>;

/// A frame begins with the type of its message. Those below this one belong to the replication
/// core.
inline constexpr std::uint8_t first_type_number = 64;

template <class Message>
[[nodiscard]] bytes encode_message(const Message& from) {
    bytes frame;
    if constexpr (std::is_same_v<Message, zab::message>) {
        zab::encode(from, frame);
    } else {
        jute::writer{frame}(Message::type_number, from);
    }
    return frame;
}

/// Sets `into` if `frame` is a whole `Message`.
template <class Message, class Variant>
void try_decode(bytes_view frame, std::optional<Variant>& into) {
    const std::uint8_t type = frame.empty() ? 0 : static_cast<std::uint8_t>(frame.front());
    if constexpr (std::is_same_v<Message, zab::message>) {
        if (auto read = type < first_type_number ? zab::decode_message(frame) : std::nullopt) {
            into.emplace(*std::move(read));
        }
    } else if (type == Message::type_number) {
        jute::reader in{frame.substr(1)};
        Message read;
        in(read);
        if (in.ok() && in.rest().empty()) {
            into.emplace(std::move(read));
        }
    }
}

/// @return nothing if `frame` is not a whole message of one of the types of `Variant`
template <class Variant>
[[nodiscard]] std::optional<Variant> decode_message(bytes_view frame) {
    std::optional<Variant> read;
    const auto try_each = [&]<class... Messages>(const std::variant<Messages...>* /*types*/) {
        (try_decode<Messages>(frame, read), ...);
    };
    // After an exception, `read` is still empty.
    static_cast<void>(contain("decoding a message of a server", [&] {
        try_each(static_cast<const Variant*>(nullptr));
    }));
    return read;
}

} // namespace conclave::replica
