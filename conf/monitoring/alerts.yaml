# Prometheus' rules for Tideline. docs/operating/monitoring.md says how to scrape the nodes.
# The job's name must begin with "tideline". Give each cluster a job of its own.
groups:
  - name: tideline
    rules:
      - alert: TidelineNotScraped
        expr: absent(up{job=~"tideline.*"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Prometheus has no node in a job whose name begins with tideline, so it cannot tell that one is down. Name
            the job so; see docs/operating/monitoring.md#scraping.

      - alert: TidelineNodeDown
        expr: up{job=~"tideline.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $labels.instance }} cannot be scraped. 'tideline cluster health' says whether it is down: then read its
            log, run 'tideline doctor' there, and start it. If it runs, check Prometheus' token and CA.

      # A node has this metric only once it has started.
      - alert: TidelineNodeNotServing
        expr: up{job=~"tideline.*"} == 1 unless tideline_writes_stopped
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $labels.instance }} runs but has not finished its start; as a rule it waits for a majority. Read its
            log, and start the other nodes.

      - alert: TidelineRestartLoop
        expr: changes(process_start_time_seconds{job=~"tideline.*"}[30m]) >= 3
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $labels.instance }} has started again {{ $value }} times in 30 minutes. Read its log, and run
            'tideline doctor' there.

      - alert: TidelineNoLeader
        expr: tideline_partitions_leaderless > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $value }} replicas on {{ $labels.instance }} know no leader. 'tideline cluster health' names them.
            Start the nodes that are down, and see that they reach each other's Raft ports.

      - alert: TidelineReplicaFailed
        expr: tideline_partitions{role="failed"} + ignoring (role) tideline_partitions_not_opened > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $value }} replicas on {{ $labels.instance }} have stopped or could not be opened.
            'tideline cluster health' says why; see docs/operating/recovery.md#a-failed-replica.

      - alert: TidelineReplicaDamaged
        expr: tideline_partitions_damaged > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $value }} replicas on {{ $labels.instance }} have damaged files. 'tideline cluster health' says whether
            there is a copy to mend them from. Check the disk; see docs/operating/recovery.md#damaged-files.

      - alert: TidelineWritesRefused
        expr: tideline_writes_stopped == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $labels.instance }} refuses writes. 'tideline cluster health' says why: a disk, the log or memory is
            full, or a disk hangs.

      - alert: TidelineDiskHangs
        expr: tideline_disks_hanging > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: >-
            A data disk of {{ $labels.instance }} does not answer. 'tideline cluster health' names it; see
            docs/operating/storage-types.md#a-hanging-disk.

      - alert: TidelineCoolingPaused
        expr: tideline_cooling_paused == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Rows on {{ $labels.instance }} cannot change their medium, because a disk is full or missing. Run
            'tideline cluster health'; see docs/operating/storage-types.md#hot-and-cold-in-one-store.

      # Also a disk that cannot be asked: both are 0 then.
      - alert: TidelineDiskLow
        expr: tideline_disk_free_bytes <= 0.15 * tideline_disk_size_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            The disk of {{ $labels.directory }} on {{ $labels.instance }} has {{ $value | humanize1024 }}B free, 15 %
            or less. Keep data for less long ('tideline store alter'), or add a disk or a node; see
            docs/operating/storage-types.md#adding-losing-and-removing-disks.

      - alert: TidelineAppendsSlow
        expr: |-
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(tideline_rpc_duration_seconds_bucket{method="TimelineService/Append"}[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            One append in a hundred on {{ $labels.instance }} takes {{ $value | humanizeDuration }} or more.
            'tideline top' shows who is busy, 'tideline cluster health' whether followers are behind. Else look at the
            nodes' disks.

      # An election clears the gauge for a moment, so one stalled sample a minute is enough.
      - alert: TidelineCommitsStalled
        expr: max_over_time(tideline_partitions_stalled[1m]) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $value }} partitions led by {{ $labels.instance }} commit nothing, and their writers wait. 'tideline
            cluster health' names one. Check the network to the other replicas, and their disks.

      - alert: TidelineReplicationLag
        expr: tideline_replication_lag_seconds > 30
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: >-
            A follower on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind. 'tideline partition list'
            shows which. Keep the other nodes running; if it grows, look at this node's disk and network.

      # A follower that has been behind ever since its node started has no lag in seconds.
      - alert: TidelineCatchingUp
        expr: tideline_partitions_catching_up > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $value }} followers on {{ $labels.instance }} acknowledge no writes, for they lack earlier ones. Keep
            the other nodes running until 'tideline cluster health' is content; if the number does not fall, read this
            node's log.

      - alert: TidelineDeliveryBacklog
        expr: tideline_delivery_lag_seconds > 30
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: >-
            Delivery of {{ $labels.store }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind.
            'tideline cluster health' says why.

      - alert: TidelineIndexFailed
        expr: tideline_index_failed > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $value }} indexes on {{ $labels.instance }} cannot be built. 'tideline store index show' and the node's
            log say why; see docs/internals/indexes.md#building.

      - alert: TidelineCertificateEnds
        expr: >-
          tideline_certificate_expiry_timestamp_seconds - time()
          and tideline_certificate_renewal_timestamp_seconds < time()
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            A certificate of {{ $labels.instance }}, or its CA, ends in {{ $value | humanizeDuration }}. Run
            'tideline certs show' and 'tideline certs renew'; see docs/operating/security.md#renewing.

      - alert: TidelineAuthFailures
        expr: rate(tideline_auth_failures_total[5m]) > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.instance }} refuses {{ $value | humanize }} calls a second for their credentials. Its audit log
            says from where; see docs/operating/security.md#the-audit-log.

      - alert: TidelineBackupOverdue
        expr: tideline_backup_overdue > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            The scheduled backup that {{ $labels.instance }} should make is overdue. 'tideline cluster health' says how
            old the newest is; see docs/operating/backups.md#monitoring.

      - alert: TidelineBackupFailing
        expr: tideline_backup_failing > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: >-
            Scheduled backups on {{ $labels.instance }} keep failing. 'tideline cluster health' says why; see
            docs/operating/backups.md#monitoring.

      - alert: TidelineNoBackup
        expr: >-
          time() - max by (job) (tideline_backup_last_success_timestamp_seconds) > 26 * 3600
          unless max by (job) (tideline_backup_scheduled) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: >-
            The cluster {{ $labels.job }} has no backup of the last 26 hours, and no node runs a schedule. Run
            'tideline backup create', or set backup.target; see docs/operating/backups.md#the-schedule.

      - alert: TidelineArchiveLag
        expr: tideline_archive_lag_seconds > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            The archive of the log on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind, and later
            times cannot be restored. 'tideline cluster health' says why; see docs/operating/backups.md#monitoring.

      - alert: TidelineArchiveGap
        expr: tideline_archive_gap_open > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            The archive of the log on {{ $labels.instance }} has a gap. Later times cannot be restored until the next
            backup, which starts by itself; see docs/operating/backups.md#monitoring.

      - alert: TidelineReclaimOverdue
        expr: tideline_reclaim_overdue > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.instance }} may hold removed data for longer than its settings allow.
            'tideline cluster health' says why; see docs/operating/erasure.md#removed-data-leaves-the-disks.

      - alert: TidelineTooFewReplicas
        expr: tideline_partitions_under_replicated > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $value }} partitions led by {{ $labels.instance }} have too few replicas that answer, so the next loss may
            stop them. 'tideline cluster health' names them, and 'tideline cluster plan' says what is in the way.

      - alert: TidelineClockWrong
        expr: tideline_clock_error_seconds > 5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}. Run a time daemon there.
            'tideline cluster health' says what follows from it.

      - alert: TidelineConsumerStuck
        expr: tideline_consumer_troubled > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Consumer {{ $labels.consumer }} of {{ $labels.store }} has a handler that fails or hangs, or is far behind.
            'tideline cluster health' says which; see docs/coding/changes.md#a-handler-that-fails.

      - alert: TidelineJobFailing
        expr: tideline_jobs_failing > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Background work keeps failing on {{ $labels.instance }}.
            'tideline cluster health' names it and its last error; see docs/operating/jobs.md#work-that-keeps-failing.

      - alert: TidelineRestoreInterrupted
        expr: tideline_restores_interrupted > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            An interrupted restore in place has left a conversation frozen on {{ $labels.instance }}.
            'tideline cluster health' names it; see docs/operating/jobs.md#what-an-interrupted-command-leaves.

      - alert: TidelineErasureBlocked
        expr: tideline_erasure_age_seconds > 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.instance }} knows of an erasure that began {{ $value | humanizeDuration }} ago and is not complete.
            'tideline cluster health' says what it waits for.
