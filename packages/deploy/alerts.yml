# Prometheus alerts on the metrics of GET /metrics (docs/reference/metrics.md)
#
# The severity is `critical` if orders fail or data is at risk, and otherwise `warning`.
# Scrape the nodes of one cluster as one job. A target counts as a node if it has been scraped in the last day,
# or if the name of its job contains "outcry".
groups:
  - name: outcry
    rules:
      - alert: OutcryNodeDown
        expr: >-
          up == 0
          and on (job, instance) (max_over_time(outcry_up[1d]) or up{job=~".*outcry.*"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not responding; check its process and the network"
      - alert: OutcryAllNodesDown
        expr: >-
          count by (job) (max_over_time(outcry_up[1d]) or on (job, instance) up{job=~".*outcry.*"})
          unless on (job) outcry_up == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}: no node is running and no order is executed; start the nodes"
      - alert: OutcryNodeFailed
        expr: outcry_up == 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: the node has failed; see its standard error"
      - alert: OutcryNodeRestarted
        expr: >-
          changes(process_start_time_seconds[10m]) > 0
          and on (job, instance) max_over_time(outcry_up[10m])
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the node has restarted in the last 10 minutes; if that was not planned, see its log"
      - alert: OutcryDiskFull
        expr: outcry_disk_full == 1 or outcry_disk_short == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: the disk is full; orders wait until space is freed"
      - alert: OutcryDiskStalled
        expr: outcry_disk_stalled == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: a write to the disk has hung for 5 seconds; check the disk"
      - alert: OutcryDataMissing
        expr: outcry_data_missing == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: the data folder or the log was deleted; /readyz has the next step"
      - alert: OutcryNodeWarning
        expr: outcry_node_warnings > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the node trades, but needs attention; see the problems in /readyz"
      - alert: OutcryDiskLow
        expr: outcry_disk_free_bytes / outcry_disk_size_bytes < 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: less than 10 % of the disk is free"
      - alert: OutcryEngineBehind
        expr: >-
          outcry_log_commands_total{stage="committed"}
          - ignoring(stage) outcry_log_commands_total{stage="applied"} > 1000
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the engine is falling behind the log"
      - alert: OutcryRequestsWait
        expr: outcry_pending_requests / outcry_pending_requests_max > 0.8
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: new requests will soon be rejected with -1008"
      - alert: OutcrySlow
        expr: >-
          histogram_quantile(0.99,
          sum by (le, instance) (rate(outcry_request_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: p99 order latency is above 50 ms"
      - alert: OutcryClockApart
        expr: abs(outcry_clock_apart_seconds) > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the system clock jumped; log time is slowly converging to it"
      - alert: OutcryNoLeader
        expr: outcry_cluster_has_leader == 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: the cluster has no leader; no order is executed"
      - alert: OutcryLeaderChanged
        # The count of elections also shows a lead that has moved and returned between two scrapes. A restart resets it.
        expr: >-
          count by (job) (
          changes(outcry_cluster_leads[10m]) > 0
          or (changes(outcry_cluster_elections_total[10m]) > 0
          unless on (job, instance) changes(process_start_time_seconds[10m]) > 0))
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: the leader has changed in the last 10 minutes; run `outcry cluster status`"
      - alert: OutcryClusterSplit
        expr: outcry_cluster_split == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: two parts have different histories; stop one and empty its folders"
      - alert: OutcryStandbyLate
        expr: outcry_standby_late == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the lag of a standby is above its limit; run `outcry standby status`"
      - alert: OutcryNoStandby
        expr: outcry_standby_following == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: no standby follows the log; run `outcry standby status`"
      - alert: OutcryFenced
        expr: outcry_site_fenced == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: this site is fenced; `outcry standby status` says whether another has taken over"
      - alert: OutcrySitesSplit
        expr: outcry_site_split == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: two sites were promoted; stop one and run `outcry standby rejoin` there"
      - alert: OutcryNodeRejected
        expr: outcry_cluster_rejected_nodes > 0
        for: 10s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: a node is a duplicate or does not fit; run `outcry cluster status`"
      - alert: OutcryLinkDown
        expr: outcry_cluster_link_up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot reach node {{ $labels.node }}"
      - alert: OutcryCertificateExpires
        expr: outcry_tls_certificate_expiry_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the TLS certificate has less than 14 days left"
      - alert: OutcryReportLate
        expr: outcry_report_late == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the history database {{ $labels.to }} is lagging; the log is retained for it and keeps growing"
      - alert: OutcryFanoutStopped
        expr: >-
          outcry_fanout_publishes == 1
          and (outcry_fanout_connected == 0 or increase(outcry_fanout_failures_total[1m]) > 0)
          unless increase(outcry_fanout_messages_total[1m]) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: NATS is not accepting messages; see the node's standard error"
      - alert: OutcryFanoutBehind
        expr: outcry_fanout_behind_commands > 100000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: publishing to NATS is falling behind; retention may delete unpublished events"
      - alert: OutcryFeedNotSynced
        expr: outcry_feed_synced == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.venue }} {{ $labels.symbol }}: the mirrored book is out of sync"
      - alert: OutcryFeedStale
        expr: avg_over_time(outcry_feed_fresh[5m]) < 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.venue }} {{ $labels.symbol }}: the {{ $labels.channel }} channel is often late or silent"
