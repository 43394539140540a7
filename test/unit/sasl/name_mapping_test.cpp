#include "server/ports/sasl/name_mapping.hpp"

#include <catch2/catch.hpp>

namespace conclave::sasl {
namespace {

std::string mapped(
    const std::string& name,
    const std::string& rules,
    bool removes_host = true,
    bool removes_realm = true
) {
    configuration::sasl_options options;
    options.name_rules = rules;
    options.removes_host = removes_host;
    options.removes_realm = removes_realm;
    const auto id = name_mapping{options, "R"}.id_of(name);
    return id ? *id : "rejected";
}

TEST_CASE("names: host and realm are removed on request", "[sasl]") {
    CHECK(mapped("kafka/h@R", "DEFAULT", false, false) == "kafka/h@R");
    CHECK(mapped("kafka/h@R", "DEFAULT", true, false) == "kafka@R");
    CHECK(mapped("kafka/h@R", "DEFAULT", false, true) == "kafka/h");
    CHECK(mapped("kafka/h@R", "DEFAULT") == "kafka");
}

TEST_CASE("names: the first rule that fits counts", "[sasl]") {
    const std::string rules = "RULE:[2:$1@$0](kafka@.*)s/.*/broker/ RULE:[2:$2]\tDEFAULT";
    CHECK(mapped("kafka/h@X", rules, false, false) == "broker/h@X");
    CHECK(mapped("mykafka/h@X", rules) == "h");
    CHECK(mapped("kafka@R", rules) == "kafka");
}

TEST_CASE("names: a name stays whole if no rule gives a simple one", "[sasl]") {
    CHECK(mapped("kafka/h@FOREIGN", "DEFAULT") == "kafka/h@FOREIGN");
    CHECK(mapped("a@R", "RULE:[1:x$1@$0] DEFAULT") == "a@R");
    CHECK(mapped("a@R", "RULE:[1:$1]s/a//") == "a@R");
    CHECK(mapped("a/b", "RULE:[2:x]") == "a/b");
}

TEST_CASE("names: substitutions work as in Java", "[sasl]") {
    CHECK(mapped("a.b.c@R", R"(RULE:[1:$1]s/\./_/)") == "a_b.c");
    CHECK(mapped("a.b.c@R", R"(RULE:[1:$1]s/\./_/g)") == "a_b_c");
    CHECK(mapped("ab@R", R"(RULE:[1:$1]s/(a)(b)/$2\$1$1/)") == "b$1a");
    const std::string quoting = R"(RULE:[1:$1@$0](.*@\QX.Y\E$)s/@\QX.Y\E$//)";
    CHECK(mapped("a@X.Y", quoting) == "a");
    CHECK(mapped("a@XZY", quoting) == "a@XZY");
}

// The expected names are those of ZooKeeper's KerberosName.
TEST_CASE("names: expressions see characters instead of bytes", "[sasl]") {
    CHECK(mapped("jürgen@R", "RULE:[1:$1](j.rgen)s/j./J/") == "Jrgen");
    CHECK(mapped("é漢😀@R", "RULE:[1:$1](.{3})s/(.)/$1-/g") == "é-漢-😀-");
    CHECK(mapped("äöa@R", "RULE:[1:$1]s/[ä]/x/g") == "xöa");
    CHECK(mapped("äa@R", R"(RULE:[1:$1]s/\W/_/g)") == "_a");
}

TEST_CASE("names: bytes that are not UTF-8 stay as they are", "[sasl]") {
    CHECK(mapped("x\xfc\xc3@R", "RULE:[1:$1]s/x/y/") == "y\xfc\xc3");
}

TEST_CASE("names: a group number ends where Java ends it", "[sasl]") {
    CHECK(mapped("ab@R", "RULE:[1:$1]s/(a)/$10/") == "a0b");
    CHECK(mapped("ab@R", "RULE:[1:$1]s/a/<$0>/") == "<a>b");
    CHECK(mapped("ab@R", "RULE:[1:$01]") == "ab");
    CHECK(mapped("aa2b@R", R"(RULE:[1:$1]s/(a)\1\Q2\E/x/)") == "xb");
}

TEST_CASE("names: the search continues one character after an empty match", "[sasl]") {
    CHECK(mapped("aa@R", "RULE:[1:$1]s/a*?/x/g") == "xaxax");
    CHECK(mapped("aa@R", "RULE:[1:$1]s/.*/x/g") == "xx");
    CHECK(mapped("aa@R", "RULE:[1:$1]s/^a/x/g") == "xa");
}

TEST_CASE("names: counts that follow each other do not multiply", "[sasl]") {
    CHECK(mapped("ab.cd@R", R"(RULE:[1:$1]s/(\w){1,255}\.(\w){1,255}.{0,5000}/x/)") == "x");
}

TEST_CASE("names: lookarounds and possessive quantifiers are Java's", "[sasl]") {
    CHECK(mapped("aa@R", "RULE:[1:$1]s/(?!^)a/b/") == "ab");
    CHECK(mapped("aab@R", "RULE:[1:$1]s/(?<=a)a*+b/x/") == "ax");
    CHECK(mapped("\u00e4\u00f6@R", "RULE:[1:$1]s/x*/-/g") == "-\u00e4-\u00f6-");
}

TEST_CASE("names: signs in a character class are Java's", "[sasl]") {
    CHECK(mapped("a-b.c@R", R"(RULE:[1:$1]s/[\w-.]+/x/)") == "x");
    CHECK(mapped("a.b@R", "RULE:[1:$1]s/[.a.]+/x/") == "xb");
    CHECK(mapped("a0b@R", "RULE:[1:$1]s/[.-9]/x/") == "axb");
}

TEST_CASE("names: a search that is given up fails the login", "[sasl]") {
    const std::string name = std::string(40, 'a') + "@R";
    CHECK(mapped(name, "RULE:[1:$1]s/(a*)*[bc]|a*/x/ DEFAULT") == "rejected");
}

TEST_CASE("names: line breaks separate rules", "[sasl]") {
    CHECK(mapped("a@R", "RULE:[2:$2]\r\n DEFAULT\n") == "a");
}

TEST_CASE("names: a principal has at most two parts and 1024 bytes", "[sasl]") {
    CHECK(mapped("a/b/c@R", "DEFAULT") == "rejected");
    CHECK(mapped("a\\@b@R", "DEFAULT") == "rejected");
    CHECK(mapped(std::string(1022, 'a') + "@R", "RULE:[1:$1](.*)s/.*/b/") == "b");
    CHECK(mapped(std::string(1023, 'a') + "@R", "DEFAULT") == "rejected");
}

TEST_CASE("names: an invalid rule is named", "[sasl]") {
    const std::string rule = GENERATE(
        "default",
        "RULE:[1:$1",
        "RULE:[x:$1]",
        "RULE:[1:$2]",
        "RULE:[1:$1]([a)",
        "RULE:[1:$1]s/a/b",
        "RULE:[1:$1](\\p{L})",
        "RULE:[1:$1]([a&&b])",
        "RULE:[1:$1]([a-c[m-p]])",
        "RULE:[1:$1]([[:alpha:]]+)",
        "RULE:[1:$1]([]a])",
        "RULE:[1:$1](a{4294967297})",
        "RULE:[1:$1](a{1,18446744073709551618})",
        "RULE:[1:$1]s/(a)\\4294967297/b/",
        "RULE:[1:$1](\\0101)",
        "RULE:[1:$1]s/a{,3}/b/",
        "RULE:[1:$10]",
        "RULE:[1:$1]s/a/$1/",
        "RULE:[1:$1]s/a/$&/",
        "RULE:[1:$1]s/a/b\\/",
        "RULE:[1:$1]s/(?i)a/b/",
        "/L"
    );
    const auto read = configuration::name_rules::parse("DEFAULT " + rule);
    REQUIRE_FALSE(read);
    CHECK_THAT(read.error(), Catch::StartsWith("invalid rule at \"" + rule.substr(0, 10)));
}

} // namespace
} // namespace conclave::sasl
