/// The leader's side of a write: validates a request against the applied state plus the changes
/// that are still in flight, and says what the transaction will do (zab 4.5, checks in the order of
/// zookeeper-protocol 5.2).
#pragma once

#include "server/core/access/grants.hpp"
#include "server/core/zookeeper/tree/access_control.hpp"
#include "server/core/zookeeper/tree/change.hpp"
#include "server/core/zookeeper/tree/pending_changes.hpp"
#include "server/core/zookeeper/tree/pending_usage.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

#include <conclave/protocol.hpp>
#include <conclave/result.hpp>

#include <functional>
#include <map>

namespace conclave::tree {

struct preparation_settings {
    access_settings access;
    bool extended_types = false; ///< key extendedTypesEnabled: TTL nodes
    bool enforce_quota = false;  ///< key enforceQuota: hard limits
    /// Returns the bytes that the tenant may still add, as `tree::stored_size` counts them. Null:
    /// there is no such limit.
    std::function<std::int64_t()> free_size{};
};

/// Who asks.
struct requester {
    session_id session;
    const identities& who;
};

/// Usage, for a single request or a multi alike: `begin`, any number of operations, then
/// `accept(zxid)` if all of them succeeded and were proposed, or `discard`. Later operations see
/// the effects of earlier ones and of everything that was accepted and is not applied yet.
///
/// Owner: the service; core thread only. Bounded by what is in flight.
class preparation {
public:
    /// `applied` must outlive it. `are_keys_closed`: see `access::policy`; null: they are open.
    preparation(
        const tree& applied,
        preparation_settings settings,
        std::function<bool()> are_keys_closed = {}
    );

    /// In a multi the flags of create, create2 and createContainer say whether it is a container;
    /// elsewhere only the opcode does (zookeeper-protocol 4.2; 3.8.0 was seen to do so for all
    /// three opcodes).
    void begin(bool is_multi = false);
    void accept(zxid at);
    void discard();

    /// `discard` in steps. @return false if it must be repeated before anything else is tried
    [[nodiscard]] bool discard(std::size_t& steps);

    [[nodiscard]] result<create_node>
    create(opcode type, const create_request& request, std::int64_t ttl_ms, const requester& by);
    [[nodiscard]] result<delete_node> remove(const delete_request& request, const requester& by);
    [[nodiscard]] result<set_data> set(const set_data_request& request, const requester& by);
    [[nodiscard]] result<set_acl> set_access(const set_acl_request& request, const requester& by);
    [[nodiscard]] result<checked> check(const check_request& request, const requester& by);
    [[nodiscard]] result<checked> check(const check_node_request& request, const requester& by);

    /// @return `checked` if the node has that state already
    [[nodiscard]] result<change> set(const set_metadata_request& request, const requester& by);

    /// Whether the requester may set the data of a node that is there.
    [[nodiscard]] bool may_write(bytes_view path, const requester& by) const;

    /// A removal that no client asked for, of a container or TTL node that `tree::reapable` has
    /// just named: nothing if changes in flight delete it, write it or give it a child.
    [[nodiscard]] std::optional<delete_node> reap(bytes_view path);

    /// Visits every ephemeral that the session will have when all in-flight changes are applied,
    /// ascending; they count as deleted from now on (call between begin and accept).
    /// @param after  the last path that was looked at; empty at first
    /// @return false if the steps did not suffice
    [[nodiscard]] bool close(
        session_id session, bytes& after, std::size_t& steps, function_ref<void(bytes_view)> visit
    );

    /// Everything up to `at` is part of the applied state now.
    /// @return false if the steps did not suffice to forget it
    [[nodiscard]] bool on_applied(zxid at, std::size_t& steps);

    /// Leadership is lost: what was in flight is somebody else's to decide.
    void clear();

    /// The steps that large nodes have cost since the last call.
    [[nodiscard]] std::size_t take_extra_steps() { return std::exchange(extra_steps_, 0); }

    [[nodiscard]] std::size_t tried_size() const { return pending_.tried_size(); }

    /// Nodes that are held for changes in flight.
    [[nodiscard]] std::size_t pending_count() const { return pending_.size(); }

private:
    [[nodiscard]] pending_node look(bytes_view path) const;
    [[nodiscard]] bool
    allows(const pending_node& node, std::int32_t needed, const requester& by) const;
    [[nodiscard]] static bytes grant_in(bytes_view path, std::optional<bytes_view> data);
    [[nodiscard]] bool reaches(bytes_view path, access::reach needed, const requester& by) const;
    [[nodiscard]] bool may_change(bytes_view path, const requester& by) const;
    [[nodiscard]] bool may_limit(bytes_view limited, const requester& by) const;
    [[nodiscard]] bool would_exceed_quota(bytes_view path, const quota_usage& growth) const;
    [[nodiscard]] bool try_reserve(std::int64_t size);
    void note_usage(bytes_view path, const quota_usage& growth);

    void put_created(const create_node& what, pending_node parent);
    void put_deleted(bytes_view path, const pending_node& node);

    const tree& applied_;
    preparation_settings settings_;
    std::function<bool()> are_keys_closed_;
    bool is_multi_ = false;
    mutable std::size_t extra_steps_ = 0;
    /// Versions of the large applied nodes that this multi has checked, so that it reads each once.
    std::map<bytes, std::int32_t, std::less<>> checked_versions_;
    pending_changes pending_;
    pending_usage usage_;
};

} // namespace conclave::tree
