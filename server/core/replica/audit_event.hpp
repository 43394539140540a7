/// One line of the audit log: who changed what, and whether it succeeded.
#pragma once

#include <conclave/identity.hpp>

namespace conclave::replica {

struct audit_event {
    bytes_view operation; ///< a constant: "create", "multiOperation", "addAuth", ...
    session_id session;
    identities who;         ///< empty: the server itself
    bytes path;             ///< empty: of none
    bytes_view node_type{}; ///< a constant: "persistent_sequential"; empty: it creates nothing
    bytes acl;              ///< of setAcl: "world:anyone:cdrwa"
    bool succeeded = true;
    bytes target{};               ///< the object if it is not a node: a session, a server, a key
    bool is_outcome_known = true; ///< false: it may have taken effect or not
    bytes tenant{};               ///< empty: `default`
};

} // namespace conclave::replica
