#include "server/disk/archive/bolt_writer.hpp"
#include "server/tools/from_etcd/bolt_file.hpp"
#include "server/tools/from_etcd/stored_fields.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include <map>

namespace conclave::migration {

namespace {

using archive::bolt_writer;
using bucket_rows = std::map<bytes, bytes>;

bucket_rows numbered_rows(std::size_t count, std::size_t key_size, std::size_t value_size) {
    bucket_rows rows;
    for (std::size_t index = 0; index < count; ++index) {
        rows[fmt::format("{:0{}}", index, key_size)] = bytes(value_size, static_cast<char>(index));
    }
    return rows;
}

bytes bolt_file_of(const bucket_rows& rows) {
    bytes pages;
    bolt_writer writer{pages};
    writer.end_bucket("empty");
    for (const auto& [key, value] : rows) {
        writer.add(key, value);
    }
    writer.end_bucket("filled");
    writer.finish();
    return bolt_writer::beginning(writer.page_count()) + pages;
}

bucket_rows rows_in(bytes_view file, bytes_view bucket) {
    bucket_rows rows;
    bolt_file{file}.for_each(bucket, [&](bytes_view key, bytes_view value) {
        rows.emplace(key, value);
    });
    return rows;
}

/// The number of children of each branch page.
std::vector<int> branch_widths(bytes_view file) {
    std::vector<int> widths;
    while (!file.empty()) {
        if (little_endian<std::uint16_t>(file, 8) == 1) {
            widths.push_back(little_endian<std::uint16_t>(file, 10));
        }
        file.remove_prefix((1 + little_endian<std::uint32_t>(file, 12)) * bolt_writer::page_size);
    }
    return widths;
}

} // namespace

TEST_CASE("bolt_writer: trees of each shape are read and have no lone child", "[migration]") {
    // A leaf has one of these rows and a branch up to seven, so the trees get four levels.
    for (std::size_t count = 0; count < 60; ++count) {
        CAPTURE(count);
        const bucket_rows rows = numbered_rows(count, 500, 3500);
        const bytes file = bolt_file_of(rows);
        CHECK((rows_in(file, "filled") == rows));
        CHECK(rows_in(file, "empty").empty());
        CHECK_THAT(branch_widths(file), !Catch::VectorContains(1));
    }
}

TEST_CASE("bolt_writer: values of any size leave little padding", "[migration]") {
    const std::size_t size = GENERATE(100U, 1400U, 2100U, 4044U, 4100U, 1'000'000U);
    CAPTURE(size);
    const bucket_rows rows = numbered_rows(2'000'000 / size, 20, size);
    const bytes file = bolt_file_of(rows);
    CHECK((rows_in(file, "filled") == rows));
    CHECK(file.size() < rows.size() * (16 + 20 + size) * 6 / 5);
}

} // namespace conclave::migration
