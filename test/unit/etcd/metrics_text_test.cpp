#include "server/ports/etcd/metrics_text.hpp"

#include <catch2/catch.hpp>

namespace conclave::etcd {

namespace {

bool has_line(bytes_view text, bytes_view line) {
    return text.find("\n" + bytes{line} + "\n") != bytes_view::npos;
}

} // namespace

TEST_CASE("metrics_text: values have etcd's names", "[etcd][metrics]") {
    etcd_metrics metrics;
    metrics.version = "0.1.0";
    metrics.member_id = 0xc693d377050fa09d;
    metrics.has_leader = true;
    metrics.puts = 12;
    metrics.quota_bytes = std::int64_t{2} << 30U;
    metrics.cpu_seconds = 1.5;
    const bytes text = metrics_text(metrics);
    CHECK(has_line(text, R"(etcd_server_version{server_version="3.5.21"} 1)"));
    CHECK(has_line(text, R"(conclave_build_info{version="0.1.0"} 1)"));
    CHECK(has_line(text, R"(etcd_server_id{server_id="c693d377050fa09d"} 1)"));
    CHECK(has_line(text, "etcd_server_has_leader 1"));
    CHECK(has_line(text, "etcd_server_is_leader 0"));
    CHECK(has_line(text, "# TYPE etcd_mvcc_put_total counter"));
    CHECK(has_line(text, "etcd_mvcc_put_total 12"));
    CHECK(has_line(text, "etcd_server_quota_backend_bytes 2147483648"));
    CHECK(has_line(text, "process_cpu_seconds_total 1.5"));
}

TEST_CASE("metrics_text: durations are in etcd's buckets", "[etcd][metrics]") {
    replica::latency_histogram syncs;
    syncs.add(std::chrono::microseconds{900});
    syncs.add(std::chrono::milliseconds{3});
    etcd_metrics metrics;
    metrics.log_syncs = &syncs;
    const bytes text = metrics_text(metrics);
    CHECK(has_line(text, R"(etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} 1)"));
    CHECK(has_line(text, R"(etcd_disk_wal_fsync_duration_seconds_bucket{le="0.004"} 2)"));
    CHECK(has_line(text, R"(etcd_disk_wal_fsync_duration_seconds_bucket{le="8.192"} 2)"));
    CHECK(has_line(text, R"(etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 2)"));
    CHECK(has_line(text, "etcd_disk_wal_fsync_duration_seconds_sum 0.0039"));
    CHECK(has_line(text, "etcd_disk_wal_fsync_duration_seconds_count 2"));
    CHECK(text.find("etcd_disk_backend_commit") == bytes::npos);
}

TEST_CASE("metrics_text: calls are counted by method and outcome", "[etcd][metrics]") {
    etcd_metrics metrics;
    call_counts& puts = metrics.calls.emplace_back();
    puts.what = kv::method::put;
    puts.started = 5;
    puts.ended[0] = 3;
    puts.ended[3] = 1;
    metrics.calls.emplace_back().what = kv::method::watch;
    const bytes text = metrics_text(metrics);
    const bytes put = R"(grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"})";
    CHECK(has_line(text, "grpc_server_started_total{" + put + " 5"));
    CHECK(has_line(text, R"(grpc_server_handled_total{grpc_code="OK",)" + put + " 3"));
    CHECK(has_line(text, R"(grpc_server_handled_total{grpc_code="InvalidArgument",)" + put + " 1"));
    CHECK(text.find(R"(grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream")") != bytes::npos);
}

} // namespace conclave::etcd
