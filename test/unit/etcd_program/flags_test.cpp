#include "server/etcd_program/first_members.hpp"
#include "server/etcd_program/flag_settings.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/etcd_program/yaml_file.hpp"
#include "test/unit/configuration/scratch_directory.hpp"

#include <catch2/catch.hpp>

#include <fstream>

namespace conclave::as_etcd {

namespace {

using namespace std::chrono_literals;
using Catch::Contains;

given_flags flags_of(
    const std::vector<std::string_view>& words, const std::vector<std::string_view>& variables = {}
) {
    return read_flags(words, variables);
}

given_flags flags_in_file(const std::string& content) {
    const configuration::testing::scratch_directory directory;
    std::ofstream{directory.at("etcd.yaml")} << content;
    return read_yaml_file(directory.at("etcd.yaml"));
}

} // namespace

TEST_CASE("etcd flags: one dash equals two and a value follows a sign or a blank", "[flags]") {
    const given_flags flags =
        flags_of({"-name", "a", "--data-dir=/d=e", "-auto-tls", "--peer-auto-tls=0"});
    CHECK(flags.text("name") == "a");
    CHECK(flags.text("data-dir") == "/d=e");
    CHECK(flags.is_on("auto-tls"));
    CHECK_FALSE(flags.is_on("peer-auto-tls"));
    CHECK_THROWS_WITH(flags_of({"--name"}), Contains("needs an argument"));
}

TEST_CASE("etcd flags: the experimental name of a flag has its effect", "[flags]") {
    const auto read =
        settings_of(flags_of({}, {"ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL=1.5s"}));
    CHECK(read.values.core.keys.watches.progress_interval == 1500ms);
}

TEST_CASE("etcd flags: durations have Go's syntax", "[flags]") {
    CHECK(parse_duration("1h30m") == 90min);
    CHECK(parse_duration(".5s") == 500ms);
    CHECK(parse_duration("0") == 0s);
    CHECK(parse_duration("-1m1s") == -61s);
    CHECK(parse_duration("+100\u03bcs") == 100us);
    for (const char* each : {"", "5", "s", "1d", "1..s", "1s5", "--1s", "9999999999h"}) {
        CHECK_FALSE(parse_duration(each));
    }
}

TEST_CASE("etcd flags: numbers have Go's syntax", "[flags]") {
    for (const char* each : {"18", "+1_8", "0x12", "0X_12", "022", "0o22", "0b10010"}) {
        CHECK(parse_number(each) == 18);
    }
    CHECK(parse_number("-0x10") == -16);
    CHECK(parse_number("18446744073709551615") == INT64_MAX);
}

TEST_CASE("etcd flags: a missing effect that users can notice gives a warning", "[flags]") {
    for (const char* each :
         {"--enable-pprof",
          "--max-learners=2",
          "--strict-reconfig-check=false",
          "--feature-gates=SetMemberLocalAddr=true"}) {
        CAPTURE(each);
        CHECK(
            settings_of(flags_of({each})).diagnostics.at(0).level ==
            configuration::severity::warning
        );
    }
    CHECK(settings_of(flags_of({"--enable-pprof=0", "--logger=zap"})).diagnostics.empty());
}

TEST_CASE("etcd flags: an octal number gives a warning", "[flags]") {
    CHECK_THAT(flags_of({"--max-txn-ops=010"}).warnings().at(0), Contains("octal and means 8"));
    CHECK_THAT(flags_in_file("max-txn-ops: 010").warnings().at(0), Contains("octal and means 8"));
    CHECK(flags_of({"--max-txn-ops=07"}).warnings().empty());
}

TEST_CASE("etcd flags: with TLS the time between pings can only be lowered", "[flags]") {
    const auto interval_with = [](std::string_view time, std::string_view listener) {
        const given_flags flags = flags_of(
            {"--auto-tls", "--grpc-keepalive-min-time", time, "--listen-client-http-urls", listener}
        );
        return settings_of(flags).values.etcd.http2.ping_interval_min;
    };
    CHECK(interval_with("1m", "http://127.0.0.1:1") == 1min);
    CHECK(interval_with("1m", "https://127.0.0.1:1") == 5s);
    CHECK(interval_with("1s", "https://127.0.0.1:1") == 1s);
}

TEST_CASE("etcd file: an allowed name with a comma does not allow its parts", "[flags]") {
    CHECK_THROWS_WITH(
        flags_in_file("peer-transport-security: {allowed-cn: ['peer, Inc.']}"), Contains("comma")
    );
}

TEST_CASE("etcd file: a list of empty allowed names is refused", "[flags]") {
    CHECK_THROWS_WITH(
        flags_in_file("peer-transport-security: {allowed-cn: ['']}"), Contains("only empty names")
    );
    CHECK(flags_in_file("peer-transport-security: {allowed-cn: []}").warnings().empty());
}

TEST_CASE("etcd flags: a retention is hours or a duration or revisions", "[flags]") {
    const auto keys_with = [](const std::vector<std::string_view>& words) {
        return settings_of(flags_of(words)).values.core.keys;
    };
    CHECK(keys_with({"--auto-compaction-retention=8"}).compaction_period == 8h);
    CHECK(keys_with({"--auto-compaction-retention=0.5h"}).compaction_period == 30min);
    CHECK(
        keys_with({"--auto-compaction-mode=revision", "--auto-compaction-retention=1000"})
            .compaction_revision_count == 1000
    );
}

TEST_CASE("etcd flags: only a longer election timeout counts", "[flags]") {
    CHECK(settings_of(flags_of({"--election-timeout=5000"})).values.core.election_timeout == 5s);
    CHECK(settings_of(flags_of({"--election-timeout=500"})).values.core.election_timeout == 500ms);
    const given_flags hasty = flags_of({"--election-timeout=100", "--heartbeat-interval=10"});
    CHECK(settings_of(hasty).values.core.election_timeout == 200ms);
}

TEST_CASE("etcd flags: the shorter corruption check sets the scrub", "[flags]") {
    const auto interval_with = [](const std::vector<std::string_view>& words) {
        return settings_of(flags_of(words)).values.scrub.interval;
    };
    constexpr std::string_view on = "--experimental-compact-hash-check-enabled";
    CHECK(interval_with({"--corrupt-check-time=0s"}) == 24h);
    CHECK(interval_with({"--experimental-corrupt-check-time=5m"}) == 5min);
    CHECK(interval_with({"--corrupt-check-time=1ns"}) == 1s);
    CHECK(interval_with({"--corrupt-check-time=2000000h"}) == 365 * 24h);
    CHECK(interval_with({"--compact-hash-check-time=2h"}) == 24h);
    CHECK(interval_with({on}) == 1h);
    CHECK(interval_with({on, "--compact-hash-check-time=0s"}) == 24h);
    CHECK(interval_with({on, "--compact-hash-check-time=2h", "--corrupt-check-time=3h"}) == 2h);
    CHECK(interval_with({on, "--corrupt-check-time=10m"}) == 10min);
    CHECK(interval_with({"--feature-gates=A=false, CompactHashCheck=true"}) == 1h);
    CHECK(interval_with({"--feature-gates=CompactHashCheck=false,,x,=,CompactHashCheck"}) == 24h);
}

TEST_CASE("etcd flags: the initial corruption check begins a scrub", "[flags]") {
    const auto begins_with = [](const std::vector<std::string_view>& variables) {
        return settings_of(flags_of({}, variables)).values.scrub.begins_at_start;
    };
    CHECK_FALSE(begins_with({}));
    CHECK(begins_with({"ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true"}));
    CHECK(begins_with({"ETCD_FEATURE_GATES=InitialCorruptCheck=true"}));
    CHECK_FALSE(begins_with({"ETCD_FEATURE_GATES=InitialCorruptCheck=false"}));
}

TEST_CASE("etcd file: nested keys and lists and nanoseconds become flags", "[flags]") {
    const given_flags flags =
        flags_in_file("listen-client-urls: [http://127.0.0.1:1, http://127.0.0.1:2]\n"
                      "watch-progress-notify-interval: 5000000000\n"
                      "wal-dir:\n"
                      "peer-transport-security:\n  client-cert-auth: yes\n  allowed-cn: [a, b]\n"
                      "nmae: x\n");
    CHECK(flags.urls("listen-client-urls").size() == 2);
    CHECK(parse_duration(flags.text("watch-progress-notify-interval")) == 5s);
    CHECK_FALSE(flags.has("wal-dir"));
    CHECK(flags.is_on("peer-client-cert-auth"));
    CHECK_THAT(flags.warnings().at(0), Contains("unknown key nmae") && Contains("etcd.yaml:7"));
    CHECK(flags.text("peer-cert-allowed-cn") == "a,b");
}

TEST_CASE("etcd file: numbers may have the forms that YAML and Helm give them", "[flags]") {
    const given_flags flags = flags_in_file(
        "quota-backend-bytes: 8.589934592e+09\nmax-txn-ops: 10_000\ndiscovery-config: {}"
    );
    CHECK(flags.number("quota-backend-bytes", 0) == 8'589'934'592);
    CHECK(flags.number("max-txn-ops", 0) == 10'000);
    CHECK_FALSE(flags.has("discovery-token"));
}

TEST_CASE("etcd file: values that etcd refuses are refused", "[flags]") {
    CHECK_THROWS_WITH(flags_in_file("feature-gates: {A: true}"), Contains("expected a value"));
    CHECK_FALSE(parse_number("018"));
}

TEST_CASE("etcd flags: the rows of a transaction can be raised", "[flags]") {
    const auto read = settings_of(flags_of({"--max-rows-per-write=5000000"}));
    CHECK(read.values.core.flow.write_row_count_max == 5'000'000);
}

TEST_CASE("etcd flags: 0 means the default and a limit above ours is lowered", "[flags]") {
    const auto read = settings_of(flags_of({"--max-txn-ops=0", "--max-request-bytes=104857600"}));
    CHECK(read.values.core.keys.txn_operation_count_max == 128);
    CHECK(read.values.core.keys.request_size_max == 33'554'432);
    CHECK_THAT(
        read.diagnostics.at(0).text, Contains("--max-request-bytes") && Contains("33554432")
    );
}

TEST_CASE("etcd file: other text than a mapping of values is refused with its line", "[flags]") {
    const std::string content =
        GENERATE("name: [a", "- name", "name:\n  a: b", "name: &a [*a]", "<<: {name: a}");
    CHECK_THROWS_WITH(flags_in_file(content), Contains("etcd.yaml:"));
}

TEST_CASE("first members: the ids are those that etcd computes", "[flags]") {
    const etcd::member_identity alone = initial_members(flags_of({})).at(0).identity;
    CHECK(alone.id == 0x8e9e05c52164694dU);
    CHECK(alone.cluster == 0xcdf818194e3a8c32U);
}

TEST_CASE("member record: any name survives the file and a cut file is refused", "[flags]") {
    const configuration::testing::scratch_directory directory;
    const etcd::member_identity odd{
        1, 2, "a:b;c,d=\n% \xff", {"https://[::1]:2380", "https://host:2380"}};
    member_record record = record_of({{{1, 3, "", {"https://z:1"}}, true}, {odd}}, odd.id);
    record.version = zxid{0x100000002};
    record.lineage = ~std::uint64_t{0};
    const std::string path = directory.path;
    write_record(path, record);
    CHECK(read_record(path) == record);
    CHECK(record.identity() == odd);

    std::filesystem::resize_file(
        record_file(path), std::filesystem::file_size(record_file(path)) - 5
    );
    CHECK_THROWS_WITH(read_record(path), Contains("damaged"));
}

} // namespace conclave::as_etcd
