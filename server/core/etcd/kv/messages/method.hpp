/// The calls of etcd's API that reach the service.
#pragma once

#include <conclave/types.hpp>

#include <cstdint>
#include <span>

namespace conclave::kv {

enum class method : std::uint8_t {
    // Writes. Their numbers are in the log (docs/formats/history.md).
    begin = 0, ///< makes the tables; proposed by the leader before the first write
    put = 1,
    delete_range = 2,
    txn = 3,
    compact = 4,
    lease_grant = 5,
    lease_revoke = 6,
    publish = 7, ///< the client URLs of a member; proposed by the member itself
    auth_enable = 8,
    auth_disable = 9,
    user_add = 10,
    user_delete = 11,
    user_change_password = 12,
    user_grant = 13,
    user_revoke = 14,
    role_add = 15,
    role_delete = 16,
    role_grant = 17,
    role_revoke = 18,
    set_alarm = 32,
    lease_checkpoint = 33, ///< proposed by the leader; it changes no replicated row

    // Calls that the log never holds. A Txn that only reads does not get there either.
    range = 64,
    watch,
    lease_keep_alive,
    lease_time_to_live,
    lease_leases,
    status,
    member_list,
    alarm,
    hash_kv,
    hash,
    snapshot,
    move_leader,
    defragment,
    downgrade,
    member_add,
    member_remove,
    member_update,
    member_promote,
    range_stream,
    authenticate,
    auth_status,
    user_get,
    user_list,
    role_get,
    role_list,
    lock,
    unlock,
    campaign,
    proclaim,
    resign,
    leader,
    observe,
};

/// All numbers are below.
inline constexpr std::size_t method_numbers = static_cast<std::size_t>(method::observe) + 1;

/// True for calls that the log may hold.
[[nodiscard]] constexpr bool is_write(method which) {
    return which < method::range;
}

/// True for calls whose client sends any number of messages.
[[nodiscard]] constexpr bool is_stream(method which) {
    return which == method::watch || which == method::lease_keep_alive;
}

/// True for calls with one request and any number of answers.
[[nodiscard]] constexpr bool is_answer_stream(method which) {
    return which == method::snapshot || which == method::range_stream || which == method::observe;
}

/// True if the service limits the unsent answers of such a call. The network reports what it sends.
[[nodiscard]] constexpr bool is_paced(method which) {
    return which == method::watch || is_answer_stream(which);
}

/// True for calls that may last for any time. A server that stops does not wait for them.
[[nodiscard]] constexpr bool is_open_ended(method which) {
    return is_stream(which) || is_answer_stream(which) || which == method::lock ||
           which == method::campaign;
}

[[nodiscard]] constexpr bool changes_access(method which) {
    return which >= method::auth_enable && which <= method::role_revoke;
}

[[nodiscard]] constexpr bool reads_access(method which) {
    return which >= method::authenticate && which <= method::role_list;
}

/// True for calls with one request that never cause a write. They do not wait while writes do.
[[nodiscard]] constexpr bool only_reads(method which) {
    return which == method::range || which == method::range_stream || which == method::status ||
           which == method::member_list || which == method::lease_time_to_live ||
           which == method::lease_leases || reads_access(which);
}

/// True for the calls of the services Lock and Election.
[[nodiscard]] constexpr bool is_lock_call(method which) {
    return which >= method::lock && which <= method::observe;
}

/// A method that clients can call.
struct method_description {
    method what{};
    bytes_view path; ///< in gRPC: "/etcdserverpb.KV/Put"

    /// "etcdserverpb.KV"
    [[nodiscard]] bytes_view service() const { return path.substr(1, path.rfind('/') - 1); }

    /// "Put"
    [[nodiscard]] bytes_view name() const { return path.substr(path.rfind('/') + 1); }
};

/// Lists all of them, the most frequent ones first.
[[nodiscard]] std::span<const method_description> public_methods();

/// Orders that only servers give have the name "Internal".
[[nodiscard]] method_description describe(method which);

/// The rules that have added users, roles and stored alarms.
inline constexpr std::uint8_t rules_of_access = 2;

/// The lowest rules that have this write. Earlier releases skip a lease checkpoint only under the
/// first rules, so those keep a downgrade possible.
[[nodiscard]] constexpr std::uint8_t rules_of(method which) {
    return which <= method::publish || which == method::lease_checkpoint ? 1 : rules_of_access;
}

/// A write as the log holds it: as its client asked for it. Each server carries it out when it
/// applies it, so how an order is understood must never change for those that exist. A changed rule
/// gets a new number. Views of the entry that holds it.
struct order {
    std::uint8_t rules = 1;
    method what{};
    bytes_view user;    ///< an encoded `caller`, whose rights count
    bytes_view request; ///< in protobuf

    friend bool operator==(const order&, const order&) = default;
};

} // namespace conclave::kv
