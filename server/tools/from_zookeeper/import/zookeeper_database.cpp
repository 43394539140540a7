#include "server/tools/from_zookeeper/import/zookeeper_database.hpp"

#include "server/core/zookeeper/tree/reserved.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>
#include <zlib.h>

namespace conclave::maintenance {

namespace {

const bytes open_acl = [] {
    bytes encoded;
    jute::writer{encoded}(std::vector{acl_record{permission::all, "world", "anyone"}});
    return encoded;
}();

bool is_ephemeral(std::int64_t owner) {
    tree::node_head head;
    head.owner = owner;
    return head.kind() == tree::node_kind::ephemeral;
}

std::string malformed(const zookeeper_transaction& what) {
    return fmt::format(
        "the transaction at zxid 0x{:x} (type {}) cannot be decoded", what.at.value, what.type
    );
}

/// The octets of an ACL, which the reader passes.
bytes_view take_acl(jute::reader& in) {
    const bytes_view before = in.rest();
    std::vector<acl_record> entries;
    in(entries);
    return before.substr(0, before.size() - in.rest().size());
}

} // namespace

tree::node_head head_of(const zookeeper_node& node, std::int32_t child_count) {
    tree::node_head head;
    head.czxid = node.czxid;
    head.mzxid = node.mzxid;
    head.pzxid = node.pzxid;
    head.ctime_ms = node.ctime_ms;
    head.mtime_ms = node.mtime_ms;
    head.owner = node.owner;
    head.version = node.version;
    head.child_counter = node.cversion;
    head.aversion = node.aversion;
    head.num_children = child_count;
    return head;
}

zookeeper_node node_of(const tree::node_view& stored, const bytes* acl) {
    const tree::node_head& head = stored.head;
    return {
        .data = std::optional<bytes>{stored.data},
        .acl = acl,
        .czxid = head.czxid,
        .mzxid = head.mzxid,
        .pzxid = head.pzxid,
        .ctime_ms = head.ctime_ms,
        .mtime_ms = head.mtime_ms,
        .owner = head.owner,
        .version = head.version,
        .cversion = head.child_counter,
        .aversion = head.aversion};
}

std::uint64_t digest_of(bytes_view path, const zookeeper_node& node) {
    if (path.starts_with("/zookeeper/")) {
        return 0; // servers may differ there
    }
    bytes text{path == tree::root_path ? bytes_view{} : path};
    text += node.data ? bytes_view{*node.data} : bytes_view{};
    jute::writer to{text};
    to(node.czxid, node.mzxid, node.pzxid, node.ctime_ms, node.mtime_ms);
    to(node.version, node.cversion, node.aversion, node.owner);
    return ::crc32_z(0, reinterpret_cast<const unsigned char*>(text.data()), text.size());
}

void forget_own_configuration(zookeeper_node& node) {
    zookeeper_node fresh;
    fresh.data = bytes{};
    fresh.acl = node.acl;
    fresh.aversion = node.aversion;
    node = std::move(fresh);
}

void zookeeper_database::forget_acls() {
    acl_index_.clear();
    acls_.clear();
}

const bytes* zookeeper_database::intern(bytes_view acl) {
    if (acl == open_acl) {
        acl = {};
    }
    const auto known = acl_index_.find(bytes{acl});
    if (known != acl_index_.end()) {
        return known->second;
    }
    acls_.emplace_back(acl);
    acl_index_.emplace(acl, &acls_.back());
    return &acls_.back();
}

void zookeeper_database::begin_with_first_transaction() {
    zookeeper_node root;
    root.data = bytes{};
    root.acl = intern({});
    add_node(bytes{tree::root_path}, std::move(root));
    add_reserved_nodes();
    has_every_transaction_ = true;
}

void zookeeper_database::add_reserved_nodes() {
    for (const bytes_view path : {tree::zookeeper_path, tree::quota_path, tree::config_path}) {
        if (has_node(path)) {
            continue;
        }
        zookeeper_node node;
        node.data = bytes{};
        bytes acl;
        if (path == tree::config_path) {
            jute::writer{acl}(std::vector{acl_record{permission::read, "world", "anyone"}});
            node.aversion = -1;
        }
        node.acl = intern(acl);
        add_node(bytes{path}, std::move(node));
    }
}

void zookeeper_database::add_session(std::int64_t id, std::int32_t timeout_ms) {
    remove_session(id);
    sessions_.emplace(id, timeout_ms);
    on_session_added(id, timeout_ms);
}

void zookeeper_database::remove_session(std::int64_t id) {
    if (const auto removed = sessions_.extract(id)) {
        on_session_removed(id, removed.mapped());
    }
}

void zookeeper_database::add_node(bytes path, zookeeper_node node) {
    if (is_ephemeral(node.owner)) {
        note_ephemeral(node.owner, path);
    }
    insert_node(std::move(path), std::move(node));
}

result<void, std::string> zookeeper_database::apply(const zookeeper_transaction& what) {
    if (auto applied = apply_body(what); !applied) {
        return applied;
    }
    last_ = std::max(last_, what.at);
    last_time_ms_ = std::max(last_time_ms_, what.time_ms);
    return {};
}

zookeeper_database::outcome zookeeper_database::apply_body(const zookeeper_transaction& what) {
    switch (static_cast<opcode>(what.type)) {
    case opcode::create_session: {
        std::int32_t timeout_ms = 0;
        jute::reader in{what.body};
        in(timeout_ms);
        if (!in.ok()) {
            return unexpected{malformed(what)};
        }
        add_session(what.session, timeout_ms);
        return {};
    }
    case opcode::close_session:
        return close_session(what);
    case opcode::create:
    case opcode::create2:
        return create(what, std::nullopt);
    case opcode::create_container:
        return create(what, tree::container_owner);
    case opcode::create_ttl:
        return create(what, 0); // it tells the time further behind
    case opcode::remove:
    case opcode::delete_container:
        return remove(what);
    case opcode::set_data:
    case opcode::reconfig:
        return set_data(what);
    case opcode::set_acl:
        return set_acl(what);
    case opcode::multi:
        return apply_multi(what);
    case opcode::check:
    case opcode::error:
        return {};
    default:
        return unexpected{malformed(what)};
    }
}

/// One that failed has no effect: an error among its parts says so, whatever stands before it.
zookeeper_database::outcome zookeeper_database::apply_multi(const zookeeper_transaction& what) {
    std::vector<zookeeper_transaction> parts;
    jute::reader in{what.body};
    std::int32_t count = 0;
    in(count);
    for (std::int32_t index = 0; in.ok() && index < count; ++index) {
        zookeeper_transaction part = what;
        std::optional<bytes_view> body;
        in(part.type, body);
        part.body = body.value_or(bytes_view{});
        parts.push_back(part);
    }
    const auto is_of = [](opcode type) {
        return [type](const zookeeper_transaction& part) {
            return static_cast<opcode>(part.type) == type;
        };
    };
    if (!in.ok() || std::any_of(parts.begin(), parts.end(), is_of(opcode::multi))) {
        return unexpected{malformed(what)};
    }
    if (std::any_of(parts.begin(), parts.end(), is_of(opcode::error))) {
        return {};
    }
    for (const zookeeper_transaction& part : parts) {
        if (auto applied = apply_body(part); !applied) {
            return applied;
        }
    }
    return {};
}

/// `owner`: nothing if the transaction says whether the node is ephemeral.
zookeeper_database::outcome
zookeeper_database::create(const zookeeper_transaction& what, std::optional<std::int64_t> owner) {
    jute::reader in{what.body};
    bytes_view path;
    zookeeper_node node;
    in(path, node.data);
    const bytes_view acl = take_acl(in);
    bool ephemeral = false;
    if (!owner) {
        in(ephemeral);
    }
    if (!in.ok()) {
        return unexpected{malformed(what)};
    }
    std::int32_t cversion = -1; // before 3.4 it was not told
    if (!in.rest().empty()) {
        in(cversion);
    }
    node.owner = owner.value_or(ephemeral ? what.session : 0);
    if (static_cast<opcode>(what.type) == opcode::create_ttl) {
        std::int64_t ttl_ms = 0;
        in(ttl_ms);
        if (ttl_ms <= 0 || ttl_ms > ttl_max_ms) {
            return unexpected{malformed(what)};
        }
        node.owner = tree::ttl_owner(ttl_ms);
    }
    if (!in.ok() || !path::is_valid(path) || path == tree::root_path) {
        return unexpected{malformed(what)};
    }
    node.acl = intern(acl);
    return create_node(what, bytes{path}, std::move(node), cversion);
}

/// A snapshot that was taken meanwhile may lack what a transaction changes. A log that begins with
/// the first transaction may not.
zookeeper_database::outcome
zookeeper_database::on_missing(const zookeeper_transaction& what, bytes_view path) const {
    if (!has_every_transaction_) {
        return {};
    }
    return unexpected{fmt::format(
        "the transaction at zxid 0x{:x} needs node {}, which no earlier transaction creates: "
        "earlier transactions are missing",
        what.at.value,
        path
    )};
}

/// What was created and deleted while the snapshot was taken may be missing in it, or be there
/// already: the parent's counter never goes back, and is brought forward in both cases. The node
/// that is there already may have an ACL that the snapshot's table lacks. The transaction tells it;
/// if it was changed later, a later transaction sets it again.
zookeeper_database::outcome zookeeper_database::create_node(
    const zookeeper_transaction& what, bytes path, zookeeper_node node, std::int32_t cversion
) {
    std::int32_t created_before = 0;
    const bool has_parent = update_node(path::parent_of(path), [&](zookeeper_node& above) {
        created_before = above.cversion;
        if (cversion == -1) {
            cversion = static_cast<std::int32_t>(std::int64_t{above.cversion} + 1);
        }
        if (cversion > above.cversion) {
            above.cversion = cversion;
            above.pzxid = what.at;
        }
    });
    if (!has_parent) { // it was deleted later, before the snapshot came to it
        return on_missing(what, path::parent_of(path));
    }
    if (cversion > std::int64_t{created_before} + 1 && has_every_transaction_) {
        return unexpected{fmt::format(
            "the transaction at zxid 0x{:x} creates child number {} of {}, but the log creates "
            "only {} before it: earlier transactions are missing",
            what.at.value,
            cversion,
            path::parent_of(path),
            created_before
        )};
    }
    if (update_node(path, [&](zookeeper_node& existing) { existing.acl = node.acl; })) {
        return {};
    }
    node.czxid = node.mzxid = node.pzxid = what.at;
    node.ctime_ms = node.mtime_ms = what.time_ms;
    add_node(std::move(path), std::move(node));
    return {};
}

bool zookeeper_database::delete_node(bytes_view path, zxid at) {
    update_node(path::parent_of(path), [&](zookeeper_node& parent) {
        parent.pzxid = std::max(parent.pzxid, at);
    });
    const auto owner = path == tree::root_path ? std::nullopt : erase_node(path);
    if (!owner) {
        return false;
    }
    if (const auto owned = ephemerals_.find(*owner); owned != ephemerals_.end()) {
        owned->second.erase(bytes{path});
    }
    return true;
}

zookeeper_database::outcome zookeeper_database::remove(const zookeeper_transaction& what) {
    bytes_view path;
    jute::reader in{what.body};
    in(path);
    if (!in.ok()) {
        return unexpected{malformed(what)};
    }
    return delete_node(path, what.at) ? outcome{} : on_missing(what, path);
}

zookeeper_database::outcome zookeeper_database::set_data(const zookeeper_transaction& what) {
    bytes_view path;
    std::optional<bytes> data;
    std::int32_t version = 0;
    jute::reader in{what.body};
    in(path, data, version);
    if (!in.ok()) {
        return unexpected{malformed(what)};
    }
    const bool exists = update_node(path, [&](zookeeper_node& node) {
        node.data = std::move(data);
        node.version = version;
        node.mzxid = what.at;
        node.mtime_ms = what.time_ms;
    });
    return exists ? outcome{} : on_missing(what, path);
}

zookeeper_database::outcome zookeeper_database::set_acl(const zookeeper_transaction& what) {
    bytes_view path;
    std::int32_t aversion = 0;
    jute::reader in{what.body};
    in(path);
    const bytes_view acl = take_acl(in);
    in(aversion);
    if (!in.ok()) {
        return unexpected{malformed(what)};
    }
    const bool exists = update_node(path, [&](zookeeper_node& node) {
        node.acl = intern(acl);
        node.aversion = aversion;
    });
    return exists ? outcome{} : on_missing(what, path);
}

/// Since 3.6 the transaction names the nodes that go; what is left of the session's goes as well.
zookeeper_database::outcome zookeeper_database::close_session(const zookeeper_transaction& what) {
    std::vector<bytes> named;
    jute::reader in{what.body};
    in(named);
    if (in.ok()) {
        for (const bytes& path : named) {
            delete_node(path, what.at);
        }
    }
    for (const bytes& path : std::exchange(ephemerals_[what.session], {})) {
        delete_node(path, what.at);
    }
    ephemerals_.erase(what.session);
    remove_session(what.session);
    return {};
}

void zookeeper_database::remove_orphans() {
    std::vector<bytes> orphans;
    for (const auto& [session, paths] : ephemerals_) {
        if (!sessions_.contains(session)) {
            orphans.insert(orphans.end(), paths.begin(), paths.end());
        }
    }
    for (const bytes& path : orphans) {
        delete_node(path, last_);
    }
}

} // namespace conclave::maintenance
