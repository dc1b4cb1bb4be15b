# promtool test rules alerts_test.yml
# Each check lists all firing alerts, so it also fails if another alert fires by mistake.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: shards lose their leader
    interval: 1m
    input_series:
      - {series: 'burrow_shards_without_leader{instance="n1"}', values: '0 0 65 65 65 0'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="BurrowShardWithoutLeader"}', value: 1}]}
      - {expr: *firing, eval_time: 5m, exp_samples: []}

  - name: one node is cut off from a working cluster
    interval: 1m
    input_series:
      - {series: 'burrow_shards_without_leader{instance="n1"}', values: '65x10'}
      - {series: 'burrow_shards_without_leader{instance="n2"}', values: '0x10'}
      - {series: 'burrow_member_up{instance="n1", member="n2", member_zone="b"}', values: '0x10'}
      - {series: 'burrow_member_up{instance="n2", member="n2", member_zone="b"}', values: '1x10'}
      - {series: 'burrow_member_up{instance="n3", member="n2", member_zone="b"}', values: '1x10'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: []}

  - name: the control port of a node is closed, and it refuses keys
    interval: 1m
    input_series:
      - {series: 'burrow_control_links_missing{instance="n1"}', values: '0 2x7 0'}
      - {series: 'burrow_control_links_missing{instance="n2"}', values: '0 1x7 0'}
      - {series: 'burrow_auth_stale{instance="n1"}', values: '0 0 1x6 0'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: []}
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="BurrowControlLinkMissing"}', value: 1}]}
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="BurrowControlLinkMissing"}', value: 1}
          - {labels: '{alertname="BurrowNodeRefusesKeys"}', value: 1}
      - {expr: *firing, eval_time: 9m, exp_samples: []}

  - name: no node can be scraped
    interval: 1m
    input_series:
      - {series: 'up{instance="n1", job="burrow"}', values: '0x5'}
      - {series: 'up{instance="n2", job="burrow"}', values: '0x5'}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m, exp_samples: []}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="BurrowClusterUnreachable"}', value: 1}]}

  - name: all nodes are down, and one returns and waits for a majority
    interval: 1m
    input_series:
      - {series: 'up{instance="n1", job="burrow"}', values: '1 0 0 0 1x9'}
      - {series: 'burrow_node_starting{instance="n1"}', values: '0 stale _ _ 1x5 0x3'}
      - {series: 'up{instance="n2", job="burrow"}', values: '1 0x8 1x3'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="BurrowClusterUnreachable", alertstate="firing"}[1h]) > bool 7',
         eval_time: 9m, exp_samples: [{labels: '{alertname="BurrowClusterUnreachable", alertstate="firing", severity="critical"}', value: 1}]}
      - {expr: *firing, eval_time: 10m, exp_samples: []}

  - name: the targets of one of two clusters disappear, and one returns
    interval: 1m
    input_series:
      - {series: 'up{instance="n1", job="burrow", cluster="live"}', values: '1 stale _ _ 1x5'}
      - {series: 'burrow_node_starting{instance="n1", cluster="live"}', values: '_ _ _ _ 1x5'}
      - {series: 'up{instance="n1", job="burrow", cluster="test"}', values: '1x9'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="BurrowClusterUnreachable"}', value: 1}]}
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="BurrowClusterUnreachable"}', value: 1}]}

  - name: a disk hangs, and only another node says so
    interval: 1m
    input_series:
      - {series: 'burrow_member_disk{instance="n1", member="n2", condition="hung"}', values: '_ 1 1 stale'}
      - {series: 'burrow_member_disk{instance="n1", member="n3", condition="low"}', values: '1x5'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="BurrowDiskHung"}', value: 1}]}
      - {expr: *firing, eval_time: 3m, exp_samples: []}

  - name: all targets disappear
    interval: 1m
    input_series:
      - {series: 'up{instance="n1", job="burrow"}', values: '1 1 stale'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="BurrowClusterUnreachable"}', value: 1}]}

  - name: a zone is down, and later the lack of redundancy is reported
    interval: 1m
    input_series:
      - {series: 'burrow_member_up{instance="n1", member="n1", member_zone="a"}', values: '1x30'}
      - {series: 'burrow_member_up{instance="n1", member="n3", member_zone="c"}', values: '0x30'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x30'}
      - {series: 'up{instance="n3", job="burrow"}', values: '0x30'}
      - {series: 'burrow_nodes{instance="n1", state="up"}', values: '2x30'}
      - {series: 'burrow_nodes{instance="n1", state="down"}', values: '1x30'}
      - {series: 'burrow_cluster_can_lose{instance="n1", failure="node"}', values: '0x30'}
      - {series: 'process_start_time_seconds{instance="n1", job="burrow"}', values: '0x30'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="BurrowZoneDown"}', value: 1}]}
      - expr: *firing
        eval_time: 21m
        exp_samples:
          - {labels: '{alertname="BurrowNoRedundancy"}', value: 1}
          - {labels: '{alertname="BurrowZoneDown"}', value: 1}

  - name: one of two nodes in a zone is down
    interval: 1m
    input_series:
      - {series: 'burrow_member_up{instance="n1", member="n1", member_zone="a"}', values: '1x10'}
      - {series: 'burrow_member_up{instance="n1", member="n4", member_zone="a"}', values: '0x10'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="BurrowNodeDown"}', value: 1}]}

  - name: a single node has no redundancy by design
    interval: 1m
    input_series:
      - {series: 'burrow_nodes{instance="n1", state="up"}', values: '1x30'}
      - {series: 'burrow_cluster_can_lose{instance="n1", failure="node"}', values: '0x30'}
      - {series: 'burrow_shards_in_one_zone{instance="n1"}', values: '65x30'}
      - {series: 'burrow_member_up{instance="n1", member="n1", member_zone="a"}', values: '1x30'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 30m, exp_samples: []}

  - name: a slow rolling restart, with each node down for four minutes
    interval: 1m
    input_series:
      - {series: 'up{instance="n1", job="burrow"}', values: '0x3 1x19'}
      - {series: 'process_start_time_seconds{instance="n1", job="burrow"}', values: 'stale _x3 240x19'}
      - {series: 'burrow_member_up{instance="n4", member="n1", member_zone="a"}', values: '0x3 1x19'}
      - {series: 'up{instance="n2", job="burrow"}', values: '1x3 0x3 1x15'}
      - {series: 'process_start_time_seconds{instance="n2", job="burrow"}', values: '-9000x3 stale _x3 480x15'}
      - {series: 'burrow_member_up{instance="n4", member="n2", member_zone="b"}', values: '1x3 0x3 1x15'}
      - {series: 'up{instance="n3", job="burrow"}', values: '1x7 0x3 1x11'}
      - {series: 'process_start_time_seconds{instance="n3", job="burrow"}', values: '-9000x7 stale _x3 720x11'}
      - {series: 'burrow_member_up{instance="n4", member="n3", member_zone="c"}', values: '1x7 0x3 1x11'}
      - {series: 'up{instance="n4", job="burrow"}', values: '1x23'}
      - {series: 'burrow_nodes{instance="n4", state="up"}', values: '3x11 4x11'}
      - {series: 'burrow_nodes{instance="n4", state="down"}', values: '1x11 0x11'}
      - {series: 'burrow_cluster_can_lose{instance="n4", failure="node"}', values: '0x11 1x11'}
      - {series: 'burrow_shards_without_leader{instance="n4"}', values: '0x3 9 0x18'}
      - {series: 'burrow_build_info{instance="n4", version="1"}', values: '1x23'}
      - {series: 'burrow_build_info{instance="n1", version="2"}', values: '_x4 1x19'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 23m, exp_samples: []}

  - name: shards have copies in only one of three zones
    interval: 1m
    input_series:
      - {series: 'burrow_member_up{instance="n1", member="n1", member_zone="a"}', values: '1x10'}
      - {series: 'burrow_member_up{instance="n1", member="n2", member_zone="b"}', values: '1x10'}
      - {series: 'burrow_member_up{instance="n1", member="n3", member_zone="c"}', values: '1x10'}
      - {series: 'burrow_shards_in_one_zone{instance="n1"}', values: '2x10'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="BurrowShardsInOneZone"}', value: 1}]}

  - name: a replica falls behind, then catches up
    interval: 1m
    input_series:
      - {series: 'burrow_replica_lag_entries{instance="n1"}', values: '2000+1000x25 25000-2000x10'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 21m, exp_samples: [{labels: '{alertname="BurrowReplicaLagRising"}', value: 1}]}
      - {expr: *firing, eval_time: 33m, exp_samples: []}

  - name: a running node cannot be scraped
    interval: 1m
    input_series:
      - {series: 'up{instance="n1", job="burrow"}', values: '1x15'}
      - {series: 'up{instance="n2", job="burrow"}', values: '0x15'}
      - {series: 'burrow_nodes{instance="n1", state="down"}', values: '0x15'}
    promql_expr_test:
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="BurrowScrapeFailing"}', value: 1}]}

  - name: a node does not finish starting
    interval: 1m
    input_series:
      - {series: 'burrow_node_starting{instance="n1"}', values: '1x11 0'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
      - {series: 'up{instance="n2", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m, exp_samples: []}
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="BurrowNodeStuckStarting"}', value: 1}]}
      - {expr: *firing, eval_time: 12m, exp_samples: []}

  - name: a node restarts again and again
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{instance="n1", job="burrow"}', values: '0+60x6'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="BurrowNodeRestarting"}', value: 1}]}

  - name: a shard is damaged
    interval: 1m
    input_series:
      - {series: 'burrow_shards_damaged{instance="n1"}', values: '0 1x3'}
      - {series: 'burrow_shards_quarantined{instance="n1"}', values: '0x4'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m, exp_samples: []}
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="BurrowShardOutOfService"}', value: 1}]}

  - name: a disk fills up
    interval: 1m
    input_series:
      - {series: 'burrow_disk_used_ratio{instance="n1"}', values: '0.4+0.002x280'}
      - {series: 'burrow_disk_low{instance="n1"}', values: '0x269 1x10'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 40m, exp_samples: []}
      - {expr: *firing, eval_time: 90m, exp_samples: [{labels: '{alertname="BurrowDiskFillingUp"}', value: 1}]}
      - expr: *firing
        eval_time: 4h
        exp_samples:
          - {labels: '{alertname="BurrowDiskAlmostFull"}', value: 1}
          - {labels: '{alertname="BurrowDiskFillingUp"}', value: 1}
      - expr: *firing
        eval_time: 275m
        exp_samples:
          - {labels: '{alertname="BurrowDiskAlmostFull"}', value: 1}
          - {labels: '{alertname="BurrowDiskFillingUp"}', value: 1}
          - {labels: '{alertname="BurrowDiskLow"}', value: 1}

  - name: inserts are paused
    interval: 1m
    input_series:
      - {series: 'burrow_inserts_paused{instance="n1", reason="memory"}', values: '1x15'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="BurrowInsertsPaused"}', value: 1}]}

  - name: a node cannot reach Keystone, first briefly and then for long
    interval: 1m
    input_series:
      - {series: 'burrow_keystone_up{instance="n1"}', values: '1 0 0 0 1 0x8 1'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 8m, exp_samples: []}
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="BurrowKeystoneDown"}', value: 1}]}
      - {expr: *firing, eval_time: 14m, exp_samples: []}

  - name: a node cannot reach an OpenID Connect issuer
    interval: 1m
    input_series:
      - {series: 'burrow_oidc_issuer_up{instance="n1", issuer="corp"}', values: '1 0x18 1'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - {expr: *firing, eval_time: 18m, exp_samples: [{labels: '{alertname="BurrowIssuerDown"}', value: 1}]}
      - {expr: *firing, eval_time: 21m, exp_samples: []}

  - name: syncs are slow
    interval: 1m
    input_series:
      - {series: 'burrow_log_sync_seconds_bucket{instance="n1", le="0.1"}', values: '0+90x20'}
      - {series: 'burrow_log_sync_seconds_bucket{instance="n1", le="0.3"}', values: '0+100x20'}
      - {series: 'burrow_log_sync_seconds_bucket{instance="n1", le="+Inf"}', values: '0+100x20'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="BurrowSlowSync"}', value: 1}]}

  - name: a clock is half a second ahead
    interval: 1m
    input_series:
      - {series: 'burrow_time_seconds{instance="n1"}', values: '0.5+60x15'}
      - {series: 'burrow_time_seconds{instance="n2"}', values: '0.1+60x15'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="BurrowClockOffset"}', value: 1}]}

  - name: an HTTPS certificate has five days left, and there is no cluster certificate
    interval: 1m
    input_series:
      - {series: 'burrow_http_certificate_expiry_seconds{instance="n1"}', values: '432000x19 9000000'}
      - {series: 'burrow_certificate_expiry_seconds{instance="n1"}', values: '0x20'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="BurrowCertificateExpiring"}', value: 1}]}
      - {expr: *firing, eval_time: 20m, exp_samples: []}

  - name: a certificate cannot be reloaded
    interval: 1m
    input_series:
      - {series: 'burrow_certificate_reload_failing{instance="n1"}', values: '1x19 0'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="BurrowCertificateReloadFailing"}', value: 1}]}
      - {expr: *firing, eval_time: 20m, exp_samples: []}

  - name: inserts are slow, then recover
    interval: 1m
    input_series:
      - {series: 'burrow_http_insert_seconds_bucket{instance="n1", le="0.1"}', values: '0+50x20 1100+100x10'}
      - {series: 'burrow_http_insert_seconds_count{instance="n1"}', values: '0+100x31'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 15m, exp_samples: [{labels: '{alertname="BurrowSlowInserts"}', value: 1}]}
      - {expr: *firing, eval_time: 28m, exp_samples: []}

  - name: requests fail
    interval: 1m
    input_series:
      - {series: 'burrow_http_requests_total{instance="n1", route="queue", status="5xx"}', values: '0+10x15'}
      - {series: 'burrow_http_requests_total{instance="n1", route="queue", status="2xx"}', values: '0+90x15'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 12m, exp_samples: [{labels: '{alertname="BurrowServerErrors"}', value: 1}]}

  - name: a queue grows until a consumer starts
    interval: 1m
    input_series:
      - {series: 'burrow_queue_messages{instance="n1", account="shop", queue="orders", state="visible"}', values: '1+10x40'}
      - {series: 'burrow_queue_last_minute_messages{instance="n1", account="shop", queue="orders", event="claimed"}', values: '0x19 50x20'}
      - {series: 'burrow_queue_oldest_visible_age_seconds{instance="n1", account="shop", queue="orders"}', values: '0+60x19 60x20'}
      - {series: 'burrow_queue_dead_letters{instance="n1", account="shop", queue="orders"}', values: '0x40'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="BurrowQueueHasNoConsumer"}', value: 1}]}
      - {expr: *firing, eval_time: 21m, exp_samples: []}
    alert_rule_test:
      - eval_time: 16m
        alertname: BurrowQueueHasNoConsumer
        exp_alerts:
          - exp_labels: {severity: warning, account: shop, queue: orders}
            exp_annotations:
              summary: shop/orders has 161 messages and no consumer.
              runbook_url: alerts.md#burrowqueuehasnoconsumer

  - name: a queue that waits for its rate misses no consumer until the rate allows a take
    interval: 1m
    input_series:
      - {series: 'burrow_queue_messages{instance="n1", account="a", queue="q", state="visible"}', values: '3x40'}
      - {series: 'burrow_queue_last_minute_messages{instance="n1", account="a", queue="q", event="claimed"}', values: '0x40'}
      - {series: 'burrow_queue_dead_letters{instance="n1", account="a", queue="q"}', values: '0x40'}
      - {series: 'burrow_queue_rate_wait_seconds{instance="n1", account="a", queue="q"}', values: '1200-60x19 stale'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 30m, exp_samples: []}
      - {expr: *firing, eval_time: 37m, exp_samples: [{labels: '{alertname="BurrowQueueHasNoConsumer"}', value: 1}]}

  - name: messages of held or limited groups raise no alert until they wait for workers
    interval: 1m
    input_series:
      - {series: 'burrow_queue_messages{instance="n1", account="a", queue="q", state="visible"}', values: '3x80'}
      - {series: 'burrow_queue_last_minute_messages{instance="n1", account="a", queue="q", event="claimed"}', values: '0x20 5x60'}
      - {series: 'burrow_queue_dead_letters{instance="n1", account="a", queue="q"}', values: '0x80'}
      - {series: 'burrow_queue_oldest_visible_age_seconds{instance="n1", account="a", queue="q"}', values: '0+60x80'}
      - {series: 'burrow_queue_worker_wait_seconds{instance="n1", account="a", queue="q"}', values: '0x50 60+60x30'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 19m, exp_samples: []}
      - {expr: *firing, eval_time: 50m, exp_samples: []}
      - {expr: *firing, eval_time: 70m, exp_samples: [{labels: '{alertname="BurrowQueueFallingBehind"}', value: 1}]}

  - name: the partitions of a queue add up, and one that two nodes report counts once
    interval: 1m
    input_series:
      - {series: 'burrow_queue_messages{instance="n1", account="a", queue="q", partition="0", state="visible"}', values: '3x20'}
      - {series: 'burrow_queue_messages{instance="n1", account="a", queue="q", partition="1", state="visible"}', values: '4x20'}
      - {series: 'burrow_queue_messages{instance="n2", account="a", queue="q", partition="1", state="visible"}', values: '4x20'}
      - {series: 'burrow_queue_messages{instance="n1", account="a", queue="q", partition="0", state="claimed"}', values: '0x20'}
      - {series: 'burrow_queue_dead_letters{instance="n1", account="a", queue="q", partition="0"}', values: '0x20'}
    alert_rule_test:
      - eval_time: 16m
        alertname: BurrowQueueHasNoConsumer
        exp_alerts:
          - exp_labels: {severity: warning, account: a, queue: q}
            exp_annotations:
              summary: a/q has 7 messages and no consumer.
              runbook_url: alerts.md#burrowqueuehasnoconsumer

  - name: consumers are too slow
    interval: 1m
    input_series:
      - {series: 'burrow_queue_messages{instance="n1", account="shop", queue="orders", state="visible"}', values: '1+10x40'}
      - {series: 'burrow_queue_last_minute_messages{instance="n1", account="shop", queue="orders", event="claimed"}', values: '5x40'}
      - {series: 'burrow_queue_oldest_visible_age_seconds{instance="n1", account="shop", queue="orders"}', values: '900+30x40'}
      - {series: 'burrow_queue_dead_letters{instance="n1", account="shop", queue="orders"}', values: '0x40'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 18m, exp_samples: [{labels: '{alertname="BurrowQueueFallingBehind"}', value: 1}]}

  - name: dead letters arrive once, and nobody is expected to consume them
    interval: 1m
    input_series:
      - {series: 'burrow_queue_messages{instance="n1", account="shop", queue="dead", state="visible"}', values: '0 3x50'}
      - {series: 'burrow_queue_last_minute_messages{instance="n1", account="shop", queue="dead", event="claimed"}', values: '0x51'}
      - {series: 'burrow_queue_oldest_visible_age_seconds{instance="n1", account="shop", queue="dead"}', values: '0+60x51'}
      - {series: 'burrow_queue_dead_letters{instance="n1", account="shop", queue="dead"}', values: '0 3x17 stale 3x31'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="BurrowDeadLettersArriving"}', value: 1}]}
      - {expr: *firing, eval_time: 20m, exp_samples: []}
      - {expr: *firing, eval_time: 34m, exp_samples: []}

  - name: dead letters arrive in the smaller of two partitions, and two nodes report the other
    interval: 1m
    input_series:
      - {series: 'burrow_queue_dead_letters{instance="n1", account="shop", queue="dead", partition="0"}', values: '31x40'}
      - {series: 'burrow_queue_dead_letters{instance="n2", account="shop", queue="dead", partition="0"}', values: '31x40'}
      - {series: 'burrow_queue_dead_letters{instance="n2", account="shop", queue="dead", partition="1"}', values: '5x30 9x9'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 29m, exp_samples: []}
      - {expr: *firing, eval_time: 34m, exp_samples: [{labels: '{alertname="BurrowDeadLettersArriving"}', value: 1}]}
      - {expr: 'sum(queue:burrow_queue_dead_letters:max)', eval_time: 34m, exp_samples: [{labels: '{}', value: 40}]}

  - name: a queue discards its first message, and its leader changes
    interval: 1m
    input_series:
      - {series: 'burrow_queue_unexpected_discard_age_seconds{instance="n1", account="shop", queue="orders"}', values: '_x5 10+60x9 stale'}
      - {series: 'burrow_queue_unexpected_discard_age_seconds{instance="n2", account="shop", queue="orders"}', values: '_x16 670+60x60'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m, exp_samples: []}
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="BurrowMessagesDiscarded"}', value: 1}]}
      - {expr: *firing, eval_time: 15m, exp_samples: [{labels: '{alertname="BurrowMessagesDiscarded"}', value: 1}]}
      - {expr: *firing, eval_time: 70m, exp_samples: []}
    alert_rule_test:
      - eval_time: 20m
        alertname: BurrowMessagesDiscarded
        exp_alerts:
          - exp_labels: {severity: warning, account: shop, queue: orders}
            exp_annotations:
              summary: shop/orders has discarded messages.
              runbook_url: alerts.md#burrowmessagesdiscarded

  - name: expected discards raise no alert
    interval: 1m
    input_series:
      - {series: 'burrow_queue_discarded_messages_total{instance="n1", account="shop", queue="ticks", reason="dropped"}', values: '1+50x20'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 18m, exp_samples: []}

  - name: the oldest message uses up its ttl, until a worker takes it
    interval: 1m
    input_series:
      - {series: 'burrow_queue_oldest_ttl_used_ratio{instance="n1", account="shop", queue="orders"}', values: '0.7 0.75 0.8 0.85 0.9 stale'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m, exp_samples: []}
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="BurrowMessagesAboutToExpire"}', value: 1}]}
      - {expr: *firing, eval_time: 6m, exp_samples: []}

  - name: a webhook message is dropped; dead letters have their own alert
    interval: 1m
    input_series:
      - {series: 'burrow_webhook_given_up_total{instance="n1", action="dropped"}', values: '0x5 1x40'}
      - {series: 'burrow_webhook_given_up_total{instance="n1", action="dead_letter"}', values: '0+1x45'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="BurrowWebhooksDropped"}', value: 1}]}
      - {expr: *firing, eval_time: 30m, exp_samples: []}

  - name: a subscription fails, and then its receiver is gone
    interval: 1m
    input_series:
      - {series: 'burrow_subscription_failing_seconds{instance="n1", account="shop", source="orders", subscription="a", state="failing"}', values: '0+60x10 stale'}
      - {series: 'burrow_subscription_failing_seconds{instance="n1", account="shop", source="orders", subscription="a", state="gone"}', values: '_x11 660+60x5'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 7m, exp_samples: [{labels: '{alertname="BurrowSubscriptionFailing"}', value: 1}]}
      - {expr: *firing, eval_time: 14m, exp_samples: [{labels: '{alertname="BurrowWebhookGone"}', value: 1}]}

  - name: jobs fail for two minutes, and later for twenty
    interval: 1m
    input_series:
      - {series: 'burrow_queue_health{instance="n1", account="shop", queue="jobs", state="failing"}', values: '1x2 stale _x16 1x20 stale'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 11m, exp_samples: []}
      - {expr: *firing, eval_time: 32m, exp_samples: [{labels: '{alertname="BurrowJobsFailing"}', value: 1}]}
      - {expr: *firing, eval_time: 48m, exp_samples: []}

  - name: a queue is marked as having no worker for half an hour
    interval: 1m
    input_series:
      - {series: 'burrow_queue_messages{instance="n1", account="shop", queue="log", state="visible"}', values: '5x60'}
      - {series: 'burrow_queue_last_minute_messages{instance="n1", account="shop", queue="log", event="claimed"}', values: '0x60'}
      - {series: 'burrow_queue_dead_letters{instance="n1", account="shop", queue="log"}', values: '0x60'}
      - {series: 'burrow_queue_unattended{instance="n1", account="shop", queue="log"}', values: '1x30 stale'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 29m, exp_samples: []}
      - {expr: *firing, eval_time: 50m, exp_samples: [{labels: '{alertname="BurrowQueueHasNoConsumer"}', value: 1}]}

  - name: messages may wait for 90 minutes, and their periodic worker has died
    interval: 1m
    input_series:
      - {series: 'burrow_queue_messages{instance="n1", account="shop", queue="cron", state="visible"}', values: '5x120'}
      - {series: 'burrow_queue_last_minute_messages{instance="n1", account="shop", queue="cron", event="claimed"}', values: '0x120'}
      - {series: 'burrow_queue_dead_letters{instance="n1", account="shop", queue="cron"}', values: '0x120'}
      - {series: 'burrow_queue_oldest_visible_age_seconds{instance="n1", account="shop", queue="cron"}', values: '0+60x120'}
      - {series: 'burrow_queue_expected_wait_seconds{instance="n1", account="shop", queue="cron"}', values: '5400x120'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 100m, exp_samples: []}
      - {expr: *firing, eval_time: 110m, exp_samples: [{labels: '{alertname="BurrowQueueHasNoConsumer"}', value: 1}]}

  - name: messages may wait for 90 minutes, and their worker is too slow
    interval: 1m
    input_series:
      - {series: 'burrow_queue_messages{instance="n1", account="shop", queue="cron", state="visible"}', values: '5x120'}
      - {series: 'burrow_queue_last_minute_messages{instance="n1", account="shop", queue="cron", event="claimed"}', values: '1x120'}
      - {series: 'burrow_queue_dead_letters{instance="n1", account="shop", queue="cron"}', values: '0x120'}
      - {series: 'burrow_queue_oldest_visible_age_seconds{instance="n1", account="shop", queue="cron"}', values: '0+60x120'}
      - {series: 'burrow_queue_expected_wait_seconds{instance="n1", account="shop", queue="cron"}', values: '5400x120'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 100m, exp_samples: []}
      - {expr: *firing, eval_time: 110m, exp_samples: [{labels: '{alertname="BurrowQueueFallingBehind"}', value: 1}]}

  - name: a subscription is stalled for ten minutes
    interval: 1m
    input_series:
      - {series: 'burrow_subscription_stalled{instance="n1", account="shop", source="orders", subscription="a"}', values: '1x10 stale'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 7m, exp_samples: [{labels: '{alertname="BurrowSubscriptionStalled"}', value: 1}]}
      - {expr: *firing, eval_time: 15m, exp_samples: []}

  - name: a schedule misses a run, and later as many during an outage
    interval: 1m
    input_series:
      - {series: 'burrow_schedule_missed_total{instance="n1"}', values: '0x20 1x20 _x19 1x30'}
      - {series: 'process_start_time_seconds{instance="n1"}', values: '0x41 _x19 3660x30'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 18m, exp_samples: []}
      - {expr: *firing, eval_time: 23m, exp_samples: [{labels: '{alertname="BurrowScheduleMissed"}', value: 1}]}
      - {expr: *firing, eval_time: 40m, exp_samples: []}
      - {expr: *firing, eval_time: 63m, exp_samples: [{labels: '{alertname="BurrowScheduleMissed"}', value: 1}]}
      - {expr: *firing, eval_time: 80m, exp_samples: []}

  - name: an account is over its rate
    interval: 1m
    input_series:
      - {series: 'burrow_account_refused_total{instance="n1", account="shop", reason="rate"}', values: '0+60x20'}
      - {series: 'burrow_account_refused_total{instance="n1", account="bank", reason="rights"}', values: '0+60x20'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 18m, exp_samples: [{labels: '{alertname="BurrowAccountLimited"}', value: 1}]}

  - name: a queue is stuck for half an hour, during which its leader changes
    interval: 1m
    input_series:
      - {series: 'burrow_queue_stuck{instance="n1", account="shop", queue="jobs"}', values: '1x9 stale'}
      - {series: 'burrow_queue_stuck{instance="n2", account="shop", queue="jobs"}', values: '_x11 1x19 stale'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="BurrowQueueStuck"}', value: 1}]}
      - {expr: *firing, eval_time: 35m, exp_samples: []}

  - name: the parts of a job stall, across a change of leader
    interval: 1m
    input_series:
      - {series: 'burrow_queue_parts_stalled{instance="n1", account="shop", queue="jobs"}', values: '1x2 stale'}
      - {series: 'burrow_queue_parts_stalled{instance="n2", account="shop", queue="jobs"}', values: '_x3 1x7 stale'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="BurrowPartsStalled"}', value: 1}]}
      - {expr: *firing, eval_time: 15m, exp_samples: []}

  - name: two partitions evict results
    interval: 1m
    input_series:
      - {series: 'burrow_queue_results_evicted{instance="n1", account="shop", queue="jobs", partition="0"}', values: '_x5 1x5 stale'}
      - {series: 'burrow_queue_results_evicted{instance="n2", account="shop", queue="jobs", partition="1"}', values: '_x5 1x5 stale'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m, exp_samples: []}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="BurrowResultsEvicted"}', value: 1}]}
      - {expr: *firing, eval_time: 15m, exp_samples: []}

  - name: an account fills its quota over two nodes, and its other quota does not add to that
    interval: 1m
    input_series:
      - {series: 'burrow_account_quota_used_ratio{instance="n1", account="shop", quota="stored_bytes"}', values: '0.5x30'}
      - {series: 'burrow_account_quota_used_ratio{instance="n2", account="shop", quota="stored_bytes"}', values: '0.25x9 0.35x9 0.1x10'}
      - {series: 'burrow_account_quota_used_ratio{instance="n1", account="shop", quota="queues"}', values: '0.7x30'}
      - {series: 'up{instance="n1", job="burrow"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m, exp_samples: []}
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="BurrowAccountAlmostFull"}', value: 1}]}
      - {expr: *firing, eval_time: 21m, exp_samples: []}
