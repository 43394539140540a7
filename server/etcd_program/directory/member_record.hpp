/// The file that tells a member who it is, in the place of `myid` and the server lines
/// (docs/formats/named-members.md).
#pragma once

#include "server/core/etcd/service/member_identity.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace conclave::as_etcd {

enum class member_state : std::uint8_t {
    member,
    importing, ///< the folder `conclave` may be incomplete, and has served no client
    forcing,   ///< the log may still name members that --force-new-cluster has dropped
    removed,
};

/// Describes the folder `member` when it was imported. All zero: none was.
struct imported_files {
    std::uint64_t hash = 0;         ///< of the beginning of its database
    std::int64_t database_time = 0; ///< of its last change, in nanoseconds
    std::int64_t identity_time = 0; ///< the same of a file in `conclave` that does not change

    friend bool operator==(const imported_files&, const imported_files&) = default;
};

struct member_record {
    server_id server;
    server_list members; ///< each line has an identity; that of `server` is among them
    /// The version of the membership in which the member last saw itself. 0: its cluster has had no
    /// election yet, and the next start reads the flags again.
    zxid version{};
    std::uint64_t lineage = 0; ///< see `net::cluster_mark`
    member_state state = member_state::member;
    imported_files imported{};

    [[nodiscard]] etcd::member_identity identity() const;

    friend bool operator==(const member_record&, const member_record&) = default;
};

[[nodiscard]] std::filesystem::path record_file(const std::string& data_directory);

/// Returns nothing if there is no such file.
/// @throws std::runtime_error if it is damaged, or of a later version
[[nodiscard]] std::optional<member_record> read_record(const std::string& data_directory);

/// @throws std::runtime_error
void write_record(const std::string& data_directory, const member_record& record);

/// Reads the lines `server.N=...` of a text, and passes over all others.
/// @return nothing if one of them is invalid or has no identity
[[nodiscard]] std::optional<server_list> named_members_in(std::string_view lines);

} // namespace conclave::as_etcd
