# promtool test rules slow_alerts_test.yml
# Each check lists all firing alerts, so it also fails if another alert fires by mistake.
rule_files: [alerts.yml]
evaluation_interval: 30m
tests:
  - name: versions stay mixed
    interval: 5m
    input_series:
      - {series: 'burrow_build_info{instance="n1", version="1"}', values: '1x320'}
      - {series: 'burrow_build_info{instance="n2", version="2"}', values: '1x320'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x2500'}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 23h
        exp_samples: []
      - {expr: *firing, eval_time: 25h, exp_samples: [{labels: '{alertname="BurrowVersionsMixed"}', value: 1}]}

  - name: the last backup is old
    interval: 5m
    input_series:
      - {series: 'burrow_backup_last_success_timestamp_seconds{instance="n1"}', values: '60x340'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x2500'}
    promql_expr_test:
      - {expr: *firing, eval_time: 26h, exp_samples: []}
      - {expr: *firing, eval_time: 27h, exp_samples: [{labels: '{alertname="BurrowBackupTooOld"}', value: 1}]}

  - name: backups fail once, and later keep failing
    interval: 5m
    input_series:
      - {series: 'burrow_backup_failing{instance="n1"}', values: '1x2 0x20 1x40'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x2500'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1h, exp_samples: []}
      - {expr: *firing, eval_time: 3h, exp_samples: [{labels: '{alertname="BurrowBackupFailing"}', value: 1}]}

  - name: a new cluster never gets a backup
    interval: 5m
    input_series:
      - {series: 'burrow_backup_last_success_timestamp_seconds{instance="n1"}', values: '0x360'}
      - {series: 'process_start_time_seconds{instance="n1", job="burrow"}', values: '7200x360'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x2500'}
    promql_expr_test:
      - {expr: *firing, eval_time: 27h, exp_samples: []}
      - {expr: *firing, eval_time: 29h, exp_samples: [{labels: '{alertname="BurrowBackupTooOld"}', value: 1}]}

  - name: a store was set aside
    interval: 5m
    input_series:
      - {series: 'burrow_store_set_aside_timestamp_seconds{instance="n1"}', values: '1x320'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x2500'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1h, exp_samples: [{labels: '{alertname="BurrowStoreSetAside"}', value: 1}]}
      - {expr: *firing, eval_time: 25h, exp_samples: []}

  - name: an upgrade is left unfinished
    interval: 5m
    input_series:
      - {series: 'burrow_upgrade_pending{instance="n1"}', values: '1x2500'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x2500'}
    promql_expr_test:
      - {expr: *firing, eval_time: 7d, exp_samples: []}
      - {expr: *firing, eval_time: 8d2h, exp_samples: [{labels: '{alertname="BurrowUpgradeNotFinalized"}', value: 1}]}
