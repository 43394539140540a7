#include "server/core/etcd/kv/messages/wire.hpp"
#include "server/tools/from_etcd/etcd_log.hpp"
#include "server/tools/from_etcd/refusal.hpp"

#include <conclave/checksum.hpp>

#include <catch2/catch.hpp>

namespace conclave::migration {

namespace {

using requests = std::vector<bytes>;

struct log_file {
    std::uint32_t checksum;
    bytes content;

    explicit log_file(std::uint32_t earlier_checksum = 0) : checksum(earlier_checksum) {
        add(4, {});
    }

    log_file& entry(std::uint64_t index, bytes_view request) {
        bytes encoded;
        kv::append_field(encoded, 3, index);
        kv::append_field(encoded, 4, request);
        return add(2, encoded);
    }

    log_file& commit(std::uint64_t index) {
        bytes encoded;
        kv::append_field(encoded, 3, index);
        return add(3, encoded);
    }

    log_file& add(int type, bytes_view data) {
        checksum = crc32c(data, checksum);
        bytes record;
        kv::append_field(record, 1, type);
        kv::append_field(record, 2, checksum);
        kv::append_field(record, 3, data);
        for (unsigned shift = 0; shift < 64; shift += 8) {
            content += static_cast<char>(record.size() >> shift);
        }
        content += record + bytes((8 - record.size() % 8) % 8, '\0');
        return *this;
    }
};

requests requests_in(bytes_view file, bool is_last = true) {
    etcd_log log{0};
    log.read(file, is_last);
    return log.requests();
}

} // namespace

TEST_CASE("etcd_log: entries after the applied one are collected from all files", "[migration]") {
    const log_file first = log_file{77}.entry(5, "applied").entry(6, "a").commit(6);
    etcd_log log{5};
    log.read(first.content, false);
    log.read(log_file{first.checksum}.entry(7, "b").content + bytes(100, '\0'), true);
    CHECK(log.requests() == requests{"a", "b"});
    CHECK(log.unconfirmed_count() == 1);
}

TEST_CASE("etcd_log: an entry of a later leader replaces those from its index on", "[migration]") {
    const log_file file = log_file{}.entry(1, "a").entry(2, "lost").entry(3, "lost").entry(2, "b");
    CHECK(requests_in(file.content) == requests{"a", "b"});
}

TEST_CASE("etcd_log: a missing entry or file is damage", "[migration]") {
    CHECK_THROWS_WITH(
        requests_in(log_file{}.entry(3, "c").content), Catch::Contains("entries 1 to 2")
    );
    etcd_log log{0};
    log.read(log_file{}.entry(1, "a").content, false);
    CHECK_THROWS_AS(log.read(log_file{77}.entry(2, "b").content, true), damage);
}

TEST_CASE("etcd_log: only the last record of the last file may be torn", "[migration]") {
    const bytes whole = log_file{}.entry(1, "a").entry(2, bytes(2000, 'b')).entry(3, "c").content;
    const bytes torn = whole.substr(0, 1024) + bytes(4096, '\0');
    CHECK(requests_in(torn) == requests{"a"});
    CHECK(requests_in(whole.substr(0, 1024)) == requests{"a"});
    CHECK_THROWS_AS(requests_in(torn, false), damage);
    CHECK_THROWS_AS(requests_in(bytes{whole}.replace(600, 100, 100, '\0')), damage);
}

TEST_CASE("etcd_log: the sectors of the last write may be missing in any order", "[migration]") {
    const bytes synced = log_file{}.entry(1, "a").content;
    const bytes whole = log_file{}.entry(1, "a").entry(2, bytes(2000, 'b')).entry(3, "c").content;
    const std::size_t sector = GENERATE(0U, 1U, 2U, 3U);
    const std::size_t begin = std::max(synced.size(), sector * 512);
    const std::size_t size = (sector + 1) * 512 - begin;
    const bytes torn = bytes{whole}.replace(begin, size, size, '\0');
    etcd_log log{0};
    log.read(torn, true);
    CHECK(log.requests() == requests{"a"});
    CHECK(log.torn_offset() == synced.size());
    CHECK_THROWS_AS(requests_in(torn, false), damage);
}

} // namespace conclave::migration
