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
        # the queue for one scrape interval, hence the max. An empty queue may have no series, so the result is 0 as
        # long as some node reports queues.
        query: >-
          sum(max by (state, partition) (burrow_queue_messages{account="shop",queue="orders",state=~"visible|claimed"}))
          or 0 * max(burrow_queue_sample_age_seconds)
        # If Prometheus cannot scrape Burrow, keep the current number of workers.
        ignoreNullValues: "false"
        # Messages per worker.
        threshold: "100"
