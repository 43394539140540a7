#include "server/tools/from_etcd/etcd_log.hpp"

#include "server/tools/from_etcd/stored_fields.hpp"
#include "server/tools/from_etcd/v2_keys.hpp"

#include <conclave/checksum.hpp>

#include <algorithm>
#include <istream>

namespace conclave::migration {

namespace {

enum class record_type : std::int64_t { metadata = 1, entry, hard_state, checksum, snapshot };

struct wal_record {
    record_type type{};
    std::uint32_t checksum{};
    bytes_view content;

    static void fields(auto& archive, auto& message) {
        archive(1, "type", message.type);
        archive(2, "crc", message.checksum);
        archive(3, "data", message.content);
    }
};

struct raft_entry {
    bool changes_members{};
    std::uint64_t index{};
    bytes_view content;

    static void fields(auto& archive, auto& message) {
        archive(1, "Type", message.changes_members);
        archive(3, "Index", message.index);
        archive(4, "Data", message.content);
    }
};

struct hard_state {
    std::uint64_t term{};
    std::uint64_t commit{};

    static void fields(auto& archive, auto& message) {
        archive(1, "term", message.term);
        archive(3, "commit", message.commit);
    }
};

struct snapshot_mark {
    std::uint64_t index{};

    static void fields(auto& archive, auto& message) { archive(1, "index", message.index); }
};

/// Before each record: its size in the lower 7 bytes. Records are padded to a multiple of this.
constexpr std::uint64_t frame_size = 8;

bool is_zero(bytes_view part) {
    return part.find_first_not_of('\0') == bytes_view::npos;
}

/// Files are filled with zeros in advance, and a disk writes whole sectors in any order. As in
/// etcd, a write was cut off if the file ends in the record, or its part of any sector is all
/// zeros.
bool is_torn(bytes_view file, std::uint64_t begin, std::uint64_t size) {
    constexpr std::uint64_t sector_size = 512;
    constexpr std::uint64_t plausible_size_max = std::uint64_t{16} << 20U;
    const std::uint64_t end = begin + size;
    if (end > file.size()) {
        return size <= plausible_size_max;
    }
    for (std::uint64_t at = begin; at < end; at += sector_size - at % sector_size) {
        if (is_zero(file.substr(at, std::min(end - at, sector_size - at % sector_size)))) {
            return true;
        }
    }
    return false;
}

} // namespace

void etcd_log::read(bytes_view file, bool is_last) {
    std::uint64_t offset = 0;
    while (offset + frame_size <= file.size()) {
        const std::uint64_t size = little_endian<std::uint64_t>(file, offset) << 8U >> 8U;
        const std::uint64_t begin = offset + frame_size;
        if (size == 0 && is_zero(file.substr(offset))) {
            return;
        }
        if (size == 0 || size > file.size() - begin || !take_record(file.substr(begin, size))) {
            if (is_last && (size == 0 || is_torn(file, begin, size))) {
                torn_offset_ = offset;
                return;
            }
            refuse<damage>("the record at offset {} has a wrong size or checksum", offset);
        }
        offset = begin + (size + frame_size - 1) / frame_size * frame_size;
    }
}

bool etcd_log::read_on(std::istream& file, std::uint64_t& offset) {
    const auto file_size = static_cast<std::uint64_t>(file.seekg(0, std::ios::end).tellg());
    file.seekg(static_cast<std::streamoff>(offset));
    bytes part;
    const auto take = [&](std::uint64_t size) {
        part.resize(size);
        return !file.read(part.data(), static_cast<std::streamsize>(size)).fail();
    };
    while (take(frame_size)) {
        const std::uint64_t size = little_endian<std::uint64_t>(part, 0) << 8U >> 8U;
        const std::uint64_t padded = (size + frame_size - 1) / frame_size * frame_size;
        if (size == 0 || size > file_size || !take(padded) || !take_record(slice(part, 0, size))) {
            return size == 0;
        }
        offset += frame_size + padded;
    }
    return file.eof();
}

bool etcd_log::take_record(bytes_view encoded) {
    const auto record = kv::decode<wal_record>(encoded);
    if (!record) {
        return false;
    }
    if (!checksum_ && record->type == record_type::checksum) {
        checksum_ = record->checksum; // of the files that etcd has removed
    }
    if (!checksum_ || crc32c(record->content, *checksum_) != record->checksum) {
        return false;
    }
    checksum_ = record->checksum;
    switch (record->type) {
    case record_type::entry:
        take_entry(record->content);
        return true;
    case record_type::hard_state:
        take_hard_state(record->content);
        return true;
    case record_type::snapshot:
        take_snapshot_mark(record->content);
        return true;
    case record_type::metadata:
        owner_ = decoded<log_owner>(record->content, "the ids of the member and its cluster");
        return true;
    case record_type::checksum:
        return true;
    }
    return false;
}

/// An entry replaces those from its index on, which an earlier leader has proposed in vain.
void etcd_log::take_entry(bytes_view encoded) {
    const auto entry = decoded<raft_entry>(encoded, "an entry");
    if (v2_key_.empty() && !entry.changes_members) {
        v2_key_ = v2_key_written_by(entry.content);
    }
    newest_entry_index_ = entry.index;
    member_entries_.erase(member_entries_.lower_bound(entry.index), member_entries_.end());
    if (entry.changes_members || publishes_member(entry.content)) {
        member_entries_[entry.index] = {entry.changes_members, bytes{entry.content}};
    }
    if (entry.index <= applied_index_) {
        return requests_.clear();
    }
    expect_entries_up_to(entry.index - 1);
    requests_.resize(entry.index - 1 - applied_index_);
    requests_.emplace_back(entry.changes_members ? bytes_view{} : entry.content);
}

void etcd_log::take_hard_state(bytes_view encoded) {
    const auto state = decoded<hard_state>(encoded, "the state of Raft");
    term_ = state.term;
    committed_index_ = state.commit;
}

void etcd_log::take_snapshot_mark(bytes_view encoded) {
    const std::uint64_t index = decoded<snapshot_mark>(encoded, "a snapshot record").index;
    expect_entries_up_to(index);
    snapshot_index_ = std::max(snapshot_index_, index);
}

void etcd_log::expect_entries_up_to(std::uint64_t index) const {
    if (index > last_index()) {
        refuse<damage>(
            "the entries {} to {} are neither in the database nor in the log",
            last_index() + 1,
            index
        );
    }
}

std::size_t etcd_log::unconfirmed_count() const {
    return last_index() - std::clamp(committed_index_, applied_index_, last_index());
}

} // namespace conclave::migration
