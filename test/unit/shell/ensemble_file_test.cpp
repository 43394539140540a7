#include "client/shell/ensemble_file.hpp"

#include <catch2/catch.hpp>

using namespace conclave::shell;

namespace {

ensemble_file must_parse(std::string_view text) {
    return parse_ensembles(text, "config", "/home/bob").value();
}

/// The value of the only setting of the only ensemble.
std::string value_in(std::string_view line) {
    return must_parse("[a]\n" + std::string{line}).ensembles.at(0).settings.at(0).value;
}

} // namespace

TEST_CASE("ensemble file: sections name ensembles", "[shell][ensembles]") {
    const ensemble_file file = must_parse("# mine\n"
                                          "[prod]\n"
                                          "servers = zk1:2181,zk2:2181\n"
                                          "production = true\n"
                                          "\n"
                                          "[test]\n"
                                          "token-file = ~/token\n");
    REQUIRE(file.ensembles.size() == 2);
    const named_ensemble* const prod = file.find("prod");
    REQUIRE(prod != nullptr);
    CHECK(prod->settings.at(0).key == "server");
    CHECK(prod->settings.at(0).value == "zk1:2181,zk2:2181");
    CHECK(prod->settings.at(1).key == "production");
    REQUIRE(file.find("test") != nullptr);
    CHECK(file.find("test")->settings.at(0).key == "token-file");
    CHECK(file.find("test")->settings.at(0).value == "/home/bob/token");
    CHECK(file.find("other") == nullptr);
}

TEST_CASE("ensemble file: quotes and comments after values are dropped", "[shell][ensembles]") {
    CHECK(value_in("server = \"zk1:2181\"  # the first") == "zk1:2181");
    CHECK(value_in("server = zk1:2181 # the first") == "zk1:2181");
    CHECK(value_in("auth = digest:bob:a#b") == "digest:bob:a#b");
    CHECK(value_in("auth = 'digest:bob:a #b'") == "digest:bob:a #b");
    CHECK(value_in("auth = digest:bob:a=b") == "digest:bob:a=b");
}

TEST_CASE("ensemble file: a key may be repeated, and a name may have dots", "[shell][ensembles]") {
    const ensemble_file file = must_parse("[eu.prod]\nauth = a:b\nauth = c:d, e\n");
    REQUIRE(file.find("eu.prod") != nullptr);
    CHECK(file.find("eu.prod")->settings.at(0).value == "a:b");
    CHECK(file.find("eu.prod")->settings.at(1).value == "c:d, e");
}

TEST_CASE("ensemble file: a section may have spaces and a comment", "[shell][ensembles]") {
    for (const std::string line : {"[prod]# live", "[ prod ] ; live", "[prod] # key=\"x\""}) {
        CAPTURE(line);
        CHECK(must_parse(line + "\nservers = p:1").find("prod") != nullptr);
    }
}

TEST_CASE("ensemble file: no mistake selects other servers", "[shell][ensembles]") {
    const auto [text, says] = GENERATE(table<std::string, std::string>(
        {{"[default]\nservers = d:1\n#[prod]\nservers = p:1",
          "section [default]: servers is set twice"},
         {"[a]\nservers = d:1\n[b]\n[a]\nserver = p:1", "section [a]: server is set twice"},
         {"# mine\nservers = p:1", "config:2: expected a section"},
         {"[a]\nservers: p:1", "config:2: expected a section"},
         {"[a]\nservers", "config:2: expected a section"},
         {"[a]\n\n[b\nservers = p:1", "config:3: expected a section"}}
    ));
    const auto read = parse_ensembles(text, "config", "");
    REQUIRE_FALSE(read);
    CHECK_THAT(read.error().text, Catch::Contains(says));
}
