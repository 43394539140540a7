/// Creates a data directory from the files of etcd.
#pragma once

#include "server/tools/maintenance/data_place.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace conclave::migration {

struct etcd_files {
    std::filesystem::path database;
    std::filesystem::path log; ///< the directory of the write-ahead log; empty: it is not read
};

[[nodiscard]] bool is_etcd_database(const std::filesystem::path& file);

/// Recognizes a snapshot of etcd, its data directory, or the folder `member` in that.
[[nodiscard]] std::optional<etcd_files> find_etcd_files(const std::filesystem::path& given);

/// The files are not changed. The same files give the same state wherever they are imported.
/// @return the report for the operator
/// @throws refusal; nothing is left in the data directory then
[[nodiscard]] std::string import_etcd(const etcd_files& from, const maintenance::data_place& into);

} // namespace conclave::migration
