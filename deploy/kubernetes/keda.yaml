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
        # The second argument of clamp_max allows one worker for each job that can run at once, and at least one. Its
        # factor must equal the threshold. Where that gauge is missing, every job counts as able to run.
        query: >-
          clamp_max(
            sum(max by (state) (burrow_queue_messages{account="shop",queue="orders",state=~"visible|claimed",partition=""}))
            or (
              sum(max by (state, partition) (burrow_queue_messages{account="shop",queue="orders",state=~"visible|claimed"}))
              or vector(0)
            ) and min(
              sum by (cluster) (burrow_shards_led and on (cluster, instance) burrow_queues_omitted == 0)
                >= bool max by (cluster) (burrow_shards)
              or 0 * max by (cluster) (up{job="burrow"})
            ) == 1,
            100 * scalar(
              sum(
                max by (partition) (burrow_queue_runnable_messages{account="shop",queue="orders"})
                or sum by (partition) (burrow_queue_messages{account="shop",queue="orders",state=~"visible|claimed"})
              ) > 1 or vector(1)
            )
          )
        # Without a result, keep the current number of workers.
        ignoreNullValues: "false"
        # Messages per worker.
        threshold: "100"
