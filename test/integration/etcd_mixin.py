"""The queries of the alerts and of the dashboard in etcd's mixin.

Names, formulas, thresholds and times are those of contrib/mixin in github.com/etcd-io/etcd (The etcd Authors, Apache
License 2.0). The selectors for job and cluster are left out.
"""

import collections

Rule = collections.namedtuple("Rule", "name severity minutes expression")

FAILED = 'grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"'
FAILED_PERCENT = (f"100 * sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{{{FAILED}}}[5m]))"
                  " / sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total[5m]))")
CHANGES = "etcd_server_leader_changes_seen_total"
ROUND_TRIPS = "etcd_network_peer_round_trip_time_seconds"
SYNCS, COMMITS = "etcd_disk_wal_fsync_duration_seconds", "etcd_disk_backend_commit_duration_seconds"
SIZE, IN_USE = "etcd_mvcc_db_total_size_in_bytes", "etcd_mvcc_db_total_size_in_use_in_bytes"
QUOTA = "etcd_server_quota_backend_bytes"


def p99(histogram):
    return f"histogram_quantile(0.99, rate({histogram}_bucket[5m]))"


def p99_by_instance(histogram):
    return f"histogram_quantile(0.99, sum by (instance, le) (rate({histogram}_bucket[5m])))"


def open_streams(service):
    labels = f'{{grpc_service="etcdserverpb.{service}", grpc_type="bidi_stream"}}'
    return f"sum(grpc_server_started_total{labels}) - sum(grpc_server_handled_total{labels})"


RULES = [
    Rule("etcdMembersDown", "warning", 20,
         "max without (endpoint) (sum without (instance) (up == bool 0) or count without (To) "
         "(sum without (instance) (rate(etcd_network_peer_sent_failures_total[120s])) > 0.01)) > 0"),
    Rule("etcdInsufficientMembers", "critical", 3,
         "sum without (instance) (up == bool 1) < (count without (instance) (up) + 1) / 2"),
    Rule("etcdNoLeader", "critical", 1, "etcd_server_has_leader == 0"),
    Rule("etcdHighNumberOfLeaderChanges", "warning", 5,
         f"increase((max without (instance) ({CHANGES}) or 0 * absent({CHANGES}))[15m:1m]) >= 4"),
    Rule("etcdHighNumberOfFailedGRPCRequests", "warning", 10, f"{FAILED_PERCENT} > 1"),
    Rule("etcdHighNumberOfFailedGRPCRequests", "critical", 5, f"{FAILED_PERCENT} > 5"),
    Rule("etcdGRPCRequestsSlow", "critical", 10,
         "histogram_quantile(0.99, sum without (grpc_type) "
         '(rate(grpc_server_handling_seconds_bucket{grpc_method!="Defragment", grpc_type="unary"}[5m]))) > 0.15'),
    Rule("etcdMemberCommunicationSlow", "warning", 10, f"{p99(ROUND_TRIPS)} > 0.15"),
    Rule("etcdHighNumberOfFailedProposals", "warning", 15, "rate(etcd_server_proposals_failed_total[15m]) > 5"),
    Rule("etcdHighFsyncDurations", "warning", 10, f"{p99(SYNCS)} > 0.5"),
    Rule("etcdHighFsyncDurations", "critical", 10, f"{p99(SYNCS)} > 1"),
    Rule("etcdHighCommitDurations", "warning", 10, f"{p99(COMMITS)} > 0.25"),
    Rule("etcdDatabaseQuotaLowSpace", "critical", 10,
         f"last_over_time({SIZE}[5m]) / last_over_time({QUOTA}[5m]) * 100 > 95"),
    Rule("etcdExcessiveDatabaseGrowth", "warning", 10, f"predict_linear({SIZE}[4h], 4 * 60 * 60) > {QUOTA}"),
    Rule("etcdDatabaseHighFragmentationRatio", "warning", 10,
         f"last_over_time({IN_USE}[5m]) / last_over_time({SIZE}[5m]) < 0.5 and {IN_USE} > 104857600"),
]

PANELS = {
    "Up": ["sum(etcd_server_has_leader)"],
    "RPC rate": ['sum(rate(grpc_server_started_total{grpc_type="unary"}[5m]))',
                 f'sum(rate(grpc_server_handled_total{{grpc_type="unary", {FAILED}}}[5m]))'],
    "Active streams": [open_streams("Watch"), open_streams("Lease")],
    "DB size": [SIZE],
    "Disk sync duration": [p99_by_instance(SYNCS), p99_by_instance(COMMITS)],
    "Memory": ["process_resident_memory_bytes"],
    "Client traffic in": ["rate(etcd_network_client_grpc_received_bytes_total[5m])"],
    "Client traffic out": ["rate(etcd_network_client_grpc_sent_bytes_total[5m])"],
    "Peer traffic in": ["sum by (instance) (rate(etcd_network_peer_received_bytes_total[5m]))"],
    "Peer traffic out": ["sum by (instance) (rate(etcd_network_peer_sent_bytes_total[5m]))"],
    "Raft proposals": [f"changes({CHANGES}[1d])"],
    "Total leader elections per day": [f"changes({CHANGES}[1d])"],
    "Peer round trip time": [p99_by_instance(ROUND_TRIPS)],
}
