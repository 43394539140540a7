/// Computes the tokens of the SASL login on one connection.
#pragma once

#include <conclave/client/login.hpp>
#include <conclave/sasl.hpp>

#include <boost/asio/any_io_executor.hpp>

#include <functional>
#include <memory>

namespace conclave::client {

/// Kerberos may wait for the KDC, so its steps run on a thread that all sessions of an execution
/// context share. The thread starts with the first such step. Use this class on `home` only.
class login_attempt {
public:
    using callback = std::function<void(const sasl::outcome&)>;

    /// Precondition: `chosen` is a password or Kerberos. `host` is that of the server.
    login_attempt(
        boost::asio::any_io_executor home,
        const sasl_login& chosen,
        const std::string& host,
        callback done
    );

    /// Calls the callback later on `home`, unless this object is destroyed before.
    void step(bytes received);

private:
    boost::asio::any_io_executor home_;
    bool may_block_;
    std::shared_ptr<sasl::exchange> exchange_; ///< shared with a step that is running
    std::shared_ptr<const callback> done_;
};

} // namespace conclave::client
