/// Reads etcd's write-ahead log, the files in `member/wal`.
#pragma once

#include <conclave/types.hpp>

#include <cstdint>
#include <optional>
#include <vector>

namespace conclave::migration {

/// Collects the entries of Raft that the database does not contain yet. etcd commits its database
/// every 100 ms only, so after a crash these include writes that it has acknowledged.
class etcd_log {
public:
    /// @param applied_index  the last entry that the database contains
    explicit etcd_log(std::uint64_t applied_index) : applied_index_(applied_index) {}

    /// Reads the next file. The last one may end with a record that a crash has left incomplete.
    /// @throws damage
    void read(bytes_view file, bool is_last);

    /// The content of each entry after the applied one; empty for those of Raft itself.
    [[nodiscard]] const std::vector<bytes>& requests() const { return requests_; }

    /// The number of entries at the end that the log does not mark as committed.
    [[nodiscard]] std::size_t unconfirmed_count() const;

    /// The offset in the last file of a write that a crash has left incomplete, if there is one.
    [[nodiscard]] std::optional<std::uint64_t> torn_offset() const { return torn_offset_; }

    /// A key that a client has written through the v2 API; empty if there is none.
    [[nodiscard]] const bytes& v2_key() const { return v2_key_; }

private:
    /// @return false if the record cannot be decoded, or has a wrong checksum
    [[nodiscard]] bool take_record(bytes_view encoded);
    void take_entry(bytes_view encoded);
    void expect_entries_up_to(std::uint64_t index) const;

    [[nodiscard]] std::uint64_t last_index() const { return applied_index_ + requests_.size(); }

    std::uint64_t applied_index_;
    std::uint64_t committed_index_ = 0;
    std::optional<std::uint32_t> checksum_; ///< of all records so far; nothing before the first
    std::vector<bytes> requests_;
    std::optional<std::uint64_t> torn_offset_;
    bytes v2_key_;
};

} // namespace conclave::migration
