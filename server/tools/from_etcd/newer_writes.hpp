/// Finds out whether etcd has taken writes after a snapshot.
#pragma once

#include "server/tools/from_etcd/etcd_import.hpp"

#include <string>

namespace conclave::migration {

/// Describes the writes that the files of a member have and the snapshot lacks; empty if there are
/// none. A write that is only in the log counts even if it would fail, unless etcd was fenced.
/// @throws refusal if etcd runs, or a file is damaged
[[nodiscard]] std::string
writes_after(const std::filesystem::path& snapshot, const etcd_files& member);

} // namespace conclave::migration
