/// Turns the options about SASL into the login of a session.
#pragma once

#include "client/shell/failure.hpp"

#include <conclave/client/login.hpp>

#include <string>

namespace conclave::shell {

/// An empty text stands for an option that was not given.
struct login_options {
    std::string name; ///< "kerberos", or a user with a password
    std::string password_file;
    std::string jaas_file;
    std::string jaas_section;
    /// Java's client connects without a login if the file has no section `Client`.
    bool is_section_optional = false;
    std::string kerberos_file; ///< krb5.conf
    client::kerberos_login kerberos;
    bool may_prompt = true;
};

/// Reads the JAAS file or the password; `name` takes precedence. It may set KRB5_CONFIG, so call it
/// before any thread starts.
[[nodiscard]] outcome<client::sasl_login> prepare_login(const login_options& given);

} // namespace conclave::shell
