#include "server/sasl/name_mapping.hpp"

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
        "/L"
    );
    const auto read = configuration::name_rules::parse("DEFAULT " + rule);
    REQUIRE_FALSE(read);
    CHECK_THAT(read.error(), Catch::StartsWith("invalid rule at \"" + rule.substr(0, 10)));
}

} // namespace
} // namespace conclave::sasl
