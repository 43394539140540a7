# Alert rules for Conclave. Metrics without the prefix "conclave_" have ZooKeeper's names, so the rules that use only these
# work for ZooKeeper servers too. To check this file: `promtool check rules conf/prometheus-alerts.yml`. The rules expect a
# scrape job named "conclave":
#
#     scrape_configs:
#       - job_name: conclave
#         static_configs:
#           - targets: ["127.0.0.1:2180"]
groups:
  - name: conclave
    rules:
      - alert: ConclaveDown
        expr: up{job="conclave"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Conclave server {{ $labels.instance }} is down"
          description: >-
            Its metrics could not be read for 1 minute. Check whether conclaved runs on that machine; if not, read
            its log and start it. If it runs, check the network, and metricsProvider.httpHost or admin.serverAddress.

      - alert: ConclaveNotServing
        expr: conclave_serving == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Conclave server {{ $labels.instance }} does not serve clients"
          description: >-
            It has no leader, is catching up, or has a stalled or damaged disk. If several servers report this, the
            ensemble has lost its quorum: start the servers that are down. /readyz and /v1/why/no-leader of this server
            show the reason.

      - alert: ConclaveWritesRefused
        expr: conclave_writes_refused == 1
        labels:
          severity: critical
        annotations:
          summary: "Disk full on Conclave server {{ $labels.instance }}"
          description: >-
            The server refuses writes that add data; reads and deletions continue. Delete data, or free disk space for
            dataDir and dataLogDir. Writes resume without a restart.

      - alert: ConclaveAlarmRaised
        expr: max by (job) (conclave_health_finding{reason=~"alarm_.*"}) == 1
        labels:
          severity: critical
        annotations:
          summary: "Conclave cluster {{ $labels.job }} has an alarm"
          description: >-
            Writes of etcd clients are refused, or the only copy of the data is damaged. The console and conclave status
            show the cause and the remedy, as does docs/monitor.md.

      - alert: ConclaveQuarantined
        expr: conclave_quarantined == 1
        labels:
          severity: critical
        annotations:
          summary: "Conclave server {{ $labels.instance }} is quarantined"
          description: >-
            Its data is damaged or differs from that of the majority. It does not vote or serve clients until it has
            fetched its data from the other servers. This happens automatically: keep the other servers running. /readyz
            and the line "quarantine:" in its log show the cause; check its disk.

      - alert: ConclaveDamageFound
        expr: conclave_scrub_damage_total > 0 or conclave_witness == 1
        labels:
          severity: critical
        annotations:
          summary: "Damaged data on the disk of Conclave server {{ $labels.instance }}"
          description: >-
            Its log names the file; check that disk. Damage in the transaction log is repaired at once, and a restart
            ends this alert. A member with a damaged checkpoint keeps its log and its vote, and serves again when it has
            fetched a snapshot from the leader. A single server needs a backup (docs/repair.md).

      - alert: ConclaveScrubOverdue
        expr: conclave_scrub_age_seconds > 2 * (conclave_scrub_interval_seconds > 0)
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Conclave server {{ $labels.instance }} has not checked its disk"
          description: >-
            It has not completed a scrub for {{ $value | humanizeDuration }}, so damage may be unnoticed. Run conclave
            scrub for this server, which shows the reason.

      # Any member may give the backup, so the newest one of the job counts. The range covers a member that is down or replaced.
      - alert: ConclaveBackupOverdue
        expr: time() - max by (job) (max_over_time(conclave_backup_timestamp_seconds[7d])) > 26 * 3600
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Conclave cluster {{ $labels.job }} has no recent backup"
          description: >-
            The last backup was completed {{ $value | humanizeDuration }} ago. Check that the backup job still runs, and
            read its output.

      - alert: ConclaveCertificateExpiresSoon
        expr: (conclave_tls_certificate_expiry_timestamp_seconds - time() > 0) < 14 * 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A TLS certificate of Conclave server {{ $labels.instance }} expires soon"
          description: >-
            The {{ $labels.certificate }} certificate of the {{ $labels.listener }} listener expires in
            {{ $value | humanizeDuration }}. Renew it. If you already have, search the log for "TLS keys not read again".

      - alert: ConclaveCertificateExpired
        expr: conclave_tls_certificate_expiry_timestamp_seconds <= time()
        labels:
          severity: critical
        annotations:
          summary: "A TLS certificate of Conclave server {{ $labels.instance }} has expired"
          description: >-
            New connections fail, because the {{ $labels.certificate }} certificate of the {{ $labels.listener }} listener
            has expired. Renew it, and do not restart the server: its open connections still work.

      - alert: ConclaveFollowerMissing
        expr: synced_followers + 1 < quorum_size
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Conclave leader {{ $labels.instance }} is missing followers"
          description: >-
            Only {{ $value }} voters are in sync, including the leader. If another one fails, the ensemble may lose its
            quorum and stop. /v1/ensemble of the leader shows which server is not connected or does not acknowledge
            writes: start it, or repair its network or disk.

      - alert: ConclaveMembersNotAsDeclared
        expr: conclave_declared_members_waiting{awaits!="leader"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The members differ from the declared list of Conclave server {{ $labels.instance }}"
          description: >-
            The change waits for: {{ $labels.awaits }}. conclave status names the servers. Start them, give all the same
            server lines, or declare the present members again.

      - alert: ConclaveFollowerLags
        expr: conclave_follower_lag_transactions > 10000
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Conclave server {{ $labels.server }} lags behind its leader {{ $labels.instance }}"
          description: >-
            It has not acknowledged the last {{ printf "%.0f" $value }} transactions. Check the disk (/v1/why/disk) and
            the network of server {{ $labels.server }}.

      - alert: ConclaveElectionsRepeat
        expr: increase(looking_count[15m]) > 3
        labels:
          severity: warning
        annotations:
          summary: "Conclave server {{ $labels.instance }} loses its leader repeatedly"
          description: >-
            It has started to look for a leader {{ printf "%.0f" $value }} times in 15 minutes. Check for unstable
            network links, a process that is paused or short of CPU time, and a disk that stalls. /v1/why/no-leader
            lists the last elections.

      - alert: ConclaveLogSyncSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(conclave_log_sync_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Slow disk on Conclave server {{ $labels.instance }}"
          description: >-
            1 % of the log syncs take longer than {{ $value | humanizeDuration }}, and every write waits for one. Check
            what else uses the disk of dataLogDir.

      - alert: ConclaveWritesSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(conclave_write_stage_seconds_bucket{stage="total"}[5m]))) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Slow writes on Conclave server {{ $labels.instance }}"
          description: >-
            1 % of the writes take longer than {{ $value | humanizeDuration }}. /v1/why/slow and
            conclave_write_stage_seconds show which stage takes the time.

      - alert: ConclaveOutstandingRequests
        expr: outstanding_requests > 1000
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Requests are queuing on Conclave server {{ $labels.instance }}"
          description: >-
            {{ printf "%.0f" $value }} requests are waiting for a reply. /v1/top shows the busiest clients, /v1/why/slow
            the slow requests.

      - alert: ConclaveDescriptorsRunOut
        expr: open_file_descriptor_count / max_file_descriptor_count > 0.85
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Conclave server {{ $labels.instance }} is running out of file descriptors"
          description: >-
            {{ $value | humanizePercentage }} of the limit are in use. Raise the limit (LimitNOFILE), or find the
            clients that open many connections (/commands/cons).

      - alert: ConclaveSessionsExpire
        expr: rate(stale_sessions_expired[5m]) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Many sessions expire on Conclave server {{ $labels.instance }}"
          description: >-
            {{ $value | humanize }} sessions expire per second: clients crash, pause, or cannot reach the servers.
            /v1/why/sessions lists them with their addresses.

      - alert: ConclaveSequenceNumbersHigh
        expr: conclave_sequence_number_max >= 2 ^ 30
        labels:
          severity: warning
        annotations:
          summary: "A znode has used half of its sequence numbers on Conclave server {{ $labels.instance }}"
          description: >-
            It has reached {{ $value | humanize }}. After 2147483647 the numbers are negative, which breaks the order of
            locks and queues. The log of the server names the znode. Stop its users, then delete it and create it again.

      - alert: ConclaveLinkDown
        expr: conclave_peer_up == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Conclave server {{ $labels.instance }} has no connection to server {{ $labels.server }}"
          description: >-
            Check whether server {{ $labels.server }} is running and the network between the two. /v1/why/no-leader of
            {{ $labels.instance }} shows the last connection error.

      - alert: ConclaveDiskSlow
        expr: conclave_member_log_sync_recent_seconds > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Slow disk on Conclave server {{ $labels.server }}"
          description: >-
            A log sync takes {{ $value | humanizeDuration }} on average, and every write waits for a majority of the
            disks. Check what else uses that disk; /v1/why/disk compares all servers.

      - alert: ConclaveKeyQuotaNearlyFull
        expr: conclave_etcd_stored_bytes / conclave_etcd_quota_bytes > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Keys nearly fill the quota on Conclave server {{ $labels.instance }}"
          description: >-
            {{ $value | humanizePercentage }} of etcd.quotaBackendBytes are in use. Compact the history, delete keys or
            raise it; /v1/top shows the folders with the most writes.

      - alert: ConclaveKeyQuotaExceeded
        expr: conclave_etcd_stored_bytes / conclave_etcd_quota_bytes > 0.99
        labels:
          severity: critical
        annotations:
          summary: "Keys fill the quota on Conclave server {{ $labels.instance }}"
          description: >-
            Puts and new leases of etcd clients fail. Run etcdctl compact, after deleting keys if necessary; or raise
            etcd.quotaBackendBytes.

      - alert: ConclaveKeyHistoryGrows
        expr: conclave_etcd_revision - conclave_etcd_compacted_revision > 10000000
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The history of keys is not compacted on Conclave server {{ $labels.instance }}"
          description: >-
            {{ $value | humanize }} revisions take disk space, and count towards the quota. Set
            etcd.autoCompactionRetention, or run etcdctl compact.

      - alert: ConclaveEtcdCallsSlow
        expr: histogram_quantile(0.99, sum by (instance, kind, le) (rate(conclave_etcd_call_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Slow {{ $labels.kind }}s of etcd clients on Conclave server {{ $labels.instance }}"
          description: >-
            1 % take longer than {{ $value | humanizeDuration }}. /v1/why/slow lists slow calls, and /v1/why/disk
            compares the disks.

      - alert: ConclaveEtcdCallsDenied
        expr: rate(conclave_etcd_denied_calls_total[5m]) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Many calls of etcd clients are denied on Conclave server {{ $labels.instance }}"
          description: >-
            {{ $value | humanize }} calls per second have a wrong password or lack a permission. The audit log has the
            users and addresses of failed logins and writes.

      - alert: ConclaveLeasesExpire
        expr: rate(conclave_etcd_leases_expired_total[5m]) > 1 + 3 * rate(conclave_etcd_leases_expired_total[1h])
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Unusually many leases expire on Conclave server {{ $labels.instance }}"
          description: >-
            {{ $value | humanize }} leases expire per second: clients crash, pause, or cannot reach the servers.
            /v1/why/leases lists them with their keys.

      - alert: ConclaveWatchersBehind
        expr: conclave_etcd_watchers_behind > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Watchers of keys are behind on Conclave server {{ $labels.instance }}"
          description: >-
            {{ $value }} watchers read more slowly than their keys change, and a compaction would cancel them.
            /v1/key-watchers lists them first, with their addresses.

      - alert: ConclaveTenantNearlyFull
        expr: max by (job, tenant) (conclave_tenant_bytes / conclave_tenant_bytes_limit) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The Conclave tenant {{ $labels.tenant }} is nearly full"
          description: >-
            It uses {{ $value | humanizePercentage }} of its bytes, including the history of its keys. Its team can delete
            or compact, and conclave tenant set --bytes raises the limit.

      - alert: ConclaveTenantFull
        expr: max by (job, tenant) (conclave_tenant_space_alarm) == 1
        labels:
          severity: critical
        annotations:
          summary: "The Conclave tenant {{ $labels.tenant }} is full"
          description: >-
            Its puts and leases fail with NOSPACE. Its team can delete and compact, and conclave tenant set --bytes
            raises the limit. Other tenants are not affected.

      - alert: ConclaveTenantAtLimit
        expr: conclave_tenant_connections > 0.9 * conclave_tenant_connections_limit or conclave_tenant_watches > 0.9 * conclave_tenant_watches_limit
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The Conclave tenant {{ $labels.tenant }} is near a limit on {{ $labels.instance }}"
          description: >-
            It has nine tenths of its connections or watches. conclave tenant list shows both, and conclave tenant set
            raises them.

      - alert: ConclaveQuotaNearlyFull
        expr: max by (job, tenant) (conclave_quota_fullest_ratio) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A znode quota in the Conclave tenant {{ $labels.tenant }} is nearly full"
          description: >-
            A subtree has {{ $value | humanizePercentage }} of its znodes or bytes. conclave why full names it, and
            conclave setquota raises the limit.
