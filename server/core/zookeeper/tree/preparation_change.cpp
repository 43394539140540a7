/// Preparing delete, setData, setACL, setMetadata and the checks.
#include "server/core/zookeeper/tree/preparation.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <conclave/path.hpp>

namespace conclave::tree {

namespace {

constexpr std::int32_t any_version = -1;

bool is_version(std::int32_t expected, std::int32_t actual) {
    return expected == any_version || expected == actual;
}

/// Versions wrap like Java's.
std::int32_t next_version(std::int32_t version) {
    return static_cast<std::int32_t>(static_cast<std::uint32_t>(version) + 1);
}

/// A small operation that rewrites the data of a node, and that a multi may repeat.
std::size_t steps_of_rewriting(const pending_node& node) {
    return static_cast<std::size_t>(node.data_size) / rows::bytes_per_step;
}

result<std::int64_t> owner_for(const lifetime& life, bool extended_types) {
    if (life == lifetime{}) {
        return std::int64_t{0};
    }
    if (life == lifetime{create_mode::container, 0}) {
        return container_owner;
    }
    if (life.mode != create_mode::persistent_ttl || life.ttl_ms <= 0 || life.ttl_ms > ttl_max_ms) {
        return unexpected{errc::bad_arguments};
    }
    if (!extended_types) {
        return unexpected{errc::unimplemented};
    }
    return ttl_owner(life.ttl_ms);
}

} // namespace

result<delete_node> preparation::remove(const delete_request& request, const requester& by) {
    if (request.path.find('/') == bytes_view::npos || request.path.find('\0') != bytes_view::npos ||
        is_reserved(request.path)) {
        return unexpected{errc::bad_arguments};
    }
    if (!may_change(request.path, by)) {
        return unexpected{errc::no_auth};
    }
    const pending_node parent = look(path::parent_of(request.path));
    if (!parent.exists) {
        return unexpected{errc::no_node};
    }
    if (!allows(parent, permission::remove, by)) {
        return unexpected{errc::no_auth};
    }
    const pending_node node = look(request.path);
    if (!node.exists) {
        return unexpected{errc::no_node};
    }
    if (!is_version(request.version, node.head.version)) {
        return unexpected{errc::bad_version};
    }
    if (node.head.num_children > 0) {
        return unexpected{errc::not_empty};
    }
    put_deleted(request.path, node);
    return delete_node{bytes{request.path}};
}

result<set_data> preparation::set(const set_data_request& request, const requester& by) {
    if (!path::is_valid(request.path) || is_long_quota_record(request.path, request.data)) {
        return unexpected{errc::bad_arguments};
    }
    if (!may_change(request.path, by)) {
        return unexpected{errc::no_auth};
    }
    pending_node node = look(request.path);
    if (!node.exists) {
        return unexpected{errc::no_node};
    }
    if (!allows(node, permission::write, by)) {
        return unexpected{errc::no_auth};
    }
    const std::int64_t size = request.data ? static_cast<std::int64_t>(request.data->size()) : 0;
    const quota_usage growth{0, size - node.data_size};
    if (would_exceed_quota(request.path, growth)) {
        return unexpected{errc::quota_exceeded};
    }
    if (!is_version(request.version, node.head.version)) {
        return unexpected{errc::bad_version};
    }
    if (!try_reserve(growth.bytes)) {
        return unexpected{errc::quota_exceeded};
    }
    set_data what;
    what.path = request.path;
    what.data = request.data;
    what.version = next_version(node.head.version);
    note_usage(request.path, growth);
    node.is_young = true;
    node.head.version = what.version;
    node.data_size = size;
    node.granted = grant_in(request.path, request.data);
    pending_.put(request.path, std::move(node));
    return what;
}

bool preparation::may_write(bytes_view path, const requester& by) const {
    const pending_node node = look(path);
    return node.exists && may_change(path, by) && allows(node, permission::write, by);
}

result<set_acl> preparation::set_access(const set_acl_request& request, const requester& by) {
    if (!path::is_valid(request.path)) {
        return unexpected{errc::bad_arguments};
    }
    result<bytes> acl = make_acl(request.acl, by.who, settings_.access);
    if (!acl) {
        return unexpected{acl.error()};
    }
    if (!may_change(request.path, by)) {
        return unexpected{errc::no_auth};
    }
    pending_node node = look(request.path);
    if (!node.exists) {
        return unexpected{errc::no_node};
    }
    if (!allows(node, permission::admin, by)) {
        return unexpected{errc::no_auth};
    }
    if (!is_version(request.version, node.head.aversion)) {
        return unexpected{errc::bad_version};
    }
    if (!try_reserve(std::ssize(*acl) - std::ssize(node.acl))) {
        return unexpected{errc::quota_exceeded};
    }
    extra_steps_ += steps_of_rewriting(node);
    set_acl what;
    what.path = request.path;
    what.acl = *std::move(acl);
    what.aversion = next_version(node.head.aversion);
    node.acl = what.acl;
    node.has_applied_acl = false;
    node.head.aversion = what.aversion;
    pending_.put(request.path, std::move(node));
    return what;
}

result<checked> preparation::check(const check_request& request, const requester& by) {
    if (!path::is_valid(request.path)) {
        return unexpected{errc::bad_arguments};
    }
    if (!reaches(request.path, access::reach::existence, by)) {
        return unexpected{errc::no_auth};
    }
    // No transaction in flight changes a node that is not pending.
    const bool is_applied = pending_.find(request.path) == nullptr;
    if (const auto known = checked_versions_.find(request.path);
        is_applied && known != checked_versions_.end() &&
        is_version(request.version, known->second)) {
        return checked{};
    }
    const pending_node node = look(request.path);
    if (!node.exists) {
        return unexpected{errc::no_node};
    }
    if (!allows(node, permission::read, by)) {
        return unexpected{errc::no_auth};
    }
    if (!is_version(request.version, node.head.version)) {
        return unexpected{errc::bad_version};
    }
    if (is_applied && static_cast<std::size_t>(node.data_size) >= rows::bytes_per_step) {
        checked_versions_.emplace(request.path, node.head.version);
    }
    return checked{};
}

result<checked> preparation::check(const check_node_request& request, const requester& by) {
    if (!path::is_valid(request.path)) {
        return unexpected{errc::bad_arguments};
    }
    if (!reaches(request.path, access::reach::existence, by)) {
        return unexpected{errc::no_auth};
    }
    const pending_node node = look(request.path);
    if (!node.exists) {
        return unexpected{errc::no_node};
    }
    if (!allows(node, permission::read, by)) {
        return unexpected{errc::no_auth};
    }
    const node_head& head = node.head;
    const bool is_same =
        head.czxid == request.czxid && is_version(request.version, head.version) &&
        is_version(request.aversion, head.aversion) &&
        (request.next_sequence == any_version || request.next_sequence == head.next_sequence());
    return is_same ? result<checked>{checked{}} : unexpected{errc::bad_version};
}

result<change> preparation::set(const set_metadata_request& request, const requester& by) {
    using parts = set_metadata_request;
    if (!path::is_valid(request.path) ||
        (request.parts & ~(parts::has_sequence | parts::has_lifetime)) != 0) {
        return unexpected{errc::bad_arguments};
    }
    if (!may_change(request.path, by)) {
        return unexpected{errc::no_auth};
    }
    pending_node node = look(request.path);
    if (!node.exists) {
        return unexpected{errc::no_node};
    }
    // The creator of a node chooses its first state, whatever ACL it gives the node.
    if (node.head.czxid != undecided_czxid && !allows(node, permission::admin, by)) {
        return unexpected{errc::no_auth};
    }
    const result<std::int64_t> owner = (request.parts & parts::has_lifetime) != 0
                                           ? owner_for(request.life, settings_.extended_types)
                                           : node.head.owner;
    if (!owner) {
        return unexpected{owner.error()};
    }
    const bool changes_mode = *owner != node.head.owner;
    if (node.head.kind() == node_kind::ephemeral || (changes_mode && is_reserved(request.path))) {
        return unexpected{errc::bad_arguments};
    }
    // The mode decides when the node is deleted, which is a right of its parent's ACL.
    if (changes_mode && !allows(look(path::parent_of(request.path)), permission::remove, by)) {
        return unexpected{errc::no_auth};
    }
    const bool raises_counter = (request.parts & parts::has_sequence) != 0 &&
                                request.next_sequence > node.head.next_sequence();
    if (!changes_mode && !raises_counter) {
        return change{checked{}};
    }
    extra_steps_ += changes_mode ? steps_of_rewriting(node) : 0;
    node_head& head = node.head;
    head.owner = *owner;
    head.aversion = changes_mode ? next_version(head.aversion) : head.aversion;
    head.child_counter =
        raises_counter ? static_cast<std::int32_t>(request.next_sequence) : head.child_counter;
    set_metadata what{bytes{request.path}, head.owner, head.child_counter, head.aversion};
    node.is_young = true;
    pending_.put(request.path, std::move(node));
    return change{std::move(what)};
}

} // namespace conclave::tree
