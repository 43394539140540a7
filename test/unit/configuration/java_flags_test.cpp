/// Settings in the variables for Java's flags do not disappear in silence.
#include "server/configuration/java_flags.hpp"
#include "server/configuration/java_options.hpp"
#include "test/unit/configuration/scratch_directory.hpp"

#include <catch2/catch.hpp>

#include <cstdlib>
#include <fstream>

namespace conclave::configuration::java_flags_test {

namespace {

/// Returns the warnings about one variable, for a file that sets `skipACL`.
std::vector<std::string> warnings_for(const std::string& variable, const char* flags) {
    origins given{"zoo.cfg"};
    given.set("skipACL", {"zoo.cfg", 1});
    report out;
    ::setenv(variable.c_str(), flags, 1);
    check_java_flags(given, {"zoo.cfg", 0}, out);
    ::unsetenv(variable.c_str());
    std::vector<std::string> found;
    for (const diagnostic& each : out.entries()) {
        if (each.text.find(" " + variable + " ") != std::string::npos) {
            found.push_back(to_string(each));
        }
    }
    return found;
}

} // namespace

TEST_CASE("java flags: a warning names the settings without their values", "[configuration]") {
    const std::string variable = GENERATE("KAFKA_OPTS", "SERVER_JVMFLAGS", "JVMFLAGS");
    const char* const flags = " -Xmx1g -Dzookeeper.ssl.keyStore.password=secret\n"
                              "\t'-Djute.maxbuffer=1' -Djute.maxbuffer=2 -Dzookeeper.skipACL=yes";
    CHECK(
        warnings_for(variable, flags) ==
        std::vector<std::string>{
            "zoo.cfg: warning: the environment variable " + variable +
            " has no effect on this server, which ignores -Dzookeeper.ssl.keyStore.password, "
            "-Djute.maxbuffer; write the settings that you need into the configuration file, "
            "without the prefixes \"-D\" and \"zookeeper.\""}
    );
}

TEST_CASE("java flags: those of the JVM and those in the file give no warning", "[configuration]") {
    CHECK(warnings_for("KAFKA_OPTS", "-Xmx1g -D -Dlog4j.configuration=x -Dzookeeper.skipACL=yes")
              .empty());
    CHECK(warnings_for("KAFKA_OPTS", "").empty());
}

TEST_CASE("java flags: a restriction that would be lost is an error", "[configuration]") {
    const auto level_of = [](const char* flags) {
        const std::vector<std::string> found = warnings_for("KAFKA_OPTS", flags);
        REQUIRE(found.size() == 1);
        return found.front().substr(0, found.front().find(": the"));
    };
    CHECK(level_of("-Dzookeeper.sessionRequireClientSASLAuth=true") == "zoo.cfg: error");
    CHECK(level_of("-Dzookeeper.enforce.auth.schemes=sasl") == "zoo.cfg: error");
    CHECK(level_of("@/no/such/file") == "zoo.cfg: error");
    CHECK(level_of("-Dzookeeper.ssl.crl=False") == "zoo.cfg: warning");
    CHECK(level_of("-Djava.security.auth.login.config=client.conf") == "zoo.cfg: warning");
}

TEST_CASE("java options: a variable is split at white space outside of quotes", "[configuration]") {
    CHECK(
        split_java_options(" -Da=1\n\t-Db='x \"y'z\r\n\"-Dc=#\\n\"") ==
        std::vector<std::string>{"-Da=1", "-Db=x \"yz", "-Dc=#\\n"}
    );
}

TEST_CASE("java options: files are read in place as Java 17 reads them", "[configuration]") {
    const testing::scratch_directory folder;
    const std::filesystem::path root = folder.path;
    std::ofstream{root / "vm"} << "-Dv='1 2'\n";
    std::ofstream{root / "arguments"}
        << "# -Dno=1\r\n-Da=1#x\n-Db=\"x y\\tz\\\n   w\"q # c\n-Dc=\"open\n-Dd=a\\b -De='#'\n"
           "-XX:VMOptionsFile=vm @nested\n";
    java_options options{[&](const std::filesystem::path& file) {
        return root / file;
    }};
    options.add_arguments(split_java_options("@arguments @gone @@a --disable-@files @vm"));
    CHECK(
        options.words ==
        std::vector<std::string>{
            "-Db=x y\tzwq",
            "-Dc=open",
            "-Dd=a\\b",
            "-De=#",
            "-Dv=1 2",
            "@nested",
            "@@a",
            "--disable-@files",
            "@vm"}
    );
    CHECK(options.files == std::vector<std::string>{"arguments", "vm"});
    CHECK(options.unread_files == std::vector<std::string>{"gone"});
}

} // namespace conclave::configuration::java_flags_test
