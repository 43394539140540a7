/// Files that ZooKeeper starts with start this server, too; where a value is odd, with a warning.
#include "server/configuration/load.hpp"

#include <catch2/catch.hpp>

#include <algorithm>

namespace odd_values_test {

namespace {

using namespace conclave;
using namespace conclave::configuration;
using namespace std::chrono_literals;

loaded parse_line(const std::string& line) {
    return parse("dataDir=/data\nclientPort=2181\nclientPortAddress=*\n" + line + "\n", "zoo.cfg");
}

std::vector<std::string> texts(const loaded& outcome) {
    std::vector<std::string> lines;
    for (const diagnostic& entry : outcome.diagnostics) {
        lines.push_back(to_string(entry));
    }
    return lines;
}

using lines = std::vector<std::string>;

TEST_CASE("odd values: limits of connections below zero are none", "[odd values]") {
    const loaded outcome = parse_line("maxClientCnxns=-1\nmaxCnxns=-5");
    CHECK(texts(outcome).empty());
    CHECK(outcome.values.network.connection_count_max_per_address == 0);
    CHECK(outcome.values.network.connection_count_max == 0);
}

TEST_CASE("odd values: a no-break space at an end of a value is named", "[odd values]") {
    for (const std::string line : {"dataLogDir=\u00a0/log", "tickTime=2000\u00a0"}) {
        CAPTURE(line);
        const lines said = texts(parse_line(line));
        REQUIRE(said.size() == 1);
        CHECK_THAT(said.front(), Catch::Contains("a no-break space (U+00A0) is part of the value"));
    }
}

TEST_CASE("odd values: a server line may end in a semicolon", "[odd values]") {
    const loaded outcome = parse_line("server.1=zk1:2888:3888;");
    CHECK(texts(outcome).empty());
    CHECK_FALSE(outcome.values.members.servers.at(server_id{1}).client);
    CHECK(outcome.values.listeners == std::vector<endpoint>{{"0.0.0.0", 2181}});
}

TEST_CASE("odd values: separators at the end of a server line are passed over", "[odd values]") {
    for (const std::string end : {":", ";;", ";2181;", ";2181:", ";:2181", ";*:2181"}) {
        CAPTURE(end);
        const loaded outcome = parse_line("server.1=zk1:2888:3888" + end);
        CHECK(texts(outcome).empty());
        CHECK(outcome.values.listeners == std::vector<endpoint>{{"0.0.0.0", 2181}});
    }
}

TEST_CASE("odd values: keys with yes and no take everything else for the default", "[odd values]") {
    for (const std::string line : {"skipACL=true", "skipACL=YES", "skipACL=on"}) {
        CAPTURE(line);
        const loaded outcome = parse_line(line);
        CHECK(outcome.usable());
        CHECK(outcome.diagnostics.size() == 1);
        CHECK_FALSE(outcome.values.core.preparation.access.skip_acl);
    }
    for (const std::string line : {"forceSync=false", "forceSync=NO", "forceSync=0"}) {
        CAPTURE(line);
        const loaded outcome = parse_line(line);
        CHECK(outcome.usable());
        CHECK(outcome.diagnostics.size() == 1);
        CHECK(outcome.values.force_sync);
    }
    CHECK(
        texts(parse_line("leaderServes=true")) ==
        lines{"zoo.cfg:4: warning: leaderServes: \"true\" is neither yes nor no; yes is used"}
    );
    CHECK(texts(parse_line("skipACL=NO")).empty());
    CHECK(texts(parse_line("forceSync=")).empty());
}

TEST_CASE("odd values: yes switches the admin endpoint on and no switches it off", "[odd values]") {
    CHECK(
        texts(parse_line("admin.enableServer=yes")) ==
        lines{"zoo.cfg:4: warning: admin.enableServer: \"yes\" is neither true nor false; true is "
              "used"}
    );
    CHECK(parse_line("admin.enableServer=yes").values.admin_enabled);
    CHECK(parse_line("admin.enableServer=on").values.admin_enabled);
    CHECK_FALSE(parse_line("admin.enableServer=no").values.admin_enabled);
}

TEST_CASE("odd values: other switches are on with true only", "[odd values]") {
    const loaded outcome = parse_line("extendedTypesEnabled=yes\nreadonlymode.enabled=1");
    CHECK(outcome.usable());
    CHECK(outcome.diagnostics.size() == 2);
    CHECK_FALSE(outcome.values.core.preparation.extended_types);
    CHECK_FALSE(outcome.values.core.read_only_enabled);
    CHECK(parse_line("extendedTypesEnabled=TRUE").values.core.preparation.extended_types);
}

TEST_CASE("odd values: numbers that nobody reads are replaced", "[odd values]") {
    const loaded outcome = parse_line("jute.maxbuffer=4M\nglobalOutstandingLimit=0");
    CHECK(
        texts(outcome) ==
        lines{
            "zoo.cfg:4: warning: jute.maxbuffer: \"4M\" is not a whole number; 1048575 is used",
            "zoo.cfg:5: warning: globalOutstandingLimit: 0 is outside 1 to 2147483647; 1000 is "
            "used"}
    );
    CHECK(
        parse_line("jute.maxbuffer=2147483647").values.network.limits.frame_size_max == 1U << 30U
    );
    CHECK(parse_line("jute.maxbuffer=0x400000").values.network.limits.frame_size_max == 1U << 22U);
    CHECK(parse_line("minSessionTimeout=-5").values.core.session_timeout_ms_min == 6'000);
}

TEST_CASE("odd values: the last of two lines counts though its value is odd", "[odd values]") {
    const loaded outcome = parse_line("snapCount=5\nsnapCount=many");
    CHECK(outcome.usable());
    CHECK(outcome.values.core.checkpoint.transaction_count_max == 100'000);
}

TEST_CASE("odd values: port 0 stands for any that is free", "[odd values]") {
    const loaded outcome = parse("dataDir=/data\nclientPort=0\nclientPortAddress=*\n", "zoo.cfg");
    CHECK(texts(outcome).empty());
    CHECK(outcome.values.listeners == std::vector<endpoint>{{"0.0.0.0", 0}});
}

TEST_CASE("odd values: an error explains what looks like a shell's", "[odd values]") {
    CHECK(
        texts(parse_line("tickTime=2000 # milliseconds")) ==
        lines{"zoo.cfg:4: error: tickTime: \"2000 # milliseconds\" is not a whole number; a "
              "comment needs a line of its own; after a value, # is part of the value"}
    );
}

TEST_CASE("odd values: paths that look like a shell's get a warning", "[odd values]") {
    const auto first_text = [](const std::string& value) {
        const auto said = texts(parse("dataDir=" + value + "\nclientPortAddress=*\n", "c.cfg"));
        return said.empty() ? std::string{} : said.front();
    };
    CHECK(
        first_text("\"/var/lib/conclave\"") ==
        "c.cfg:1: warning: dataDir: quotes are part of the value; write it without them"
    );
    CHECK(
        first_text("${ZOO_DATA_DIR}") ==
        "c.cfg:1: warning: dataDir: variables are not expanded; write the value itself"
    );
    CHECK(
        first_text("/var/lib/conclave # the data") ==
        "c.cfg:1: warning: dataDir: a comment needs a line of its own; after a value, # is part of "
        "the value"
    );
    CHECK(
        first_text("~/zookeeper") ==
        "c.cfg:1: warning: dataDir: ~ is not expanded, \"~/zookeeper\" is relative to the working "
        "directory"
    );
}

TEST_CASE("odd values: a super user whom no password fits is a warning", "[odd values]") {
    const std::string key = "DigestAuthenticationProvider.superDigest=";
    CHECK(texts(parse_line(key + "super:lK75jTNcA+U9vtVEw5vB51mj/w4=")).empty());
    const lines clear = texts(parse_line(key + "super:hush"));
    REQUIRE(clear.size() == 1);
    CHECK(clear.front().find("no password has this digest") != std::string::npos);
    CHECK(clear.front().find("hush") == std::string::npos);
    const lines quoted = texts(parse_line(key + "\"super:lK75jTNcA+U9vtVEw5vB51mj/w4=\""));
    REQUIRE(quoted.size() == 2);
    CHECK(quoted.front().find("quotes are part of the value") != std::string::npos);
}

} // namespace

} // namespace odd_values_test
