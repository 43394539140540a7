/// Decides what a caller may see or change. A port only establishes who is calling, and asks here.
#pragma once

#include <conclave/identity.hpp>

#include <vector>

namespace conclave::access {

/// Each may do what those before it may.
enum class role {
    anybody,
    user, ///< has given a name and a password, which any caller can make up
    // NOLINTNEXTLINE(readability-identifier-naming): the plain name is a keyword
    operator_ ///< holds the token, or is a super user
};

/// The source of an HTTP request, as far as a browser tells.
enum class provenance {
    direct,                ///< no browser, or a page of this server
    cross_site_navigation, ///< a link somewhere was followed: the page is shown, no script sees it
    cross_origin,          ///< a script or a form of another site
};

/// The default is an anonymous caller.
struct caller {
    role is = role::anybody;
    identities who{}; ///< for the ACLs of znodes
    provenance from = provenance::direct;
    bool has_token = false; ///< false for ZooKeeper's super user, who is an operator too
    /// The tenant whose data the request is about; empty: `default`. The role holds only there.
    bytes tenant{};
};

/// The protections that the operator has set up. The default is an open store.
struct policy {
    bool writes_enabled = false;         ///< over HTTP
    bool authorization_required = false; ///< HTTP is for operators only, also for reading
    /// ZooKeeper clients need an identity of one of these schemes; empty: they need none.
    std::vector<bytes> client_schemes{};
    /// The console of the program `etcd`: it has no routes for znodes, and no users.
    bool serves_only_etcd = false;
    /// No port gives znodes to a client without a grant.
    bool are_nodes_closed = false;
    /// No port gives keys to an anonymous client.
    bool are_keys_closed = false;
};

/// The protections for a caller that has been admitted to a tenant other than `default`.
[[nodiscard]] policy within_tenant(policy of_server);

/// Moves the caller of a request into its tenant.
/// @param proved  the tenant that its certificate selects; empty: none
/// @param asked   the tenant that the request names; empty: none
/// @return false if it may not ask about that tenant
[[nodiscard]] bool
enter_tenant(caller& by, bytes_view proved, bytes_view subject, bytes_view asked);

/// The subject of the certificate that is a super user within that tenant.
[[nodiscard]] bytes root_of_tenant(bytes_view name);

/// The right that an HTTP route needs.
enum class operation {
    unlisted,    ///< the route names no operation, so every caller is refused
    probe,       ///< is it alive, is it ready
    see_console, ///< the page itself, which holds no data
    read_metrics,
    read_status,      ///< commands, ensemble, sessions, configuration
    read_node,        ///< data, children, ACLs, watches; the ACLs apply in addition
    reset_statistics, ///< open to all, as in ZooKeeper's AdminServer
    write_node,       ///< the ACLs apply in addition
    back_up,          ///< the ACL of the root applies in addition
    operate,          ///< log level, sessions of others, leadership, members
    write_key,        ///< `may_change_keys` applies in addition
};

enum class verdict {
    allowed,
    cross_origin,
    writes_disabled,
    not_authenticated, ///< proving who one is might help
    not_permitted,
};

[[nodiscard]] verdict authorize(const policy& rules, const caller& by, operation what);

/// The names, data and ACLs of znodes need an identity that a ZooKeeper client would need too. The
/// ACL of each znode applies in addition.
[[nodiscard]] bool may_see_nodes(const policy& rules, const caller& by);

/// Keys, values and leases, also in backups. The ACLs of znodes say nothing about them.
[[nodiscard]] bool may_see_keys(const policy& rules, const caller& by);

/// The password of ZooKeeper's super user is no credential of etcd, so closed keys need the token.
[[nodiscard]] bool may_change_keys(const policy& rules, const caller& by);

/// A rate limit on keys is a znode, which a ZooKeeper client writes.
[[nodiscard]] bool may_limit_keys(bool are_keys_closed, const identities& who);

[[nodiscard]] bool is_super_user(const identities& who);

/// The facts that the peer port has about a server that wants a link, and with it all data.
struct peer {
    /// The membership, the server lines of a member or a permitted reconfiguration names its id.
    bool is_listed = false;
    /// Its certificate names a host of that line, or the port uses no TLS.
    bool is_at_listed_host = false;
};

enum class peer_verdict { unlisted, other_host, admitted };

[[nodiscard]] peer_verdict admit(const peer& who);

} // namespace conclave::access
