#include "server/configuration/load.hpp"
#include "server/configuration/resolve_etcd.hpp"

#include <catch2/catch.hpp>

#include <algorithm>

namespace {

using namespace conclave;
using namespace conclave::configuration;
using namespace std::chrono_literals;

loaded parse_keys(const std::string& keys) {
    return parse("dataDir=/d\nclientPort=2181\nclientPortAddress=*\n" + keys, "f");
}

/// The first error or warning; empty if there is none.
std::string complaint_about(const std::string& keys) {
    const loaded read = parse_keys(keys);
    const auto found = std::ranges::find_if(read.diagnostics, [](const diagnostic& each) {
        return each.level != severity::note;
    });
    return found == read.diagnostics.end() ? "" : to_string(*found);
}

TEST_CASE("etcd keys: a file that names no port opens none", "[etcd]") {
    CHECK(parse_keys("").values.etcd.listeners.empty());
    CHECK(parse_keys("").values.etcd.secure_listeners.empty());
    CHECK(parse_keys("").values.core.keys.client_urls.empty());
}

TEST_CASE("etcd keys: an origin that no browser sends gets a warning", "[etcd]") {
    CHECK(complaint_about("etcd.cors=*,null,https://a.example,http://[::1]:8080\n").empty());
    const std::string wrong = GENERATE(
        "a.example",
        "https://a.example/",
        "HTTP://a.example",
        "https://a.example:443",
        "https://*.example"
    );
    CHECK_THAT(complaint_about("etcd.cors=" + wrong + "\n"), Catch::Contains('"' + wrong + '"'));
}

TEST_CASE("etcd keys: a start without a file opens the port if it is free", "[etcd]") {
    const etcd_options options = without_file().values.etcd;
    CHECK(options.listeners == std::vector<endpoint>{{"127.0.0.1", 2379}});
    CHECK(options.port_is_optional);
}

TEST_CASE("etcd keys: a port is opened on the loopback unless an address is given", "[etcd]") {
    const auto listener = [](const std::string& keys) {
        return parse_keys("etcd.clientPort=9\n" + keys).values.etcd.listeners.front();
    };
    CHECK(listener("") == endpoint{"127.0.0.1", 9});
    CHECK(listener("etcd.clientPortAddress=*\n") == endpoint{"0.0.0.0", 9});
}

TEST_CASE(
    "etcd keys: the advertised URL has the address of the server line or of the port", "[etcd]"
) {
    const auto urls = [](const std::string& keys) {
        return parse_keys("etcd.clientPort=9\n" + keys).values.core.keys.client_urls;
    };
    using texts = std::vector<std::string>;
    CHECK(urls("") == texts{"http://127.0.0.1:9"});
    CHECK(urls("etcd.clientPortAddress=*\n") == texts{"http://localhost:9"});
    CHECK(urls("etcd.clientPortAddress=::1\n") == texts{"http://[::1]:9"});
    CHECK(urls("server.1=zk1:1:2\netcd.clientPortAddress=*\n") == texts{"http://zk1:9"});
    CHECK(urls("server.1=zk1:1:2\n") == texts{"http://127.0.0.1:9"}); // it listens nowhere else
    CHECK(
        urls("etcd.advertiseClientUrls=http://a:1,https://b:2\n") ==
        texts{"http://a:1", "https://b:2"}
    );
}

TEST_CASE("etcd keys: the retention is a time or a number of revisions", "[etcd]") {
    const auto read = [](const std::string& keys) {
        return parse_keys("etcd.autoCompactionRetention=" + keys + "\n").values.core.keys;
    };
    CHECK(read("5").compaction_period == 5h);
    CHECK(read("1h30m").compaction_period == 90min);
    CHECK(read("10s").compaction_period == 10s);
    CHECK(read("250ms").compaction_period == 250ms);
    CHECK(read("1000\netcd.autoCompactionMode=revision").compaction_revision_count == 1000);
}

TEST_CASE("etcd keys: a value that cannot work is refused with a reason", "[etcd]") {
    using Catch::Matchers::Contains;
    CHECK_THAT(
        complaint_about("etcd.autoCompactionRetention=soon\n"), Contains("is not a duration")
    );
    CHECK_THAT(
        complaint_about("etcd.autoCompactionRetention=1h30\n"), Contains("is not a duration")
    );
    CHECK_THAT(complaint_about("etcd.clientPort=2181\n"), Contains("choose another port"));
    CHECK_THAT(complaint_about("etcd.clientPort=70000\n"), Contains("not a valid port"));
    CHECK_THAT(
        complaint_about("etcd.clientPort=9\netcd.advertiseClientUrls=host:9\n"),
        Contains("is not a URL")
    );
    CHECK_THAT(complaint_about("etcd.secureClientPort=9\n"), Contains("ssl.keyStore.location"));
    CHECK_THAT(
        complaint_about("etcd.maxRequestBytes=33554433\n"), Contains("etcd.maxRequestBytes")
    );
    CHECK_THAT(complaint_about("etcd.maxTxnOps=100001\n"), Contains("etcd.maxTxnOps"));
    CHECK_THAT(complaint_about("etcd.heartbeatInterval=100\n"), Contains("no such setting"));
}

TEST_CASE("etcd keys: the announced version has three numbers", "[etcd]") {
    const loaded read = parse_keys("etcd.announcedVersion=3.8.0\n");
    CHECK(read.values.core.keys.announced_version == "3.8.0");
    const std::string wrong = GENERATE("3.8", "v3.8.0", "3.08.0", "3.8.0.1", "3..0", "3.8.\"");
    CHECK_THAT(
        complaint_about("etcd.announcedVersion=" + wrong + "\n"),
        Catch::Matchers::Contains("is not a version")
    );
}

TEST_CASE("etcd keys: TLS needs a trust store only if clients show certificates", "[etcd]") {
    const std::string keys = "etcd.secureClientPort=9\nssl.keyStore.location=/k\n";
    CHECK(complaint_about(keys).empty());
    CHECK_THAT(
        complaint_about(keys + "etcd.clientAuth=need\n"),
        Catch::Matchers::Contains("set etcd.clientAuth=none")
    );
}

TEST_CASE("etcd keys: what is shown reads back as the same configuration", "[etcd]") {
    const loaded original =
        parse_keys("etcd.clientPort=9\netcd.clientPortAddress=*\netcd.quotaBackendBytes=-1\n"
                   "etcd.autoCompactionRetention=1h30m\netcd.maxConnections=7\n"
                   "etcd.watchProgressNotifyInterval=5\n");
    REQUIRE(original.usable());
    bytes text;
    for (const std::string& line : describe(original.values)) {
        text += line + "\n";
    }
    CHECK(parse(text, "described").values == original.values);
}

} // namespace
