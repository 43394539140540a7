/// Lines that protect something are not passed over.
#include "server/configuration/load.hpp"

#include <catch2/catch.hpp>

#include <algorithm>

namespace protection_test {

namespace {

using namespace conclave::configuration;

loaded parse_line(const std::string& line) {
    return parse("dataDir=/data\nclientPort=2181\nclientPortAddress=*\n" + line + "\n", "zoo.cfg");
}

std::string only_text(const std::string& line) {
    const loaded outcome = parse_line(line);
    REQUIRE(outcome.diagnostics.size() == 1);
    return to_string(outcome.diagnostics.front());
}

TEST_CASE("protection: a demand for proof between servers is refused", "[protection]") {
    for (const std::string key : {"learnerRequireSasl", "serverRequireSasl"}) {
        CAPTURE(key);
        const std::string line = "quorum.auth." + key + "=true";
        CHECK_FALSE(parse_line(line).usable());
        CHECK(
            only_text(line) ==
            "zoo.cfg:4: error: quorum.auth." + key +
                ": SASL is for clients only, so any server could join without "
                "authentication; remove the quorum.auth lines and set sslQuorum=true: servers then "
                "authenticate each other by certificates"
        );
        CHECK(parse_line("quorum.auth." + key + "=false").diagnostics.empty());
    }
}

TEST_CASE("protection: proof that servers may offer is a warning", "[protection]") {
    CHECK(parse_line("quorum.auth.enableSasl=true").usable());
    CHECK(only_text("quorum.auth.enableSasl=true").starts_with("zoo.cfg:4: warning: "));
    CHECK(parse_line("quorum.auth.enableSasl=false").diagnostics.empty());
}

TEST_CASE("protection: sslQuorum is not advised if it is set", "[protection]") {
    const std::string tls = "\nsslQuorum=true\nssl.quorum.keyStore.location=/k\n"
                            "ssl.quorum.trustStore.location=/t";
    const std::string advice = ": SASL is for clients only; remove the quorum.auth lines: "
                               "sslQuorum=true already authenticates servers by certificates";
    CHECK(
        only_text("quorum.auth.enableSasl=true" + tls) ==
        "zoo.cfg:4: note: quorum.auth.enableSasl" + advice
    );
    CHECK(
        only_text("quorum.auth.serverRequireSasl=true" + tls) ==
        "zoo.cfg:4: error: quorum.auth.serverRequireSasl" + advice
    );
    CHECK_THAT(
        only_text("quorum.auth.enableSasl=true\nportUnification=true" + tls),
        Catch::Contains("warning: ") && Catch::Contains("only once portUnification is off")
    );
}

TEST_CASE("protection: a flag has the prefix as in ZooKeeper", "[protection]") {
    const std::vector<std::string> flags{"zookeeper.skipACL=yes", "zookeeper.forceSync=no"};
    const loaded outcome = parse("dataDir=/data\nclientPort=2181\n", "zoo.cfg", {false, flags});
    CHECK(outcome.usable());
    CHECK(outcome.values.core.preparation.access.skip_acl);
}

TEST_CASE(
    "protection: a prefix that disarms a line in ZooKeeper is an error here", "[protection]"
) {
    CHECK(
        only_text("zookeeper.skipACL=yes") ==
        "zoo.cfg:4: error: zookeeper.skipACL: ZooKeeper ignores this line because of its prefix; "
        "write skipACL=yes if every client may read and change every node, otherwise remove the "
        "line"
    );
    CHECK(
        only_text("zookeeper.forceSync=no") ==
        "zoo.cfg:4: error: zookeeper.forceSync: ZooKeeper ignores this line because of its prefix; "
        "write forceSync=no if a power failure may lose acknowledged changes, otherwise remove the "
        "line"
    );
}

TEST_CASE("protection: other keys may have the prefix", "[protection]") {
    CHECK(parse_line("zookeeper.skipACL=no").diagnostics.empty());
    CHECK(parse_line("zookeeper.forceSync=yes").diagnostics.empty());
    const loaded outcome = parse_line("zookeeper.snapCount=5");
    CHECK(outcome.diagnostics.empty());
    CHECK(outcome.values.core.checkpoint.transaction_count_max == 5);
}

TEST_CASE("protection: its details turn it on unless a line turns it off", "[protection]") {
    const std::string schemes = "enforce.auth.schemes=digest\n";
    CHECK(parse_line(schemes).values.enforce_auth_enabled);
    CHECK_FALSE(parse_line(schemes + "enforce.auth.enabled=false").values.enforce_auth_enabled);
    CHECK_FALSE(parse_line("enforce.auth.schemes=x509").usable());
    CHECK(parse_line("audit.logFile=/a").values.core.is_audited);
    CHECK_FALSE(parse_line("audit.logFile=/a\naudit.enable=false").values.core.is_audited);
    CHECK(parse_line("ensembleAuthName=a").values.core.authentication.has_ensemble_scheme);
}

TEST_CASE("protection: a setting is refused until its other half is there", "[protection]") {
    const std::string stores = "ssl.keyStore.location=/k\nssl.trustStore.location=/t\n";
    const std::string tls = stores + "secureClientPort=2281\n";
    const std::string etcd_tls = stores + "etcd.secureClientPort=2379\n";
    const std::string peers =
        "server.1=a:1:2\nstandaloneEnabled=false\n"
        "ssl.quorum.keyStore.location=/k\nssl.quorum.trustStore.location=/t\n";
    const std::string jaas = "java.security.auth.login.config=f\n";

    struct half {
        std::string line;
        std::string idle_with;
        std::string completed_by;
    };

    const half halves[] = {
        {"enforce.auth.schemes=digest",
         jaas + "sessionRequireClientSASLAuth=true",
         "sessionRequireClientSASLAuth=false"},
        {"ssl.clientAuth=need", stores, tls},
        {"ssl.trustStore.location=/t",
         "ssl.keyStore.location=/k\netcd.secureClientPort=2379",
         "etcd.clientAuth=none"},
        {"ssl.crl=true", tls + "ssl.clientAuth=none", "ssl.clientAuth=need"},
        {"ssl.crl=true", etcd_tls + "etcd.clientAuth=none", "etcd.clientAuth=need"},
        {"ssl.clientHostnameVerification=true", "", tls},
        {"ssl.clientHostnameVerification=true",
         tls + "ssl.hostnameVerification=false",
         "ssl.hostnameVerification=true"},
        {"etcd.clientAuth=need", "etcd.clientPort=2378", etcd_tls},
        {"ssl.quorum.crl=true", peers, "portUnification=true"},
        {"ssl.quorum.clientHostnameVerification=true",
         "ssl.quorum.hostnameVerification=false",
         "ssl.quorum.hostnameVerification=true"},
        {"admin.needClientAuth=true", peers, "admin.forceHttps=true"}};
    // `parse` reads no myid, so it always objects to the server lines.
    const auto errors_of = [](const std::string& lines) {
        std::string found;
        for (const diagnostic& each : parse_line(lines).diagnostics) {
            const bool counts =
                each.level == severity::error && each.text.find("myid") == std::string::npos;
            found += counts ? to_string(each) : "";
        }
        return found;
    };
    for (const auto& [line, idle_with, completed_by] : halves) {
        const std::string lines = std::string{line}.append("\n").append(idle_with).append("\n");
        CAPTURE(lines);
        const std::string key = line.substr(0, line.find('='));
        CHECK_THAT(errors_of(lines), Catch::StartsWith("zoo.cfg:4: error: " + key + " has no eff"));
        CHECK(errors_of(lines + completed_by).empty());
    }
}

TEST_CASE("protection: settings that promise nothing may stay unused", "[protection]") {
    const std::string lines = GENERATE(
        "ssl.keyStore.location=/k\nssl.trustStore.location=/t",
        "ssl.quorum.hostnameVerification=false",
        "ssl.quorum.crl=true",
        "etcd.clientAuth=need",
        "ssl.authProvider=x509"
    );
    CHECK(parse_line(lines).usable());
}

TEST_CASE("protection: a Java class that checks certificates is refused", "[protection]") {
    CHECK_FALSE(parse_line("ssl.authProvider=own").usable());
    CHECK_FALSE(parse_line("ssl.context.supplier.class=a.B").usable());
    CHECK_FALSE(parse_line("ssl.quorum.context.supplier.class=a.B").usable());
}

TEST_CASE("protections: a super user who cannot log in is only a warning", "[configuration]") {
    const auto found = parse_line("X509AuthenticationProvider.superUser=CN=a").diagnostics;
    REQUIRE(found.size() == 1);
    CHECK(found.front().level == severity::warning);
    CHECK_THAT(found.front().text, Catch::Contains("superUser has no effect"));
}

} // namespace

} // namespace protection_test
