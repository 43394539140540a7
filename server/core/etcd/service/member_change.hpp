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

    static void fields(auto& archive, auto& record) {
        archive(record.based_on, record.lines, record.subject);
    }
};

/// The member that etcd clients know by that number; null if there is none.
[[nodiscard]] const zab::member*
find_by_number(const zab::membership& members, std::uint64_t cluster, std::uint64_t number);

/// A peer URL names the quorum port, and a learner is an observer.
/// @param free_id  for a new member; higher than the ids of all present ones
[[nodiscard]] result<member_change, kv::error> plan_member_change(
    const kv::call& what, zab::membership members, std::uint64_t cluster, server_id free_id
);

} // namespace conclave::etcd
