/// Keeps a server from starting on an import that is unfinished, or older than its source.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/daemon/startup/facts.hpp"

#include <conclave/types.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace conclave {

/// The file in which an import from ZooKeeper names its source (docs/formats/log.md).
[[nodiscard]] std::filesystem::path import_source_file(const std::string& data_directory);

/// Returns the content of that file. No log in `folders` began after `newest` during the import.
[[nodiscard]] std::string import_source_text(zxid newest, const std::vector<std::string>& folders);

/// Returns a further line of that file, for a log that ZooKeeper may still have open.
[[nodiscard]] std::string open_log_text(const std::filesystem::path& log);

/// Later writes of the source make an import bad, unless this server has written after them. Such a
/// server is in service, and a refusal would only turn its next restart into an outage.
void read_import_facts(const configuration::settings& configured, startup::migration_facts& into);

/// Names the database of etcd that was imported, or beside which a snapshot was imported.
[[nodiscard]] std::filesystem::path etcd_beside_file(const std::string& data_directory);

/// @param is_current  the import has all writes that the database has now
[[nodiscard]] std::string etcd_beside_text(const std::filesystem::path& database, bool is_current);

} // namespace conclave
