# For "promtool test rules", which MonitoringTest runs beside a copy of conf/monitoring/alerts.yaml.
# In each case the node "ill" must raise the alert, not too early. The node "well" has what happens in a healthy
# cluster, or stays just short of the limit: it must never raise any.
rule_files: [alerts.yaml]
evaluation_interval: 30s
tests:
  - name: NodeDown, a scrape that fails once is none
    interval: 1m
    input_series:
      - series: up{job="tideline", instance="ill"}
        values: 1 0x5
      - series: up{job="tideline", instance="well"}
        values: 1 0 1x4
      - series: tideline_writes_stopped{job="tideline", instance="well"}
        values: 0x6
      - series: tideline_writes_stopped{job="tideline", instance="ill"}
        values: 0 stale
    promql_expr_test:
      - expr: &fired >-
          group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing", alertname!="TidelineNotScraped"}[1h]))
        eval_time: 1m30s
      - expr: *fired
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TidelineNodeDown", instance="ill"}', value: 1}]

  - name: NodeNotServing, a start of three minutes is none
    interval: 1m
    input_series:
      - series: up{job="tideline", instance="ill"}
        values: 1x10
      - series: up{job="tideline", instance="well"}
        values: 1x10
      - series: tideline_writes_stopped{job="tideline", instance="well"}
        values: _x3 0x7
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 10m
        exp_samples: [{labels: '{alertname="TidelineNodeNotServing", instance="ill"}', value: 1}]

  - name: RestartLoop, two restarts are none
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="tideline", instance="ill"}
        values: 1 2 3 4x2
      - series: process_start_time_seconds{job="tideline", instance="well"}
        values: 1 2 3x3
    promql_expr_test:
      - expr: *fired
        eval_time: 2m30s
      - expr: *fired
        eval_time: 4m
        exp_samples: [{labels: '{alertname="TidelineRestartLoop", instance="ill"}', value: 1}]

  - name: NoLeader, an election is none
    interval: 30s
    input_series:
      - series: tideline_partitions_leaderless{job="tideline", instance="ill"}
        values: 0 2x4
      - series: tideline_partitions_leaderless{job="tideline", instance="well"}
        values: 0 2 0x3
    promql_expr_test:
      - expr: *fired
        eval_time: 30s
      - expr: *fired
        eval_time: 2m
        exp_samples: [{labels: '{alertname="TidelineNoLeader", instance="ill"}', value: 1}]

  - name: ReplicaFailed, a replica that has stopped
    interval: 1m
    input_series:
      - series: tideline_partitions{job="tideline", instance="ill", role="failed"}
        values: 0 1x4
      - series: tideline_partitions{job="tideline", instance="well", role="failed"}
        values: 0x5
      - series: tideline_partitions{job="tideline", instance="well", role="leader"}
        values: 9x5
      - series: tideline_partitions_not_opened{job="tideline", instance="ill"}
        values: 0x5
      - series: tideline_partitions_not_opened{job="tideline", instance="well"}
        values: 0x5
    promql_expr_test:
      - expr: *fired
        eval_time: 1m30s
      - expr: *fired
        eval_time: 4m
        exp_samples: [{labels: '{alertname="TidelineReplicaFailed", instance="ill"}', value: 1}]

  - name: ReplicaFailed, a replica that was not opened
    interval: 1m
    input_series:
      - series: tideline_partitions{job="tideline", instance="ill", role="failed"}
        values: 0x5
      - series: tideline_partitions{job="tideline", instance="well", role="failed"}
        values: 0x5
      - series: tideline_partitions_not_opened{job="tideline", instance="ill"}
        values: 0 1x4
      - series: tideline_partitions_not_opened{job="tideline", instance="well"}
        values: 0x5
    promql_expr_test:
      - expr: *fired
        eval_time: 1m30s
      - expr: *fired
        eval_time: 4m
        exp_samples: [{labels: '{alertname="TidelineReplicaFailed", instance="ill"}', value: 1}]

  - name: ReplicaDamaged, damage that is mended at once is none
    interval: 1m
    input_series:
      - series: tideline_partitions_damaged{job="tideline", instance="ill"}
        values: 0 1x4
      - series: tideline_partitions_damaged{job="tideline", instance="well"}
        values: 0 1 0x3
    promql_expr_test:
      - expr: *fired
        eval_time: 1m30s
      - expr: *fired
        eval_time: 4m
        exp_samples: [{labels: '{alertname="TidelineReplicaDamaged", instance="ill"}', value: 1}]

  - name: WritesRefused, a short refusal is none
    interval: 1m
    input_series:
      - series: tideline_writes_stopped{job="tideline", instance="ill"}
        values: 1x4
      - series: tideline_writes_stopped{job="tideline", instance="well"}
        values: 1 1 0x2
    promql_expr_test:
      - expr: *fired
        eval_time: 1m30s
      - expr: *fired
        eval_time: 4m
        exp_samples: [{labels: '{alertname="TidelineWritesRefused", instance="ill"}', value: 1}]

  - name: DiskHangs, a short hang is none
    interval: 1m
    input_series:
      - series: tideline_disks_hanging{job="tideline", instance="ill"}
        values: 1x3
      - series: tideline_disks_hanging{job="tideline", instance="well"}
        values: 1 0x2
    promql_expr_test:
      - expr: *fired
        eval_time: 3m
        exp_samples: [{labels: '{alertname="TidelineDiskHangs", instance="ill"}', value: 1}]

  - name: DiskLow, 14 and 16 per cent
    interval: 1m
    input_series:
      - series: tideline_disk_free_bytes{job="tideline", instance="ill", directory="/data"}
        values: 14x9
      - series: tideline_disk_free_bytes{job="tideline", instance="well", directory="/data"}
        values: 16x9
      - series: tideline_disk_size_bytes{job="tideline", instance="ill", directory="/data"}
        values: 100x9
      - series: tideline_disk_size_bytes{job="tideline", instance="well", directory="/data"}
        values: 100x9
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 9m
        exp_samples: [{labels: '{alertname="TidelineDiskLow", instance="ill"}', value: 1}]

  - name: CoolingPaused
    interval: 1m
    input_series:
      - series: tideline_cooling_paused{job="tideline", instance="ill"}
        values: 1x9
      - series: tideline_cooling_paused{job="tideline", instance="well"}
        values: 0x9
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 9m
        exp_samples: [{labels: '{alertname="TidelineCoolingPaused", instance="ill"}', value: 1}]

  - name: DiskLow, a disk that cannot be asked
    interval: 1m
    input_series:
      - series: tideline_disk_free_bytes{job="tideline", instance="ill", directory="/data"}
        values: 0x9
      - series: tideline_disk_free_bytes{job="tideline", instance="well", directory="/data"}
        values: 50x9
      - series: tideline_disk_size_bytes{job="tideline", instance="ill", directory="/data"}
        values: 0x9
      - series: tideline_disk_size_bytes{job="tideline", instance="well", directory="/data"}
        values: 100x9
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 9m
        exp_samples: [{labels: '{alertname="TidelineDiskLow", instance="ill"}', value: 1}]

  - name: AppendsSlow, 20 and 5 slow ones in a thousand
    interval: 1m
    input_series:
      - series: tideline_rpc_duration_seconds_bucket{job="tideline", instance="ill", method="TimelineService/Append", le="1.0"}
        values: 0+980x20
      - series: tideline_rpc_duration_seconds_bucket{job="tideline", instance="ill", method="TimelineService/Append", le="2.5"}
        values: 0+1000x20
      - series: tideline_rpc_duration_seconds_bucket{job="tideline", instance="ill", method="TimelineService/Append", le="+Inf"}
        values: 0+1000x20
      - series: tideline_rpc_duration_seconds_bucket{job="tideline", instance="well", method="TimelineService/Append", le="1.0"}
        values: 0+995x20
      - series: tideline_rpc_duration_seconds_bucket{job="tideline", instance="well", method="TimelineService/Append", le="2.5"}
        values: 0+1000x20
      - series: tideline_rpc_duration_seconds_bucket{job="tideline", instance="well", method="TimelineService/Append", le="+Inf"}
        values: 0+1000x20
    promql_expr_test:
      - expr: *fired
        eval_time: 10m30s
      - expr: *fired
        eval_time: 20m
        exp_samples: [{labels: '{alertname="TidelineAppendsSlow", instance="ill"}', value: 1}]

  - name: ReplicationLag, 31 and 29 seconds
    interval: 1m
    input_series:
      - series: tideline_replication_lag_seconds{job="tideline", instance="ill"}
        values: 31x4
      - series: tideline_replication_lag_seconds{job="tideline", instance="well"}
        values: 29x4
    promql_expr_test:
      - expr: *fired
        eval_time: 30s
      - expr: *fired
        eval_time: 4m
        exp_samples: [{labels: '{alertname="TidelineReplicationLag", instance="ill"}', value: 1}]

  - name: CommitsStalled, one slow entry is none
    interval: 15s
    input_series:
      - series: tideline_partitions_stalled{job="tideline", instance="ill"}
        values: 1 1 0 1 1 0 1 1 0 1 1 0 1
      - series: tideline_partitions_stalled{job="tideline", instance="well"}
        values: 1 1 0x10
    promql_expr_test:
      - expr: *fired
        eval_time: 1m30s
      - expr: *fired
        eval_time: 3m
        exp_samples: [{labels: '{alertname="TidelineCommitsStalled", instance="ill"}', value: 1}]

  - name: CatchingUp, ten minutes are none
    interval: 1m
    input_series:
      - series: tideline_partitions_catching_up{job="tideline", instance="ill"}
        values: 1x20
      - series: tideline_partitions_catching_up{job="tideline", instance="well"}
        values: 1x9 0x10
    promql_expr_test:
      - expr: *fired
        eval_time: 14m30s
      - expr: *fired
        eval_time: 20m
        exp_samples: [{labels: '{alertname="TidelineCatchingUp", instance="ill"}', value: 1}]

  - name: IndexFailed, a failure that is over is none
    interval: 1m
    input_series:
      - series: tideline_index_failed{job="tideline", instance="ill"}
        values: 1x15
      - series: tideline_index_failed{job="tideline", instance="well"}
        values: 1x4 0x10
    promql_expr_test:
      - expr: *fired
        eval_time: 9m30s
      - expr: *fired
        eval_time: 15m
        exp_samples: [{labels: '{alertname="TidelineIndexFailed", instance="ill"}', value: 1}]

  - name: CertificateEnds, 29 days left of two years and 5 of 6
    interval: 1m
    input_series:
      - series: tideline_certificate_expiry_timestamp_seconds{job="tideline", instance="ill"}
        values: 2505600x9
      - series: tideline_certificate_renewal_timestamp_seconds{job="tideline", instance="ill"}
        values: -86400x9
      - series: tideline_certificate_expiry_timestamp_seconds{job="tideline", instance="well"}
        values: 432000x9
      - series: tideline_certificate_renewal_timestamp_seconds{job="tideline", instance="well"}
        values: 302400x9
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 9m
        exp_samples: [{labels: '{alertname="TidelineCertificateEnds", instance="ill"}', value: 1}]

  - name: AuthFailures, 20 and 9 a second
    interval: 1m
    input_series:
      - series: tideline_auth_failures_total{job="tideline", instance="ill"}
        values: 0+1200x15
      - series: tideline_auth_failures_total{job="tideline", instance="well"}
        values: 0+540x15
    promql_expr_test:
      - expr: *fired
        eval_time: 5m30s
      - expr: *fired
        eval_time: 15m
        exp_samples: [{labels: '{alertname="TidelineAuthFailures", instance="ill"}', value: 1}]

  - name: BackupOverdue, a backup that ends a little late is none
    interval: 1m
    input_series:
      - series: tideline_backup_overdue{job="tideline", instance="ill"}
        values: 0 1x9
      - series: tideline_backup_overdue{job="tideline", instance="well"}
        values: 0 1x3 0x5
    promql_expr_test:
      - expr: *fired
        eval_time: 5m30s
      - expr: *fired
        eval_time: 10m
        exp_samples: [{labels: '{alertname="TidelineBackupOverdue", instance="ill"}', value: 1}]

  - name: BackupFailing, a target that is away for 20 minutes is none
    interval: 1m
    input_series:
      - series: tideline_backup_failing{job="tideline", instance="ill"}
        values: 1x40
      - series: tideline_backup_failing{job="tideline", instance="well"}
        values: 1x20 0x20
    promql_expr_test:
      - expr: *fired
        eval_time: 29m30s
      - expr: *fired
        eval_time: 40m
        exp_samples: [{labels: '{alertname="TidelineBackupFailing", instance="ill"}', value: 1}]

  - name: ArchiveLag, the interval of the archive is none
    interval: 1m
    input_series:
      - series: tideline_archive_lag_seconds{job="tideline", instance="ill"}
        values: 60+60x15
      - series: tideline_archive_lag_seconds{job="tideline", instance="well"}
        values: 60x5 600 60x9
    promql_expr_test:
      - expr: *fired
        eval_time: 9m30s
      - expr: *fired
        eval_time: 15m
        exp_samples: [{labels: '{alertname="TidelineArchiveLag", instance="ill"}', value: 1}]

  - name: ArchiveGap, one that a backup has closed is none
    interval: 1m
    input_series:
      - series: tideline_archive_gap_open{job="tideline", instance="ill"}
        values: 1x10
      - series: tideline_archive_gap_open{job="tideline", instance="well"}
        values: 1x3 0x7
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 10m
        exp_samples: [{labels: '{alertname="TidelineArchiveGap", instance="ill"}', value: 1}]

  - name: DeliveryBacklog, a burst is none
    interval: 1m
    input_series:
      - series: tideline_delivery_lag_seconds{job="tideline", instance="ill", store="chat"}
        values: 40+60x5
      - series: tideline_delivery_lag_seconds{job="tideline", instance="well", store="chat"}
        values: 40 10x4
    promql_expr_test:
      - expr: *fired
        eval_time: 1m30s
      - expr: *fired
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TidelineDeliveryBacklog", instance="ill"}', value: 1}]

  - name: ReclaimOverdue, a node that catches up after its start is none
    interval: 1m
    input_series:
      - series: tideline_reclaim_overdue{job="tideline", instance="ill"}
        values: 1x40
      - series: tideline_reclaim_overdue{job="tideline", instance="well"}
        values: 1x20 0x20
    promql_expr_test:
      - expr: *fired
        eval_time: 29m30s
      - expr: *fired
        eval_time: 40m
        exp_samples: [{labels: '{alertname="TidelineReclaimOverdue", instance="ill"}', value: 1}]

  - name: TooFewReplicas, a restart is none
    interval: 1m
    input_series:
      - series: tideline_partitions_under_replicated{job="tideline", instance="ill"}
        values: 3x20
      - series: tideline_partitions_under_replicated{job="tideline", instance="well"}
        values: 3x10 0x10
    promql_expr_test:
      - expr: *fired
        eval_time: 14m30s
      - expr: *fired
        eval_time: 20m
        exp_samples: [{labels: '{alertname="TidelineTooFewReplicas", instance="ill"}', value: 1}]

  - name: ClockWrong, a step that a time daemon mends is none
    interval: 1m
    input_series:
      - series: tideline_clock_error_seconds{job="tideline", instance="ill"}
        values: 60x15
      - series: tideline_clock_error_seconds{job="tideline", instance="well"}
        values: 60x5 1x10
    promql_expr_test:
      - expr: *fired
        eval_time: 9m30s
      - expr: *fired
        eval_time: 15m
        exp_samples: [{labels: '{alertname="TidelineClockWrong", instance="ill"}', value: 1}]

  - name: ConsumerStuck, a handler that waits for a restart is none
    interval: 1m
    input_series:
      - series: tideline_consumer_troubled{job="tideline", instance="ill", consumer="push", store="posts"}
        values: 1x10
      - series: tideline_consumer_troubled{job="tideline", instance="well", consumer="push", store="posts"}
        values: 1x3 0x7
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 10m
        exp_samples: [{labels: '{alertname="TidelineConsumerStuck", instance="ill"}', value: 1}]

  - name: JobFailing, one that succeeds after three minutes is none
    interval: 1m
    input_series:
      - series: tideline_jobs_failing{job="tideline", instance="ill"}
        values: 1x10
      - series: tideline_jobs_failing{job="tideline", instance="well"}
        values: 1x3 0x7
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 10m
        exp_samples: [{labels: '{alertname="TidelineJobFailing", instance="ill"}', value: 1}]

  - name: RestoreInterrupted, one that is repeated soon is none
    interval: 1m
    input_series:
      - series: tideline_restores_interrupted{job="tideline", instance="ill"}
        values: 1x10
      - series: tideline_restores_interrupted{job="tideline", instance="well"}
        values: 1x3 0x7
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 10m
        exp_samples: [{labels: '{alertname="TidelineRestoreInterrupted", instance="ill"}', value: 1}]

  - name: ErasureBlocked, one that takes half an hour is none
    interval: 1m
    input_series:
      - series: tideline_erasure_age_seconds{job="tideline", instance="ill"}
        values: 3601+60x10
      - series: tideline_erasure_age_seconds{job="tideline", instance="well"}
        values: 1500+60x5 0x5
    promql_expr_test:
      - expr: *fired
        eval_time: 4m30s
      - expr: *fired
        eval_time: 10m
        exp_samples: [{labels: '{alertname="TidelineErasureBlocked", instance="ill"}', value: 1}]

  - name: NoBackup, a daily cron job and a weekly schedule are none
    interval: 5m
    input_series:
      - series: tideline_backup_last_success_timestamp_seconds{job="tideline-ill", instance="ill"}
        values: 0x340
      - series: tideline_backup_scheduled{job="tideline-ill", instance="ill"}
        values: 0x340
      - series: tideline_backup_last_success_timestamp_seconds{job="tideline-cron", instance="well"}
        values: 0x300 90000x40
      - series: tideline_backup_last_success_timestamp_seconds{job="tideline-weekly", instance="well"}
        values: 0x340
      - series: tideline_backup_scheduled{job="tideline-weekly", instance="well"}
        values: 1x340
    promql_expr_test:
      - expr: &firing group by (alertname, job) (ALERTS{alertstate="firing", alertname!="TidelineNotScraped"})
        eval_time: 26h55m
      - expr: *firing
        eval_time: 28h
        exp_samples: [{labels: '{alertname="TidelineNoBackup", job="tideline-ill"}', value: 1}]

  - name: NotScraped, a job of another name
    interval: 1m
    input_series:
      - series: up{job="chat", instance="ill"}
        values: 0x6
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="TidelineNotScraped"}', value: 1}]

  - name: NotScraped, a job for one of several clusters is none
    interval: 1m
    input_series:
      - series: up{job="tideline-eu", instance="well"}
        values: 1x6
      - series: tideline_writes_stopped{job="tideline-eu", instance="well"}
        values: 0x6
    promql_expr_test:
      - expr: ALERTS
        eval_time: 6m
