/// The keys about SASL logins of clients. server/ports/sasl reads the JAAS file itself, so its
/// passwords are no part of the settings, and tools that read the configuration need no access to
/// them.
#pragma once

#include <map>
#include <string>

namespace conclave::configuration {

struct sasl_options {
    std::string jaas_file; ///< empty: clients cannot log in
    std::string jaas_section = "Server";
    std::string kerberos_file; ///< krb5.conf; empty: the library's default
    std::string name_rules = "DEFAULT";
    bool removes_host = false;
    bool removes_realm = false;
    std::string super_password;                     ///< secret; empty: that of the JAAS file
    std::map<std::string, std::string> super_users; ///< by key
    std::map<std::string, std::string> providers;   ///< classes of `authProvider.*`, by key
    /// A key whose value shows that the operator expects logins; empty: there is none.
    std::string expected_by;

    friend bool operator==(const sasl_options&, const sasl_options&) = default;
};

} // namespace conclave::configuration
