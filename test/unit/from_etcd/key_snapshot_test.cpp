#include "server/disk/archive/key_snapshot.hpp"

#include <catch2/catch.hpp>

namespace conclave::archive {

namespace {

using namespace std::string_literals;

/// The example of docs/formats/key-snapshot.md, without its checksum.
bytes example_content() {
    bytes content = "conclave-keys\n\0\0\0\1\x08\0\0\0\x09\0\0\0\0\0\0\0\7k\0\0\0\0"s;
    content.resize(snapshot_block_size);
    return content;
}

/// The keys of the rows, or the error.
bytes read_with_checksum(const bytes& content) {
    sha256 hash;
    hash.add(content);
    bytes keys;
    const auto read =
        read_key_snapshot(content + hash.finish(), [&](rows::table, bytes_view key, bytes_view) {
            keys += key;
        });
    return read ? keys : read.error();
}

} // namespace

TEST_CASE("key_snapshot: the example of the format is read", "[migration]") {
    CHECK(read_with_checksum(example_content()) == "\0\0\0\0\0\0\0\7k"s);
}

TEST_CASE("key_snapshot: a later version and a row of another table are refused", "[migration]") {
    CHECK_THAT(
        read_with_checksum(example_content().replace(17, 1, "\2")), Catch::Contains("later version")
    );
    CHECK_THAT(
        read_with_checksum(example_content().replace(18, 1, "\1")), Catch::Contains("damaged")
    );
}

} // namespace conclave::archive
