#include "server/configuration/binary_file.hpp"

#include <catch2/catch.hpp>

#include <random>

namespace conclave::configuration {

TEST_CASE("binary file: a compressed file or an archive is called by its format", "[properties]") {
    CHECK_THAT(objection_to_binary_file("\x1f\x8b\x08"), Catch::Contains("gzip"));
    CHECK_THAT(objection_to_binary_file("PK\x03\x04"), Catch::Contains("zip"));
    CHECK_THAT(
        objection_to_binary_file("member/" + bytes(250, '\0') + "ustar" + '\0'),
        Catch::Contains("tar")
    );
}

TEST_CASE("binary file: random bytes and sparse pages are not text", "[properties]") {
    std::mt19937 random{GENERATE(1U, 2U, 3U)};
    bytes content;
    while (content.size() < 2000) {
        content += static_cast<char>(random());
    }
    CHECK_THAT(objection_to_binary_file(content), Catch::Contains("binary data"));
    CHECK_THAT(objection_to_binary_file(bytes(16, '\0') + "\xed"), Catch::Contains("binary data"));
}

TEST_CASE("binary file: text may have stray control characters or be wide", "[properties]") {
    const bytes text = "dataDir=/var/lib/caf\xc3\xa9\r\n";
    bytes wide;
    for (const char each : bytes_view{"dataDir=/data\n"}) {
        wide += {each, '\0'};
    }
    for (const bytes& each :
         {bytes{},
          text,
          text + "\x1a",
          '\x01' + text,
          text + bytes(900, '\0'),
          wide,
          "\xff\xfe" + wide}) {
        CHECK(objection_to_binary_file(each).empty());
    }
}

} // namespace conclave::configuration
