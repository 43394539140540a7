/// The folder that an application gets: its credential in the forms that clients read.
#pragma once

#include "common/authority/cluster_folder.hpp"

#include <string>

namespace conclave::shell::cert {

/// Derives all files from `cluster.client_credential(name)`, and writes them beside it.
/// @throws std::runtime_error with a sentence for the operator
void write_application_folder(
    const authority::cluster_folder& cluster, const authority::client_name& holder
);

} // namespace conclave::shell::cert
