#include <conclave/jaas_file.hpp>

#include <catch2/catch.hpp>

namespace conclave::jaas {
namespace {

/// Returns a section `Server` that has the options in its third line.
std::string section_with(const std::string& options) {
    return "Server {\r\n org.apache.zookeeper.server.auth.DigestLoginModule REQUIRED\n" + options +
           "\n};\n";
}

std::string value_of_a(const std::string& options) {
    return read_section(section_with(options), "Server")->at(0).option("a");
}

std::string problem_in(const std::string& content) {
    const auto read = read_section(content, "Server");
    return read ? "none" : to_string(read.error(), "f");
}

TEST_CASE("jaas: values are words or quoted texts with escapes", "[jaas]") {
    CHECK(value_of_a("a=süß-1.$_;") == "süß-1.$_");
    CHECK(value_of_a(R"("a" = "x/*;}\"\\\n\t\101\374\q";)") == "x/*;}\"\\\n\tAüq");
    CHECK(value_of_a(R"(a="${";)") == "${");
}

TEST_CASE("jaas: the last of two equal options counts", "[jaas]") {
    CHECK(value_of_a("a=first a=last;") == "last");
}

TEST_CASE("jaas: comments are skipped", "[jaas]") {
    CHECK(value_of_a("a=/* a=x\n */ y // a=x\n / a=x\n;") == "y");
}

TEST_CASE("jaas: other sections may contain any module and properties", "[jaas]") {
    const std::string other = "\xef\xbb\xbf\"Other\" { x.Y optional a=\"${user.home}\"; };\n";
    CHECK(read_section(other, "Server")->empty());
    CHECK(read_section(other + section_with(";"), "Server")->at(0).line == 3);
}

TEST_CASE("jaas: a mistake is reported with its line and without the value", "[jaas]") {
    const std::pair<std::string, std::string> cases[] = {
        {section_with("a=2hush;"), "f:3: expected a value in double quotes"},
        {section_with("a='hush';"), "f:3: expected a value in double quotes"},
        {section_with("a=“hush”;"), "f:3: replace the typographic quotes"},
        {section_with("a=/hush;"), "f:3: a path needs double quotes"},
        {section_with("a=\"hush;"), "f:3: a closing double quote is missing"},
        {section_with("a=my hush;"), "f:3: expected = after"},
        {section_with("a@b=hush;"), "f:3: expected = after"},
        {section_with("a/b=hush;"), "f:3: expected = after"},
        {section_with("a=hush, b=c;"), "f:3: expected the name of an option"},
        {section_with("a=hush"), "f:4: expected the name of an option, or ;"},
        {section_with("a=b;hush;"), "f:3: expected required"},
        {section_with("a=\"${hush}\";"), "f:3: Java properties"},
        {section_with("/* hush"), "f:3: this comment has no closing"},
        {"Server { x.Y needed; };", "f:1: expected required"},
        {"Server { x.Y required; };", "f:1: the login module x.Y is not supported"},
        {"A {}\n\nB {};", "f:1: expected ; after }"},
        {"A {", "f:1: expected }"},
        {"A {};\rA {};", "f:2: there are two sections A"},
        {"# hush", "f:1: expected the name of a section"},
        {"\xff\xfeS", "f: the file is marked as UTF-16"},
        {std::string(file_size_max + 1, ' '), "f: the file is larger"}};
    for (const auto& [content, message] : cases) {
        CHECK_THAT(problem_in(content), Catch::StartsWith(message) && !Catch::Contains("hush"));
    }
}

TEST_CASE("jaas: a location may be a URL", "[jaas]") {
    CHECK(path_of(GENERATE("/x", "=/x", "file:/x", "file:///x", "FILE:/x")) == "/x");
}

} // namespace
} // namespace conclave::jaas
