/// `conclaved import` reads a database of etcd and its log: any bytes are refused, or give a state
/// whose rows pass every check. An input is a database of 4 KiB, then records of the log.
#include "server/core/etcd/kv/messages/wire.hpp"
#include "server/tools/from_etcd/log_replay.hpp"
#include "test/support/memory_tables.hpp"

#include <conclave/checksum.hpp>

#include <algorithm>

namespace {

using namespace conclave;
using namespace conclave::migration;

/// Adds frames and checksums, which a fuzzer cannot guess. Each record of the input has a byte
/// with its type, one with its size, and its content.
bytes framed(bytes_view records) {
    bytes file;
    std::uint32_t checksum = 0;
    while (records.size() >= 2) {
        const bytes_view content = records.substr(2, static_cast<std::uint8_t>(records[1]) % 128U);
        checksum = crc32c(content, checksum);
        bytes record;
        kv::append_field(record, 1, static_cast<std::uint8_t>(records[0]));
        kv::append_field(record, 2, checksum);
        kv::append_field(record, 3, content);
        file += static_cast<char>(record.size()) + bytes(7, '\0') + record;
        file.resize((file.size() + 7) / 8 * 8);
        records.remove_prefix(2 + content.size());
    }
    return file;
}

} // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const bytes_view input{reinterpret_cast<const char*>(data), size};
    const bytes_view file = input.substr(0, 4096);
    const bytes_view records = input.substr(file.size());
    test::memory_tables tables;
    rows::write_buffer buffer{tables};
    key_copy copy{buffer, [] {
                  }};
    try {
        const etcd_database database{file};
        database.copy_keys(copy);
        copy.add_leases(database.leases());
        database.copy_users(copy);
        etcd_log log{database.applied_index()};
        log.read(framed(records), true);
        replay(log, database, copy);
        copy.state().check_rows([] {});
        copy.compact(copy.state().revision());
        copy.state().check_rows([] {});
        member_history members;
        for (const auto& [index, entry] : log.member_entries()) {
            members.apply(index, entry, [&](std::uint64_t id) { return database.has_member(id); });
        }
        log.read(records, true);
    } catch (const refusal&) {
        return 0; // the only error that may occur
    }
    return 0;
}
