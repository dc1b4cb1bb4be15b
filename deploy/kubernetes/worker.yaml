---
# Workers for the queue shop/orders; see deploy/manual/worker-service.md. `burrow work` posts each job to the
# application in the same pod. keda.yaml scales this deployment.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: worker
  template:
    metadata:
      labels:
        app.kubernetes.io/name: worker
    spec:
      # Ten seconds more than --grace, and ten for the application.
      terminationGracePeriodSeconds: 45
      automountServiceAccountToken: false
      # A service named burrow would add BURROW_* variables.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      # As a sidecar, the application is stopped only after the worker has finished its jobs.
      initContainers:
        - name: application
          image: registry.example.org/shop:1.0
          restartPolicy: Always
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
      containers:
        - name: worker
          image: registry.example.org/burrow:0.10.0
          args: [work, shop/orders, --concurrency=4, --grace=25, "--url=http://127.0.0.1:3000/jobs"]
          env:
            - name: BURROW_ENDPOINT
              value: https://burrow.queues.svc:8443
            - name: BURROW_KEY_FILE
              value: /etc/burrow-worker/worker.key
            - name: BURROW_TLS_CA
              value: /etc/burrow-worker/ca.crt
          volumeMounts:
            - name: credentials
              mountPath: /etc/burrow-worker
              readOnly: true
          resources:
            requests:
              cpu: 20m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
      volumes:
        - name: credentials
          secret:
            secretName: burrow-worker
