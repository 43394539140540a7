/// Who may do what at the HTTP endpoint: one table, one function.
#pragma once

#include "server/core/zookeeper/service/node_reading.hpp"
#include "server/ports/admin/http/http_message.hpp"

#include <conclave/identity.hpp>

#include <array>
#include <functional>
#include <optional>
#include <vector>

namespace conclave::admin {

class server_view;

enum class operation {
    probe,       ///< is it alive, is it ready
    see_console, ///< the page itself, which holds no data
    read_metrics,
    read_status,      ///< commands, ensemble, sessions, configuration
    read_node,        ///< data, children, ACLs, watches; ACLs of nodes count besides
    reset_statistics, ///< what ZooKeeper's AdminServer lets everybody do
    write_node,       ///< ACLs of nodes count besides
    back_up,          ///< take everything along; `may_back_up` counts besides
    operate,          ///< log level, sessions of others
    write_key,        ///< of etcd clients
};

inline constexpr std::array all_operations{
    operation::probe,
    operation::see_console,
    operation::read_metrics,
    operation::read_status,
    operation::read_node,
    operation::reset_statistics,
    operation::write_node,
    operation::back_up,
    operation::operate,
    operation::write_key,
};

/// "read_node"; what /v1/access calls it.
[[nodiscard]] bytes_view name_of(operation what);

/// Each may do what those before it may.
enum class role {
    anybody,
    user,     ///< named itself, with a password, as for the scheme "digest": ACLs know it by both
    operator_ ///< holds the token, or is the super user
};

/// What made the request, as far as a browser tells.
enum class provenance {
    direct,                ///< no browser, or a page of this server
    cross_site_navigation, ///< a link somewhere was followed: the page is shown, no script sees it
    cross_origin,          ///< a script or a form of another site
};

struct caller {
    role is = role::anybody;
    identities who; ///< for the ACLs of nodes
    provenance from = provenance::direct;
    bool has_token = false; ///< false for ZooKeeper's super user, who is an operator too
};

struct access_policy {
    bool writes_enabled = false;
    bool authorization_required = false; ///< operators only, also for reading
    /// ZooKeeper clients need an identity of one of these schemes; empty: they need none.
    std::vector<bytes> client_schemes{};
    /// The console of the program `etcd`: it has no routes for znodes, and no users.
    bool serves_only_etcd = false;
};

enum class verdict {
    allowed,
    cross_origin,
    writes_disabled,
    not_authenticated, ///< proving who one is might help
    not_permitted,
};

/// The guard of znodes: a caller reaches data, children and ACLs only with an identity that a
/// ZooKeeper client would need too, or as an operator. The ACL of each node applies in addition.
[[nodiscard]] bool may_see_nodes(const access_policy& policy, const caller& by);

/// The only place where this is decided.
[[nodiscard]] verdict authorize(const access_policy& policy, const caller& by, operation what);

/// What is needed to tell who somebody is.
struct credential_settings {
    bytes token;                       ///< of operators; empty: there is none
    bytes token_file;                  ///< absolute path of the file that contains it
    std::optional<bytes> super_digest; ///< the digest id of the super user
    bytes digest_algorithm = "SHA1";
    bool digest_enabled = true;
    bool skip_acl = false;
    /// Returns the token that the file has now, or an empty one. Both it and `token` are valid, so
    /// callers may get a replaced file before or after this server. May be null.
    std::function<bytes()> reread_token{};
};

/// Understands `Authorization: Bearer TOKEN`, `Basic ...` (name and password of the scheme
/// "digest") and ZooKeeper's own `digest NAME:PASSWORD`. @return  nothing if something is claimed
/// that is not so.
[[nodiscard]] std::optional<caller>
identify(const http_request& asked, const credential_settings& known);

/// Everything at once is for operators, and, as ZooKeeper has it, for those who have all
/// permissions on "/": as themselves, not because everybody has.
[[nodiscard]] bool
may_back_up(const caller& by, bytes_view root_acl, const tree::access_settings& access);

[[nodiscard]] http_response refusal_of_backup();

/// The guard of keys: while etcd clients need a login or a certificate, only operators see keys and
/// values, in backups too. ACLs of nodes say nothing about keys. Core thread only.
[[nodiscard]] bool may_see_keys(const server_view& view, const caller& by);

/// While etcd clients need a login or a certificate, only the token changes keys: the password of
/// ZooKeeper's super user is no credential of etcd. It counts besides `authorize`. Core thread
/// only.
[[nodiscard]] bool may_change_keys(const server_view& view, const caller& by);

[[nodiscard]] http_response refusal_of_keys();

/// How a verdict is answered. Precondition: it is not `allowed`.
///
/// @param token_file  for a caller on this machine: the file that contains the token of operators.
/// The answer `not_authenticated` names it, also in the field Conclave-Token-File
/// (percent-encoded), so that programs with the permission to read the file need no other
/// configuration
[[nodiscard]] http_response
refusal_of(verdict why, bytes_view token_file = {}, const access_policy& policy = {});

/// The file with the token, if the request comes from this machine; else nothing.
[[nodiscard]] bytes_view
token_file_for(const http_request& asked, const credential_settings& known);

} // namespace conclave::admin
