# Alert rules for Prometheus; docs/operate/monitoring.md says how to use them.
groups:
  - name: harper
    rules:
      - alert: HarperNodeDown
        expr: up{job="harper"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} does not answer scrapes'
          runbook: docs/operate/operating.md#a-node-is-down
          description: >-
            Look whether the process runs, and read the end of log/hdb.log. If it runs, the page of targets in Prometheus shows why the
            scrape fails; 401 and 403 mean that its user is missing on this node. The other nodes go on, and this one catches up when it is
            back.

      - alert: HarperRestarting
        expr: changes(process_start_time_seconds[30m]) > 3 and on (job, instance) harper_node_info
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} starts again and again'
          runbook: docs/operate/operating.md#a-node-does-not-start
          description: >-
            Read log/hdb.log before each start. If it ends without a word, the kernel or the container probably killed the node for its
            memory: see dmesg, and raise the limit.

      - alert: HarperWritesRefused
        expr: harper_database_writable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.database }} on {{ $labels.instance }} takes no writes'
          runbook: docs/operate/operating.md#a-full-or-read-only-disk
          description: >-
            "harper cluster_status" gives the reason in refused_writes or waiting_writes. A full disk needs room, and writes then resume by
            themselves. For damaged files, stop the node and run "harper repair". Send clients to other nodes meanwhile.

      - alert: HarperDiskFilling
        expr: min by (job, instance) (harper_disk_free_bytes / harper_disk_size_bytes) < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'A disk of {{ $labels.instance }} has less than 10 % free'
          runbook: docs/operate/operating.md#a-full-or-read-only-disk
          description: >-
            Remove old backups and the folders named +set-aside, or enlarge the disk. If harper_database_log_size_bytes is large, look for a
            peer that is away, because the log is kept for it, or lower logging.auditRetention.

      - alert: HarperPeerDisconnected
        expr: min by (job, instance, peer) (harper_replication_connected) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} gets no changes from {{ $labels.peer }}'
          runbook: docs/operate/operating.md#a-peer-is-disconnected
          description: >-
            "harper status" shows the last error: the network, a certificate, or a refusal. A peer that still takes its first copy sends
            nothing, which is no fault. Remove a node that is gone for good with remove_node, because logs and tombstones are kept for it.

      - alert: HarperReplicationLag
        expr: max by (job, instance, peer) (harper_replication_lag_seconds unless harper_replication_connected == 0) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} and {{ $labels.peer }} are more than a minute apart'
          runbook: docs/operate/operating.md#replication-lags
          description: >-
            Run "harper top" on both. A backlog that shrinks needs only time. If it grows, the receiving disk or the link is slower than the
            writes: look at the time per batch and the bytes per second, and slow down bulk loads. If it stands still, look for an alarm
            about clocks.

      - alert: HarperCopyStalled
        expr: changes(harper_copy_rows[10m]) == 0 and harper_copy_running == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The copy of {{ $labels.database }} into {{ $labels.instance }} stands still'
          runbook: docs/operate/operating.md#a-peer-is-disconnected
          description: >-
            The database is incomplete here, so keep clients away from this node. "harper status" names the source and the last error. The
            copy goes on by itself once a peer can be reached and this disk has room.

      - alert: HarperTooFewCopies
        expr: harper_residency_degraded == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} finds too few copies of records of {{ $labels.database }}.{{ $labels.table }}'
          runbook: docs/operate/sharding.md#when-a-node-is-away
          description: >-
            Stop no further node. "harper residency_status" names the cause and shows how far a repair is. Bring the absent node back, or add
            one if fewer are left than copies are asked for.

      - alert: HarperRecordsMissing
        expr: harper_residency_missing > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} finds no copy of some records of {{ $labels.database }}.{{ $labels.table }}'
          runbook: docs/operate/sharding.md#when-a-node-is-away
          description: >-
            Reads of these records and searches of the table fail. Start their holders, or restore one from its backup. If they are lost,
            follow the alarm in "harper residency_status".

      - alert: HarperQuarantine
        expr: harper_quarantine_transactions > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.database }} on {{ $labels.instance }} has changes that it cannot apply'
          runbook: docs/operate/operating.md#quarantine
          description: >-
            "harper get_quarantine" lists them with their reasons. Changes from a clock that is ahead are applied when their time has come.
            Write the others again at their origin, then run clear_quarantine.

      - alert: HarperTablesDiffered
        expr: increase(harper_comparison_differences_total[1h]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} found a table that differed from that of a peer'
          runbook: docs/operate/operating.md#tables-differ-between-nodes
          description: >-
            The comparison merges what differs; "harper verify" shows whether all is equal now, and cluster_status names the table in
            last_difference. Unless a node was restored or repaired lately, check the disks of both nodes.

      - alert: HarperClocksDiffer
        expr: abs(harper_peer_clock_ahead_seconds) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The clocks of {{ $labels.instance }} and {{ $labels.peer }} differ by more than 5 s'
          runbook: docs/operate/operating.md#clocks
          description: >-
            Of two concurrent writes the one with the later time wins, so the node that is ahead wins too often, and changes from far ahead
            are held back. Repair NTP on the node that all others name.

      - alert: HarperCertificateEnding
        expr: harper_certificate_remaining_seconds < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.kind }} {{ $labels.name }} on {{ $labels.instance }} ends within two weeks'
          runbook: docs/operate/security.md#renewal
          description: >-
            "harper certificates" shows who signed it. The node renews its own certificates; run "harper certificates renew" to see why that
            failed. Replace those that you provided, and remove those that are no longer used with remove_certificate.

      - alert: HarperServerErrors
        expr: sum by (job, instance) (rate(harper_request_duration_seconds_count{status=~"5.."}[5m])) / sum by (job, instance) (rate(harper_request_duration_seconds_count[5m])) > 0.02
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'More than 2 % of the requests to {{ $labels.instance }} fail'
          runbook: docs/operate/operating.md#requests-are-slow-or-refused
          description: >-
            "harper top" shows which requests. 503 means overload, 504 a search or a confirmation that took too long, and 507 a full disk.
            The cause of each 500 is in the log.

      - alert: HarperOverloaded
        expr: rate(harper_commit_refusals_total[5m]) > 0 or harper_rocksdb_stalled == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.database }} on {{ $labels.instance }} gets more writes than its disk takes'
          runbook: docs/operate/operating.md#requests-are-slow-or-refused
          description: >-
            Clients get 503 or wait, and nothing that was acknowledged is lost. Slow down bulk loads, declare a schema that indexes fewer
            attributes, or use a faster disk. More nodes do not help while each holds all data.

      - alert: HarperMemoryShort
        expr: dotnet_gc_heap_used_bytes / dotnet_gc_heap_limit_bytes > 0.9 and on (job, instance) harper_node_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The heap of {{ $labels.instance }} is nearly full'
          runbook: docs/operate/sizing.md#how-much-memory-a-node-needs
          description: >-
            Large requests are about to be refused. Give the process more memory, or send smaller transactions, and give sorted searches a
            limit.

      - alert: HarperFilesShort
        expr: process_open_fds / process_max_fds > 0.8 and on (job, instance) harper_node_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is running out of open files'
          runbook: docs/operate/sizing.md#open-files
          description: >-
            At the limit no database opens and no client connects. Raise LimitNOFILE of the service, or ulimit -n, and restart. Each
            database needs files, and two sockets for each peer.

      - alert: HarperBucketBehind
        expr: harper_bucket_lag_seconds > 60 or harper_bucket_restorable == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: 'The bucket lacks writes of {{ $labels.instance }}'
          runbook: docs/operate/bucket.md#watch-it
          description: >-
            No later moment of the cluster can be restored. "harper bucket_status" gives the reason, mostly the credentials, the quota or the
            network. The node catches up by itself.

      - alert: HarperBackupFailed
        expr: harper_backup_failed == 1
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: 'The scheduled backup of {{ $labels.instance }} fails'
          runbook: docs/operate/backups.md#on-a-schedule
          description: >-
            "harper status" gives the reason, mostly the room or the permissions of storage.backupPath. If the check found damage, test both
            disks, and run "harper repair" on the stopped node. The node tries again every 15 minutes, and keeps its older backups.

      - alert: HarperBackupOverdue
        expr: time() - harper_backup_due_timestamp_seconds > 6 * 3600
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'The backup of {{ $labels.instance }} is six hours late'
          runbook: docs/operate/backups.md#take-a-backup
          description: >-
            "harper actors" shows whether one is still being written, as happens on a network disk that hangs. Take one to another place
            now, with "harper backup FOLDER".

      - alert: HarperNeedsAttention
        expr: harper_alarms > 0 or harper_part_status{part!~"replication|storage|backups"} > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} reports a problem'
          runbook: docs/operate/operating.md#troubleshooting
          description: >-
            The node says in words what is wrong: "harper status" shows alarms, and "harper get_status" shows parts such as components and
            the export to a collector.
