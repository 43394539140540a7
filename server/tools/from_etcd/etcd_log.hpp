/// Reads etcd's write-ahead log, the files in `member/wal`.
#pragma once

#include "server/tools/from_etcd/member_history.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <iosfwd>
#include <map>
#include <optional>
#include <vector>

namespace conclave::migration {

/// The record at the beginning of each file.
struct log_owner {
    std::uint64_t member_id{};
    std::uint64_t cluster_id{};

    static void fields(auto& archive, auto& message) {
        archive(1, "NodeID", message.member_id);
        archive(2, "ClusterID", message.cluster_id);
    }
};

/// Collects the entries of Raft that the database does not contain yet. etcd commits its database
/// every 100 ms only, so after a crash these include writes that it has acknowledged.
class etcd_log {
public:
    /// @param applied_index  the last entry that the database contains
    explicit etcd_log(std::uint64_t applied_index) : applied_index_(applied_index) {}

    /// Reads the next file. The last one may end with a record that a crash has left incomplete.
    /// @throws damage
    void read(bytes_view file, bool is_last);

    /// Reads the records that a running etcd has completed in a file, and advances `offset`.
    /// @return false if a record follows that is incomplete or damaged
    [[nodiscard]] bool read_on(std::istream& file, std::uint64_t& offset);

    /// The content of each entry after the applied one; empty for those of Raft itself.
    [[nodiscard]] const std::vector<bytes>& requests() const { return requests_; }

    /// The number of entries at the end that the log does not mark as committed.
    [[nodiscard]] std::size_t unconfirmed_count() const;

    /// The offset in the last file of a write that a crash has left incomplete, if there is one.
    [[nodiscard]] std::optional<std::uint64_t> torn_offset() const { return torn_offset_; }

    /// A key that a client has written through the v2 API; empty if there is none.
    [[nodiscard]] const bytes& v2_key() const { return v2_key_; }

    [[nodiscard]] std::uint64_t term() const { return term_; }

    [[nodiscard]] std::uint64_t last_index() const { return applied_index_ + requests_.size(); }

    [[nodiscard]] const log_owner& owner() const { return owner_; }

    /// The entries that concern members by their index, also those that the database contains.
    [[nodiscard]] const std::map<std::uint64_t, member_entry>& member_entries() const {
        return member_entries_;
    }

    /// The last entry of the newest snapshot of Raft that the log names; 0 if it names none.
    [[nodiscard]] std::uint64_t snapshot_index() const { return snapshot_index_; }

    /// A restore writes one entry for each member and a snapshot of them, in term 1. Every election
    /// has a higher term.
    [[nodiscard]] bool is_fresh_from_restore() const {
        return term_ == 1 && snapshot_index_ != 0 && snapshot_index_ == newest_entry_index_;
    }

private:
    /// @return false if the record cannot be decoded, or has a wrong checksum
    [[nodiscard]] bool take_record(bytes_view encoded);
    void take_entry(bytes_view encoded);
    void take_hard_state(bytes_view encoded);
    void take_snapshot_mark(bytes_view encoded);
    void expect_entries_up_to(std::uint64_t index) const;

    std::uint64_t applied_index_;
    std::uint64_t committed_index_ = 0;
    std::uint64_t snapshot_index_ = 0;
    std::uint64_t newest_entry_index_ = 0;
    std::uint64_t term_ = 0;
    log_owner owner_;
    std::map<std::uint64_t, member_entry> member_entries_;
    std::optional<std::uint32_t> checksum_; ///< of all records so far; nothing before the first
    std::vector<bytes> requests_;
    std::optional<std::uint64_t> torn_offset_;
    bytes v2_key_;
};

} // namespace conclave::migration
