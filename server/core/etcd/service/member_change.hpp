/// Translates MemberAdd, MemberRemove, MemberUpdate and MemberPromote into a reconfiguration.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/zab/membership.hpp"

#include "conclave/result.hpp"

namespace conclave::etcd {

[[nodiscard]] constexpr bool is_member_change(kv::method what) {
    return what >= kv::method::member_add && what <= kv::method::member_promote;
}

/// The request that goes to the leader, in jute (docs/formats/peer-messages.md).
struct member_change {
    zxid based_on; ///< the version of the membership; the leader refuses if it has another one
    bytes lines;   ///< all members afterwards, as in /zookeeper/config
    server_id subject;
    /// A `kv::member` with the peer URLs as they were given, which a line without an identity
    /// cannot hold. The leader publishes it. Empty: none. Earlier releases neither send nor read
    /// it.
    bytes published{};

    static void fields(auto& archive, auto& record) {
        archive(record.based_on, record.lines, record.subject, record.published);
    }
};

/// The member that etcd clients know by that number; null if there is none.
[[nodiscard]] const zab::member*
find_by_number(const zab::membership& members, std::uint64_t cluster, std::uint64_t number);

/// The ids that a new member gets.
struct newcomer {
    server_id id;           ///< that no member has
    std::uint64_t number{}; ///< for its identity, if the members have one
};

/// A peer URL names the quorum port, and a learner is an observer.
[[nodiscard]] result<member_change, kv::error> plan_member_change(
    const kv::call& what, zab::membership members, std::uint64_t cluster, newcomer added
);

/// Takes the vote from the participants of `wanted` that have none in `current`, except from
/// `promoted`. The leader gives it to them when they have caught up.
void postpone_votes(zab::membership& wanted, const zab::membership& current, server_id promoted);

} // namespace conclave::etcd
