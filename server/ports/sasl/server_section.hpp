/// Interprets the server's section of a JAAS file.
#pragma once

#include <conclave/digest_md5.hpp>
#include <conclave/jaas_file.hpp>

#include <variant>

namespace conclave::sasl {

struct service_keys {
    std::string principal;
    std::string keytab;
    std::uint32_t line = 0; ///< of the module
};

using server_section = std::variant<password_table, service_keys>;

/// A section with modules of both kinds means Kerberos only, as in ZooKeeper.
[[nodiscard]] result<server_section, jaas::problem>
interpret(const std::vector<jaas::login_module>& modules);

} // namespace conclave::sasl
