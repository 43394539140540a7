/// Transactions as a stream of bytes: what a server sends for incremental backups, and what a
/// backup stores (docs/formats/backup.md).
#pragma once

#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::archive {

/// The first bytes of every stream.
inline constexpr bytes_view history_magic = "CONCHIST";

/// The length field after the last entry.
inline constexpr std::int32_t history_end_mark = 0;

/// The kinds of transactions in an archive, by the version of its format.
enum class history_content : std::int32_t {
    changes_of_znodes = 1,
    /// Also writes of etcd clients. Programs that cannot apply them refuse this version.
    changes_of_keys = 2,
    changes_of_tenants = 3,
};

/// Appends to a stream. Each checksum continues the one before it, so a missing, repeated or moved
/// entry is detected like a flipped bit.
class history_archive_writer {
public:
    /// Begins the stream of the entries after `behind`.
    history_archive_writer(bytes& out, zxid behind, history_content of);

    /// `entry`: its payload in the log.
    void add(bytes& out, bytes_view entry);

    /// All entries up to `last` were added.
    void end(bytes& out, zxid last);

private:
    void append(bytes& out, bytes_view part);

    std::uint32_t checksum_ = 0;
};

} // namespace conclave::archive
