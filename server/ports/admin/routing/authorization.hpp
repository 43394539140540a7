/// Establishes who is calling the HTTP endpoint, and words the refusals of `access::authorize`.
#pragma once

#include "server/core/access/decision.hpp"
#include "server/core/zookeeper/service/node_reading.hpp"
#include "server/ports/admin/http/http_message.hpp"

#include <conclave/identity.hpp>

#include <array>
#include <functional>
#include <optional>
#include <vector>

namespace conclave::admin {

using access::caller;
using access::operation;
using access::provenance;
using access::role;
using access::verdict;

/// Those that /v1/access lists.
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

[[nodiscard]] http_response refusal_of_keys();

/// How a verdict is answered. Precondition: it is not `allowed`.
///
/// @param token_file  for a caller on this machine: the file that contains the token of operators.
/// The answer `not_authenticated` names it, also in the field Conclave-Token-File
/// (percent-encoded), so that programs with the permission to read the file need no other
/// configuration
[[nodiscard]] http_response
refusal_of(verdict why, bytes_view token_file = {}, const access::policy& policy = {});

/// The file with the token, if the request comes from this machine; else nothing.
[[nodiscard]] bytes_view
token_file_for(const http_request& asked, const credential_settings& known);

} // namespace conclave::admin
