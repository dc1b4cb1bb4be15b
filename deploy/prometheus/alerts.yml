# Alert rules for Burrow. deploy/manual/alerts.md explains each one, and the files *_test.yml test it.
# They expect every node to be scraped with job="burrow". To watch several clusters, add a label "cluster" to the targets.
groups:
  - name: burrow-cluster
    rules:
      # 1 if at least half of the scraped nodes see the node as up.
      - record: member:burrow_member_up:majority
        expr: avg by (cluster, member, member_zone) (burrow_member_up) >= bool 0.5

      # min, because a node that is cut off sees no leaders although the cluster works.
      - alert: BurrowShardWithoutLeader
        expr: min by (cluster) (burrow_shards_without_leader) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} shards have no leader, so their queues are unavailable.'
          runbook_url: alerts.md#burrowshardwithoutleader

      # A node that is waiting for the others can be scraped, but serves nothing. With service discovery, nodes that are
      # gone have no series at all, so the last hour supplies their cluster's label.
      - alert: BurrowClusterUnreachable
        expr: |
          max by (cluster) (
            (up{job="burrow"} unless on (cluster, instance) burrow_node_starting == 1)
            or 0 * max_over_time(up{job="burrow"}[1h])
          ) == 0
          or max by (cluster) (absent_over_time(up{job="burrow"}[1h]))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No node that serves clients can be scraped: the cluster is down or unreachable.'
          runbook_url: alerts.md#burrowclusterunreachable

      - alert: BurrowZoneDown
        expr: max by (cluster, member_zone) (member:burrow_member_up:majority) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'All nodes in zone {{ $labels.member_zone }} are down.'
          runbook_url: alerts.md#burrowzonedown

      - alert: BurrowNodeDown
        expr: |
          member:burrow_member_up:majority == 0
          and on (cluster, member_zone) member:burrow_member_up:majority == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.member }} in zone {{ $labels.member_zone }} is down.'
          runbook_url: alerts.md#burrownodedown

      # A long rolling restart has some node down nearly all the time, so a recent start suppresses this.
      - alert: BurrowNoRedundancy
        expr: |
          max by (cluster) (burrow_cluster_can_lose{failure="node"}) == 0
          and on (cluster) sum by (cluster, instance) (burrow_nodes) >= 3
          unless on (cluster) time() - process_start_time_seconds{job="burrow"} < 600
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'The failure of one more node would stop some shards.'
          runbook_url: alerts.md#burrownoredundancy

      - alert: BurrowShardsInOneZone
        expr: |
          min by (cluster) (burrow_shards_in_one_zone) > 0
          and on (cluster) count by (cluster) (count by (cluster, member_zone) (burrow_member_up)) >= 3
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} shards have available copies in only one zone.'
          runbook_url: alerts.md#burrowshardsinonezone

      - alert: BurrowReplicaLagRising
        expr: |
          burrow_replica_lag_entries > 1000
          and burrow_replica_lag_entries > burrow_replica_lag_entries offset 5m
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A replica of a shard that {{ $labels.instance }} leads is {{ $value }} entries behind.'
          runbook_url: alerts.md#burrowreplicalagrising

      - alert: BurrowControlLinkMissing
        expr: max by (cluster) (burrow_control_links_missing) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Some running nodes have a data connection but no control connection, so backups can fail.'
          runbook_url: alerts.md#burrowcontrollinkmissing

      - alert: BurrowVersionsMixed
        expr: count by (cluster) (count by (cluster, version) (last_over_time(burrow_build_info[15m]))) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: 'The nodes have run {{ $value }} different versions for a day.'
          runbook_url: alerts.md#burrowversionsmixed

      - alert: BurrowUpgradeNotFinalized
        expr: max by (cluster) (last_over_time(burrow_upgrade_pending[15m])) == 1
        for: 8d
        labels: {severity: warning}
        annotations:
          summary: 'The upgrade has not been finalized for eight days.'
          runbook_url: alerts.md#burrowupgradenotfinalized

      # The metric is 0 until the first backup, so a new cluster gets 26 hours to create one.
      - alert: BurrowBackupTooOld
        expr: |
          time() - max by (cluster) (burrow_backup_last_success_timestamp_seconds) > 26 * 3600
          and on (cluster) (
            burrow_backup_last_success_timestamp_seconds > 0
            or time() - process_start_time_seconds{job="burrow"} > 26 * 3600
          )
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'No backup has succeeded in the last 26 hours.'
          runbook_url: alerts.md#burrowbackuptooold

      # A failed backup is tried again within six minutes, so one failure does not fire this.
      - alert: BurrowBackupFailing
        expr: max by (cluster) (last_over_time(burrow_backup_failing[15m])) == 1
        for: 35m
        labels: {severity: warning}
        annotations:
          summary: 'The latest backup failed, found damage, or could not delete old backups.'
          runbook_url: alerts.md#burrowbackupfailing

  - name: burrow-nodes
    rules:
      - alert: BurrowScrapeFailing
        expr: |
          up{job="burrow"} == 0
          and on (cluster) max by (cluster) (burrow_nodes{state="down"}) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is up, but Prometheus cannot scrape it.'
          runbook_url: alerts.md#burrowscrapefailing

      - alert: BurrowNodeStuckStarting
        expr: burrow_node_starting == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is still waiting for its store or its cluster.'
          runbook_url: alerts.md#burrownodestuckstarting

      # In a cluster of two, the other node refuses keys while the voter restarts.
      - alert: BurrowNodeRefusesKeys
        expr: burrow_auth_stale == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} refuses all keys, because it may have missed a change to them.'
          runbook_url: alerts.md#burrownoderefuseskeys

      - alert: BurrowNodeRestarting
        expr: changes(process_start_time_seconds{job="burrow"}[30m]) > 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has restarted {{ $value }} times in 30 minutes.'
          runbook_url: alerts.md#burrownoderestarting

      - alert: BurrowShardOutOfService
        expr: burrow_shards_damaged + burrow_shards_quarantined > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} damaged or quarantined shards.'
          runbook_url: alerts.md#burrowshardoutofservice

      - alert: BurrowStoreSetAside
        expr: time() - burrow_store_set_aside_timestamp_seconds < 24 * 3600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} lost synced writes.'
          runbook_url: alerts.md#burrowstoresetaside

      # Every node reports this, because the sick one may not respond to a scrape.
      - alert: BurrowDiskHung
        expr: max by (cluster, member) (burrow_member_disk{condition="hung"})
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: 'The disk of node {{ $labels.member }} does not complete writes.'
          runbook_url: alerts.md#burrowdiskhung

      - alert: BurrowDiskLow
        expr: burrow_disk_low == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The disk of {{ $labels.instance }} is too full to lead shards that accept inserts.'
          runbook_url: alerts.md#burrowdisklow

      - alert: BurrowDiskAlmostFull
        expr: burrow_disk_used_ratio > 0.8
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The disk of {{ $labels.instance }} is {{ $value | humanizePercentage }} full.'
          runbook_url: alerts.md#burrowdiskalmostfull

      - alert: BurrowDiskFillingUp
        expr: |
          predict_linear(burrow_disk_used_ratio[6h], 24 * 3600) > 1
          and burrow_disk_used_ratio > 0.5
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: 'The disk of {{ $labels.instance }} will be full within 24 hours.'
          runbook_url: alerts.md#burrowdiskfillingup

      - alert: BurrowInsertsPaused
        expr: avg_over_time(burrow_inserts_paused[5m]) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is holding back inserts ({{ $labels.reason }}).'
          runbook_url: alerts.md#burrowinsertspaused

      - alert: BurrowSlowSync
        expr: histogram_quantile(0.99, rate(burrow_log_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'The p99 sync time on {{ $labels.instance }} is {{ $value | humanizeDuration }}.'
          runbook_url: alerts.md#burrowslowsync

      - alert: BurrowClockOffset
        expr: abs(burrow_time_seconds - timestamp(burrow_time_seconds)) > 0.25
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}.'
          runbook_url: alerts.md#burrowclockoffset

      - alert: BurrowCertificateExpiring
        expr: |
          (burrow_certificate_expiry_seconds > 0) - time() < 14 * 86400
          or (burrow_http_certificate_expiry_seconds > 0) - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          runbook_url: alerts.md#burrowcertificateexpiring

      - alert: BurrowCertificateReloadFailing
        expr: burrow_certificate_reload_failing == 1 or burrow_http_certificate_reload_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot load its changed certificate files.'
          runbook_url: alerts.md#burrowcertificatereloadfailing

      - alert: BurrowKeystoneDown
        expr: burrow_keystone_up == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot validate Keystone tokens.'
          runbook_url: alerts.md#burrowkeystonedown

      - alert: BurrowIssuerDown
        expr: burrow_oidc_issuer_up == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot fetch the signing keys of {{ $labels.issuer }}.'
          runbook_url: alerts.md#burrowissuerdown

  - name: burrow-clients
    rules:
      - record: cluster:burrow_slow_inserts:ratio_rate5m
        expr: |
          1 - sum by (cluster) (rate(burrow_http_insert_seconds_bucket{le="0.1"}[5m]))
          / sum by (cluster) (rate(burrow_http_insert_seconds_count[5m]))

      - record: cluster:burrow_slow_inserts:ratio_rate1h
        expr: |
          1 - sum by (cluster) (rate(burrow_http_insert_seconds_bucket{le="0.1"}[1h]))
          / sum by (cluster) (rate(burrow_http_insert_seconds_count[1h]))

      # Above 0 while the queue has a consumer.
      - record: queue:burrow_queue_consumed:max
        expr: |
          max by (cluster, account, queue) (
            burrow_queue_last_minute_messages{event=~"claimed|deleted"} or burrow_queue_messages{state="claimed"}
          )

      # max, because two nodes can report a partition while its leader changes.
      - record: queue:burrow_queue_dead_letters:max
        expr: sum by (cluster, account, queue) (max by (cluster, account, queue, partition) (burrow_queue_dead_letters))

      - record: queue:burrow_queue_oldest_visible_age_seconds:max
        expr: max by (cluster, account, queue) (burrow_queue_oldest_visible_age_seconds)

      - record: queue:burrow_queue_expected_wait_seconds:max
        expr: max by (cluster, account, queue) (burrow_queue_expected_wait_seconds)

      # The target is 99 % within 100 ms. The long window ignores short spikes, and the short one ends the alert.
      - alert: BurrowSlowInserts
        expr: |
          cluster:burrow_slow_inserts:ratio_rate1h > 0.05
          and cluster:burrow_slow_inserts:ratio_rate5m > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value | humanizePercentage }} of inserts take longer than 100 ms.'
          runbook_url: alerts.md#burrowslowinserts

      - alert: BurrowServerErrors
        expr: |
          sum by (cluster) (rate(burrow_http_requests_total{status="5xx", route!="health"}[5m]))
          / sum by (cluster) (rate(burrow_http_requests_total{route!="health"}[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value | humanizePercentage }} of requests fail with a 5xx status.'
          runbook_url: alerts.md#burrowservererrors

      - alert: BurrowQueueHasNoConsumer
        expr: |
          sum by (cluster, account, queue) (
            max by (cluster, account, queue, partition) (burrow_queue_messages{state="visible"})
          ) > 0
          and queue:burrow_queue_consumed:max == 0
          and queue:burrow_queue_dead_letters:max == 0
          unless max by (cluster, account, queue) (burrow_queue_rate_wait_seconds)
          unless max by (cluster, account, queue) (burrow_queue_worker_wait_seconds) < 60
          unless max by (cluster, account, queue) (burrow_queue_unattended)
          unless queue:burrow_queue_oldest_visible_age_seconds:max < queue:burrow_queue_expected_wait_seconds:max
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.account }}/{{ $labels.queue }} has {{ $value }} messages and no consumer.'
          runbook_url: alerts.md#burrowqueuehasnoconsumer

      # The range bridges the pauses between attempts, and a change of leader.
      - alert: BurrowJobsFailing
        expr: max by (cluster, account, queue) (max_over_time(burrow_queue_health{state="failing"}[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The jobs of {{ $labels.account }}/{{ $labels.queue }} are failing.'
          runbook_url: alerts.md#burrowjobsfailing

      # The range bridges a change of leader.
      - alert: BurrowQueueStuck
        expr: max by (cluster, account, queue) (max_over_time(burrow_queue_stuck[2m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The oldest message of {{ $labels.account }}/{{ $labels.queue }} keeps failing, or has waited for days.'
          runbook_url: alerts.md#burrowqueuestuck

      - alert: BurrowPartsStalled
        expr: max by (cluster, account, queue) (max_over_time(burrow_queue_parts_stalled[2m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A job of {{ $labels.account }}/{{ $labels.queue }} waits for parts that have stopped ending.'
          runbook_url: alerts.md#burrowpartsstalled

      - alert: BurrowResultsEvicted
        expr: max by (cluster, account, queue) (max_over_time(burrow_queue_results_evicted[2m]))
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.account }}/{{ $labels.queue }} has evicted results before keep_finished had passed.'
          runbook_url: alerts.md#burrowresultsevicted

      - alert: BurrowQueueFallingBehind
        expr: |
          queue:burrow_queue_oldest_visible_age_seconds:max
          > (queue:burrow_queue_expected_wait_seconds:max or queue:burrow_queue_oldest_visible_age_seconds:max * 0 + 900)
          and deriv(queue:burrow_queue_oldest_visible_age_seconds:max[10m]) > 0
          and queue:burrow_queue_consumed:max > 0
          and queue:burrow_queue_dead_letters:max == 0
          unless max by (cluster, account, queue) (burrow_queue_worker_wait_seconds) < 60
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Messages in {{ $labels.account }}/{{ $labels.queue }} wait {{ $value | humanizeDuration }}.'
          runbook_url: alerts.md#burrowqueuefallingbehind

      # It compares with a range, because the series has a short gap when the leader changes.
      - alert: BurrowDeadLettersArriving
        expr: |
          queue:burrow_queue_dead_letters:max
          > (max_over_time(queue:burrow_queue_dead_letters:max[10m] offset 15m) or queue:burrow_queue_dead_letters:max * 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.account }}/{{ $labels.queue }} has received dead letters, and now has {{ $value }}.'
          runbook_url: alerts.md#burrowdeadlettersarriving

      # An age instead of an increase, which would miss a queue's first discard. The range covers a change of leader.
      - alert: BurrowMessagesDiscarded
        expr: |
          min by (cluster, account, queue, source, subscription) (
            min_over_time(burrow_queue_unexpected_discard_age_seconds[2m])
          ) < 3600
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.account }}/{{ $labels.queue }} has discarded messages.'
          runbook_url: alerts.md#burrowmessagesdiscarded

      - alert: BurrowMessagesAboutToExpire
        expr: max by (cluster, account, queue) (burrow_queue_oldest_ttl_used_ratio) >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A message in {{ $labels.account }}/{{ $labels.queue }} has used {{ $value | humanizePercentage }} of its ttl.'
          runbook_url: alerts.md#burrowmessagesabouttoexpire

      - alert: BurrowSubscriptionFailing
        expr: max by (cluster, account, source, subscription) (burrow_subscription_failing_seconds{state="failing"}) > 300
        labels: {severity: warning}
        annotations:
          summary: 'Subscription {{ $labels.subscription }} of {{ $labels.account }}/{{ $labels.source }} is failing.'
          runbook_url: alerts.md#burrowsubscriptionfailing

      - alert: BurrowSubscriptionStalled
        expr: |
          max by (cluster, account, source, subscription) (max_over_time(burrow_subscription_stalled[2m]))
          unless on (cluster, account, source, subscription) burrow_subscription_failing_seconds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Subscription {{ $labels.subscription }} of {{ $labels.account }}/{{ $labels.source }} makes no progress.'
          runbook_url: alerts.md#burrowsubscriptionstalled

      - alert: BurrowWebhookGone
        expr: max by (cluster, account, source, subscription) (burrow_subscription_failing_seconds{state="gone"})
        labels: {severity: warning}
        annotations:
          summary: 'A 410 has paused subscription {{ $labels.subscription }} of {{ $labels.account }}/{{ $labels.source }}.'
          runbook_url: alerts.md#burrowwebhookgone

      - alert: BurrowWebhooksDropped
        expr: sum by (cluster) (increase(burrow_webhook_given_up_total{action="dropped"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Webhook messages were dropped after their last attempt.'
          runbook_url: alerts.md#burrowwebhooksdropped

      # A node counts the misses of an outage before its first scrape, which increase() cannot see.
      - alert: BurrowScheduleMissed
        expr: |
          sum by (cluster) (
            increase(burrow_schedule_missed_total[15m]) > 0
            or (burrow_schedule_missed_total > 0 and time() - process_start_time_seconds < 900)
            or increase(burrow_schedule_runs_total{result="unknown_time_zone"}[15m]) > 0
          )
        labels: {severity: warning}
        annotations:
          summary: 'A schedule has missed a run.'
          runbook_url: alerts.md#burrowschedulemissed

      # Each node reports the shards that it leads. A change of leader can count a shard twice for one scrape, or not at all.
      - alert: BurrowAccountAlmostFull
        expr: sum by (cluster, account, quota) (burrow_account_quota_used_ratio) >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.account }} has used {{ $value | humanizePercentage }} of its limit of {{ $labels.quota }}.'
          runbook_url: alerts.md#burrowaccountalmostfull

      # A rate, not a share: counting all requests by account would add a shared lookup to each of them.
      - alert: BurrowAccountLimited
        expr: sum by (cluster, account, reason) (rate(burrow_account_refused_total{reason=~"rate|limit"}[5m])) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Requests of {{ $labels.account }} are being rejected ({{ $labels.reason }}).'
          runbook_url: alerts.md#burrowaccountlimited
