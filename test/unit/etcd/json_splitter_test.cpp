#include "server/ports/etcd/json_splitter.hpp"

#include <catch2/catch.hpp>

#include <vector>

namespace conclave::etcd {

namespace {

/// Gives the text in pieces of `size` bytes.
std::vector<bytes> documents_in(bytes_view text, std::size_t size) {
    json_splitter splitter;
    std::vector<bytes> found;
    const auto take_all = [&] {
        while (auto document = splitter.take()) {
            found.push_back(*std::move(document));
        }
    };
    for (; !text.empty(); text.remove_prefix(std::min(size, text.size()))) {
        splitter.append(text.substr(0, size));
        take_all();
    }
    splitter.finish();
    take_all();
    return found;
}

} // namespace

TEST_CASE("json_splitter: documents end where their brackets close", "[etcd][json]") {
    const bytes_view text = " {\"a\":[1,{}]}{\"b\":2}\n\t[3] null \"x}\" 4";
    const std::vector<bytes> expected{"{\"a\":[1,{}]}", "{\"b\":2}", "[3]", "null ", "\"x}\"", "4"};
    for (std::size_t size = 1; size <= text.size(); ++size) {
        CHECK(documents_in(text, size) == expected);
    }
}

TEST_CASE("json_splitter: brackets and escaped quotes in strings do not count", "[etcd][json]") {
    const bytes first = R"({"a\"}":"\\",")" + bytes{"\0}", 2} + R"(":"x\\\"]"})";
    for (std::size_t size = 1; size <= first.size() + 2; ++size) {
        CHECK(documents_in(first + "{}", size) == std::vector<bytes>{first, "{}"});
    }
}

TEST_CASE("json_splitter: an incomplete document waits for its rest", "[etcd][json]") {
    json_splitter splitter;
    splitter.append("{\"a\":");
    CHECK_FALSE(splitter.take());
    CHECK(splitter.size() == 5);
    splitter.finish();
    CHECK(splitter.take() == "{\"a\":");
    CHECK_FALSE(splitter.take());
}

TEST_CASE("json_splitter: there is no document in white space", "[etcd][json]") {
    CHECK(documents_in(" \r\n\t ", 2).empty());
    CHECK(documents_in("", 1).empty());
}

TEST_CASE("json_splitter: a closing bracket too many is a document of its own", "[etcd][json]") {
    CHECK(documents_in("{}}{}", 5) == std::vector<bytes>{"{}", "}", "{}"});
}

} // namespace conclave::etcd
