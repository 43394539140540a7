/// Reports ZooKeeper's settings in the environment variables that hold flags for Java.
#pragma once

#include "server/configuration/diagnostic.hpp"

namespace conclave::configuration {

/// Start scripts such as Kafka's pass these variables to ZooKeeper, but this server does not apply
/// them. Names the flags whose settings are not in `given`: in an error if they restrict access,
/// otherwise in a warning. It omits their values, which may be passwords.
void check_java_flags(const origins& given, const place& file, report& out);

} // namespace conclave::configuration
