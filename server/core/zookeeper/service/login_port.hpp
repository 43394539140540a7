/// The service leaves the tokens of SASL logins to its owner: checking them needs files, a clock
/// and randomness.
#pragma once

#include "server/core/zookeeper/sessions/connection.hpp"

#include <conclave/sasl.hpp>

namespace conclave::zookeeper {

/// A connection has at most one unanswered token, and none after its login has ended.
struct login_token {
    connection_id from;
    bytes content;
};

/// All calls come from the core thread and do not wait for the check of a token.
class login_port {
public:
    virtual ~login_port() = default;

    /// Continues the login of a connection. The answer goes to `service::on_login`, with the name
    /// as it appears in ACLs.
    virtual void check(login_token token) = 0;

    /// Drops the unfinished login of a closed connection, if it has one.
    virtual void forget(connection_id gone) = 0;
};

} // namespace conclave::zookeeper
