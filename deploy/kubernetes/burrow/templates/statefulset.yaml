{{- $name := include "burrow.fullname" . }}
{{- $zone := include "burrow.zoneSource" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "burrow.metadata" . | nindent 2 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # No node is ready without a majority, so the pods must start together. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "burrow.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "burrow.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- merge (dict "kubectl.kubernetes.io/default-container" "burrow") .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      # Service links would define BURROW_* variables, which the node reads as settings.
      enableServiceLinks: false
      # On SIGTERM a node takes up to 8 seconds to hand over its leaders, then drains, then closes its store.
      terminationGracePeriodSeconds: {{ add .Values.shutdown.delay .Values.shutdown.drain 45 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        {{- if ne $zone "none" }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: {{ .Values.zone.minimum }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              {{- include "burrow.selector" . | nindent 14 }}
        {{- end }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "burrow.selector" . | nindent 14 }}
      {{- range $key, $value := dict "imagePullSecrets" .Values.image.pullSecrets "nodeSelector" .Values.nodeSelector
        "tolerations" .Values.tolerations "priorityClassName" .Values.priorityClassName }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- if eq $zone "lookup" }}
      initContainers:
        - name: zone
          image: {{ .Values.zone.lookupImage | quote }}
          command: [sh, -euc, {{ .Files.Get "lookup-zone.sh" | replace "$" "$$" | quote }}]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 32Mi}
          securityContext:
            {{- include "burrow.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/burrow/config, readOnly: true}
            - {name: api-access, mountPath: /etc/burrow/api, readOnly: true}
            - {name: run, mountPath: /run/burrow}
      {{- end }}
      containers:
        - name: burrow
          {{- $repository := required "set image.repository to the image that you built" .Values.image.repository }}
          image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - serve
            - --config={{ eq $zone "lookup" | ternary "/run/burrow/burrow.conf" "/etc/burrow/config/$(POD_NAME).conf" }}
            {{- include "burrow.flags" . | trim | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- if eq $zone "label" }}
            - name: BURROW_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
            {{- if dig "requests" "cpu" "" .Values.resources }}
            # Without a CPU limit the node would start threads for every core of the machine.
            - name: BURROW_RESOURCES_CORES
              valueFrom: {resourceFieldRef: {resource: requests.cpu}}
            {{- end }}
            # A subdirectory, because the volume's root belongs to root and contains lost+found.
            - name: BURROW_DATA
              value: /var/lib/burrow/data
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: https, containerPort: 8443}
            - {name: admin, containerPort: 8444}
            - {name: control, containerPort: 7700}
            - {name: peer, containerPort: 7701}
          # A node that waits for a majority is live but not ready. Restarting it would not help.
          startupProbe:
            httpGet: {path: /healthz/live, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /healthz/live, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /healthz/ready, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          lifecycle:
            preStop:
              sleep: {seconds: {{ .Values.shutdown.delay }}}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "burrow.containerSecurity" . | nindent 12 }}
          # No subPath: Kubernetes would not update those files when a certificate is renewed.
          volumeMounts:
            - {name: data, mountPath: /var/lib/burrow}
            - {name: config, mountPath: /etc/burrow/config, readOnly: true}
            - {name: tls, mountPath: /etc/burrow/tls, readOnly: true}
            - {name: nodes, mountPath: /etc/burrow/nodes, readOnly: true}
            - {name: run, mountPath: /run/burrow}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: tls
          secret:
            secretName: {{ include "burrow.tlsSecret" . }}
            defaultMode: 288 # 0440
        - name: nodes
          secret:
            secretName: {{ .Values.secrets.nodes | default (printf "%s-nodes" $name) | quote }}
            defaultMode: 288
        # Survives a restart of the container but not of the pod, as disk.failure_marker requires.
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        {{- if eq $zone "lookup" }}
        - name: api-access
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size | quote }}
