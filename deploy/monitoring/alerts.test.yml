# promtool test rules alerts.test.yml: each alert fires for the node "bad", and none for the node "good".
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="harper",instance="good"}', values: '1+0x60'}
      - {series: 'up{job="harper",instance="bad"}', values: '0+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperNodeDown",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="harper",instance="good"}', values: '1+0x60'}
      - {series: 'process_start_time_seconds{job="harper",instance="bad"}', values: '1+60x60'}
      - {series: 'harper_node_info{job="harper",instance="good"}', values: '1+0x60'}
      - {series: 'harper_node_info{job="harper",instance="bad"}', values: '1+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperRestarting",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_database_writable{job="harper",instance="good",database="data"}', values: '1+0x60'}
      - {series: 'harper_database_writable{job="harper",instance="bad",database="data"}', values: '0+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperWritesRefused",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_disk_free_bytes{job="harper",instance="good",database="data"}', values: '50+0x60'}
      - {series: 'harper_disk_free_bytes{job="harper",instance="bad",database="data"}', values: '5+0x60'}
      - {series: 'harper_disk_size_bytes{job="harper",instance="good",database="data"}', values: '100+0x60'}
      - {series: 'harper_disk_size_bytes{job="harper",instance="bad",database="data"}', values: '100+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperDiskFilling",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_replication_connected{job="harper",instance="good",peer="b",database="data"}', values: '1+0x60'}
      - {series: 'harper_replication_connected{job="harper",instance="bad",peer="b",database="data"}', values: '0+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperPeerDisconnected",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_replication_lag_seconds{job="harper",instance="good",peer="b",database="data"}', values: '1+0x60'}
      - {series: 'harper_replication_lag_seconds{job="harper",instance="bad",peer="b",database="data"}', values: '90+0x60'}
      - {series: 'harper_replication_connected{job="harper",instance="good",peer="b",database="data"}', values: '1+0x60'}
      - {series: 'harper_replication_connected{job="harper",instance="bad",peer="b",database="data"}', values: '1+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperReplicationLag",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_copy_rows{job="harper",instance="good",database="data"}', values: '0+100x60'}
      - {series: 'harper_copy_rows{job="harper",instance="bad",database="data"}', values: '7+0x60'}
      - {series: 'harper_copy_running{job="harper",instance="good",database="data"}', values: '1+0x60'}
      - {series: 'harper_copy_running{job="harper",instance="bad",database="data"}', values: '1+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperCopyStalled",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_residency_degraded{job="harper",instance="good",database="data",table="dog"}', values: '0+0x42 1+0x10'}
      - {series: 'harper_residency_degraded{job="harper",instance="bad",database="data",table="dog"}', values: '1+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperTooFewCopies",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_residency_missing{job="harper",instance="good",database="data",table="dog"}', values: '0+0x60'}
      - {series: 'harper_residency_missing{job="harper",instance="bad",database="data",table="dog"}', values: '1+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperRecordsMissing",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_quarantine_transactions{job="harper",instance="good",database="data"}', values: '0+0x60'}
      - {series: 'harper_quarantine_transactions{job="harper",instance="bad",database="data"}', values: '2+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperQuarantine",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_comparison_differences_total{job="harper",instance="good"}', values: '3+0x60'}
      - {series: 'harper_comparison_differences_total{job="harper",instance="bad"}', values: '0+1x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperTablesDiffered",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_peer_clock_ahead_seconds{job="harper",instance="good",peer="b"}', values: '0.1+0x60'}
      - {series: 'harper_peer_clock_ahead_seconds{job="harper",instance="bad",peer="b"}', values: '-9+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperClocksDiffer",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_certificate_remaining_seconds{job="harper",instance="good",name="n",kind="certificate"}', values: '9000000+0x60'}
      - {series: 'harper_certificate_remaining_seconds{job="harper",instance="bad",name="n",kind="certificate"}', values: '86400+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperCertificateEnding",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_request_duration_seconds_count{job="harper",instance="good",status="500"}', values: '0+1x60'}
      - {series: 'harper_request_duration_seconds_count{job="harper",instance="bad",status="500"}', values: '0+100x60'}
      - {series: 'harper_request_duration_seconds_count{job="harper",instance="good",status="200"}', values: '0+900x60'}
      - {series: 'harper_request_duration_seconds_count{job="harper",instance="bad",status="200"}', values: '0+900x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperServerErrors",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_commit_refusals_total{job="harper",instance="good",database="data"}', values: '4+0x60'}
      - {series: 'harper_commit_refusals_total{job="harper",instance="bad",database="data"}', values: '0+5x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperOverloaded",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'dotnet_gc_heap_used_bytes{job="harper",instance="good"}', values: '10+0x60'}
      - {series: 'dotnet_gc_heap_used_bytes{job="harper",instance="bad"}', values: '95+0x60'}
      - {series: 'dotnet_gc_heap_limit_bytes{job="harper",instance="good"}', values: '100+0x60'}
      - {series: 'dotnet_gc_heap_limit_bytes{job="harper",instance="bad"}', values: '100+0x60'}
      - {series: 'harper_node_info{job="harper",instance="good"}', values: '1+0x60'}
      - {series: 'harper_node_info{job="harper",instance="bad"}', values: '1+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperMemoryShort",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{job="harper",instance="good"}', values: '10+0x60'}
      - {series: 'process_open_fds{job="harper",instance="bad"}', values: '90+0x60'}
      - {series: 'process_max_fds{job="harper",instance="good"}', values: '100+0x60'}
      - {series: 'process_max_fds{job="harper",instance="bad"}', values: '100+0x60'}
      - {series: 'harper_node_info{job="harper",instance="good"}', values: '1+0x60'}
      - {series: 'harper_node_info{job="harper",instance="bad"}', values: '1+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperFilesShort",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_bucket_lag_seconds{job="harper",instance="good"}', values: '4+0x60'}
      - {series: 'harper_bucket_lag_seconds{job="harper",instance="bad"}', values: '0+60x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: '{alertname="HarperBucketBehind",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_backup_failed{job="harper",instance="good"}', values: '0+0x60'}
      - {series: 'harper_backup_failed{job="harper",instance="bad"}', values: '1+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperBackupFailed",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_backup_due_timestamp_seconds{job="harper",instance="good"}', values: '0+0x60'}
      - {series: 'harper_backup_due_timestamp_seconds{job="harper",instance="bad"}', values: '-30000+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperBackupOverdue",instance="bad"}', value: 1}]
  - interval: 1m
    input_series:
      - {series: 'harper_alarms{job="harper",instance="good"}', values: '0+0x60'}
      - {series: 'harper_alarms{job="harper",instance="bad"}', values: '1+0x60'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{alertname="HarperNeedsAttention",instance="bad"}', value: 1}]
