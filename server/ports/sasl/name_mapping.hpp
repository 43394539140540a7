/// Maps the name that a client has proved to its id in ACLs.
#pragma once

#include "server/configuration/name_rules.hpp"
#include "server/configuration/sasl_options.hpp"

namespace conclave::sasl {

class name_mapping {
public:
    /// Precondition: `options` are part of a usable configuration.
    name_mapping(const configuration::sasl_options& options, std::string default_realm);

    /// A name stays as it is if it has no realm or no rule fits. Users of a foreign realm therefore
    /// never get the id of a local user by accident. Fails for a name that no ACL could contain.
    [[nodiscard]] result<std::string, std::string> id_of(std::string_view name) const;

private:
    configuration::name_rules rules_;
    std::string default_realm_;
    bool removes_host_;
    bool removes_realm_;
};

} // namespace conclave::sasl
