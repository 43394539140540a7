#include "client/shell/subtree_file.hpp"

#include <catch2/catch.hpp>

#include <sstream>
#include <vector>

namespace subtree_file_test {

using namespace conclave;
using namespace conclave::shell;

namespace {

constexpr std::string_view head = R"({"format": "conclave-subtree", "version": 1, "nodes": [)";
constexpr std::string_view node_a =
    R"({"path": "a", "mode": "persistent", "acl": [], "data": null})";

struct reading {
    std::vector<filed_node> nodes;
    outcome<> done;
};

reading read(const std::string& text) {
    reading made;
    std::istringstream file{text};
    made.done = read_subtree_file(file, "app.json", [&](filed_node node) -> outcome<> {
        made.nodes.push_back(std::move(node));
        return {};
    });
    return made;
}

std::string complaint(const std::string& text) {
    const reading made = read(text);
    REQUIRE_FALSE(made.done);
    return made.done.error().text;
}

std::string with_nodes(std::string_view nodes) {
    return std::string{head} + std::string{nodes} + "]}";
}

/// ASCII as Windows saves "Unicode".
std::string as_utf16(std::string_view text) {
    std::string saved = "\xff\xfe";
    for (const char each : text) {
        saved += each;
        saved += '\0';
    }
    return saved;
}

} // namespace

TEST_CASE("subtree file: what is written is read again", "[shell][subtree-file]") {
    filed_node node;
    node.path = "a/b";
    node.contents.data = "\xff";
    node.contents.access = {client::acl_entry{31, "digest", "bob:hash"}};
    std::ostringstream file;
    subtree_file_writer writer{file, "/root"};
    REQUIRE(write_node(writer, node));
    REQUIRE(write_node(writer, node));
    writer.finish();
    const auto made = read(file.str());
    REQUIRE(made.done);
    REQUIRE(made.nodes.size() == 2);
    CHECK(made.nodes[1].path == "a/b");
    CHECK(made.nodes[1].contents.data == "\xff");
    CHECK(made.nodes[1].contents.access == node.contents.access);
}

TEST_CASE("subtree file: the encoding that is marked does not matter", "[shell][subtree-file]") {
    const std::string text = with_nodes(node_a);
    for (const std::string& saved : {text, "\xef\xbb\xbf" + text, as_utf16(text)}) {
        const auto made = read(saved);
        REQUIRE(made.done);
        REQUIRE(made.nodes.size() == 1);
        CHECK(made.nodes.front().path == "a");
    }
    CHECK(
        complaint(as_utf16(text) + "x") ==
        "app.json is marked as UTF-16, but is damaged or cut off at byte 236: save it again, best "
        "as UTF-8"
    );
}

TEST_CASE("subtree file: members may come in any order", "[shell][subtree-file]") {
    const std::string node{node_a};
    const std::string others = R"("other": [{"path": 1}], "root": {"nodes": [7]})";
    CHECK(read(
              R"({"nodes": [)" + node + "], " + others +
              R"(, "version": 1, "format": "conclave-subtree"})"
    )
              .done);
    CHECK(
        read(R"({"format": "conclave-subtree", )" + others + R"(, "nodes": [], "version": 1})").done
    );
}

TEST_CASE("subtree file: other documents are refused", "[shell][subtree-file]") {
    const auto* const other = "app.json was not written by export, or its beginning is missing";
    CHECK(complaint("[]") == other);
    CHECK(complaint("7") == other);
    CHECK(complaint(R"({"nodes": [{"id": 1}]})") == other);
    CHECK(complaint(R"({"format": 1, "version": 1, "nodes": []})") == other);
    CHECK(complaint(R"({"format": "conclave-subtree", "version": 1})") == other);
    const auto* const newer =
        "app.json was written by another version of export: import it with that version";
    CHECK_THAT(
        complaint(R"({"format": "conclave-subtree", "version": "1", "nodes": []})"),
        Catch::StartsWith("app.json: the version is missing or not a number")
    );
    CHECK(complaint(R"({"format": "conclave-subtree", "version": 2, "nodes": [{}]})") == newer);
}

TEST_CASE("subtree file: a wrong node is named with its place", "[shell][subtree-file]") {
    CHECK(
        complaint(with_nodes("\n" + std::string{node_a} + ",\n []")) ==
        "app.json, line 3: node 2 of the file: expected an object with the members path, "
        "mode, acl and data"
    );
    CHECK(
        complaint(with_nodes("\n\n{\"path\": \"a//b\",\n\"acl\": [], \"data\": null}")) ==
        "app.json, line 4: node 1 of the file: the path is invalid"
    );
}

TEST_CASE("subtree file: an absolute path is corrected", "[shell][subtree-file]") {
    CHECK_THAT(
        complaint(with_nodes(R"({"path": "/payments", "acl": [], "data": null})")),
        Catch::EndsWith(
            "the path \"/payments\" must be relative to the root of the subtree: \"payments\""
        )
    );
}

TEST_CASE("subtree file: a wrong mode is shown", "[shell][subtree-file]") {
    CHECK(complaint(with_nodes(R"({"path": "a", "mode": "Persistent", "acl": [], "data": null})"))
              .ends_with("node 1 of the file: the mode is \"Persistent\"; expected \"persistent\", "
                         "\"ephemeral\", \"container\" or \"ttl\""));
    CHECK(
        complaint(with_nodes(R"({"path": "a", "acl": [], "data": null})"))
            .find("the mode is missing; expected ") != std::string::npos
    );
}

TEST_CASE("subtree file: an error of JSON is shown with its place", "[shell][subtree-file]") {
    const std::string node{node_a};
    const auto [text, says] = GENERATE_COPY(table<std::string, std::string>(
        {{"", "line 1, column 1: syntax error while parsing value - unexpected end of input"},
         {with_nodes("\n" + node + ",\n"),
          "line 3, column 1: syntax error while parsing value - unexpected ']'"},
         {with_nodes(node + "\n" + node),
          "line 2, column 1: syntax error while parsing array - unexpected '{'"},
         {"// ours\n" + with_nodes(node),
          "line 1, column 1: syntax error while parsing value - invalid literal"},
         {with_nodes("{\"path\": \"gr\xfc\xdf\""), "ill-formed UTF-8 byte; last read: '\"gr\\xfc'"},
         {as_utf16(with_nodes(node)).substr(2), "it contains NUL bytes; save it as UTF-8"},
         {with_nodes(node) + "{", "expected end of input"}}
    ));
    CHECK_THAT(
        complaint(text), Catch::StartsWith("app.json is not valid JSON: ") && Catch::Contains(says)
    );
}

TEST_CASE("subtree file: a file that was cut off anywhere is refused", "[shell][subtree-file]") {
    const std::string text = with_nodes(node_a);
    for (std::size_t size = 1; size < text.size(); ++size) {
        INFO(text.substr(0, size));
        CHECK(complaint(text.substr(0, size)).starts_with("app.json is not valid JSON: "));
    }
}

TEST_CASE("subtree file: a failure of the callback ends the reading", "[shell][subtree-file]") {
    std::istringstream file{with_nodes(std::string{node_a} + "," + std::string{node_a})};
    std::size_t count = 0;
    const auto done = read_subtree_file(file, "app.json", [&](const filed_node&) -> outcome<> {
        ++count;
        return failed_because("enough");
    });
    REQUIRE_FALSE(done);
    CHECK(done.error().text == "enough");
    CHECK(count == 1);
}

TEST_CASE("subtree file: a list that JSON cannot hold is named", "[shell][subtree-file]") {
    filed_node node;
    node.path = "a";
    node.contents.access = {client::acl_entry{31, "digest", "\xff:hash"}};
    std::ostringstream file;
    subtree_file_writer writer{file, "/root"};
    const auto added = write_node(writer, node);
    REQUIRE_FALSE(added);
    CHECK(added.error().text.find("/a: ") == 0);
}

} // namespace subtree_file_test
