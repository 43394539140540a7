/// Sets up the SASL mechanism that the configuration and its JAAS file choose.
#pragma once

#include "server/configuration/configuration.hpp"

#include <conclave/sasl.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace conclave::sasl {

struct mechanism {
    /// Begins a login, which must not outlive this function object.
    std::function<std::unique_ptr<exchange>()> begin;
    std::string default_realm{};
    std::string replay_cache{}; ///< the file that logins write; empty: none
};

/// Makes the Kerberos library read the krb5.conf that the configuration names. This changes the
/// environment, so call it before any thread starts.
void select_kerberos_file(const configuration::sasl_options& options);

/// Reads the JAAS file, checks the keytab, and logs what an operator should know. Changes no file.
/// @return nothing if clients cannot log in
/// @throws std::runtime_error with file, line and a sentence for the operator
[[nodiscard]] std::optional<mechanism> load_mechanism(const configuration::settings& configured);

} // namespace conclave::sasl
