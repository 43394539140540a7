#include "server/ports/admin/routing/api_json.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

namespace conclave::admin {

TEST_CASE("api json: the nesting of a body is bounded", "[admin][json]") {
    const auto nested = [](std::size_t depth) {
        return bytes(depth, '[') + bytes(depth, ']');
    };
    CHECK(parse_body(nested(9)));
    CHECK_FALSE(parse_body(nested(10)));
    CHECK_FALSE(parse_body(nested(1'000'000)));
    CHECK(parse_body(R"(["\"[[[[[[[[[[", "\\"])"));
    CHECK_FALSE(parse_body(R"(["\\", "]]]]", )" + nested(9) + "]"));
}

TEST_CASE("api json: a number beyond the range of double is no JSON", "[admin][json]") {
    CHECK_FALSE(parse_body(R"({"version": 1e999})"));
}

// In quadratic time, this would pass the time limit of the test program.
TEST_CASE("api json: a body may have a long array of objects", "[admin][json]") {
    constexpr std::size_t count = 300'000;
    bytes body = "[{}";
    for (std::size_t index = 1; index < count; ++index) {
        body += ",{}";
    }
    CHECK(parse_body(body + "]").value().size() == count);
}

} // namespace conclave::admin
