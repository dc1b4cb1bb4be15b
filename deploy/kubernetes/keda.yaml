---
# Scales the deployment "worker" by the backlog of the queue shop/orders. It needs KEDA, and a Prometheus that scrapes
# Burrow. Apply it in the namespace of the deployment.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: worker
spec:
  scaleTargetRef:
    name: worker
  minReplicaCount: 0
  maxReplicaCount: 20
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring.svc:9090
        # Claimed messages count too, so that busy workers are not stopped. After a leader change two nodes can report
        # the queue for one scrape interval, hence the max.
        # An empty queue may have no series, and a partitioned one has several leaders. In these two cases there is a
        # result only while the leaders of all shards report all of their queues.
        query: >-
          sum(max by (state) (burrow_queue_messages{account="shop",queue="orders",state=~"visible|claimed",partition=""}))
          or (
            sum(max by (state, partition) (burrow_queue_messages{account="shop",queue="orders",state=~"visible|claimed"}))
            or vector(0)
          ) and min(
            sum by (cluster) (burrow_shards_led and on (cluster, instance) burrow_queues_omitted == 0)
              >= bool max by (cluster) (burrow_shards)
            or 0 * max by (cluster) (up{job="burrow"})
          ) == 1
        # Without a result, keep the current number of workers.
        ignoreNullValues: "false"
        # Messages per worker.
        threshold: "100"
