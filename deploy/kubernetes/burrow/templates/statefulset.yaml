{{- $name := include "burrow.fullname" . }}
{{- $zone := include "burrow.zoneSource" . }}
{{- $stop := (.Values.maintenance).stop | default "none" }}
{{- $probes := .Values.probes | default dict }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $own := .Values.statefulSet | default dict }}
  {{- include "burrow.metadata" (dict "root" . "labels" $own.labels "annotations" $own.annotations) | nindent 2 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ get (dict "none" .Values.replicas "others" 1 "all" 0) $stop }}
  {{- if eq $stop "others" }}
  ordinals: {start: {{ .Values.maintenance.pods | default (list 0) | first }}}
  {{- end }}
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
        {{- merge (dict "kubectl.kubernetes.io/default-container" "burrow") .Values.podAnnotations
          (.Values.commonAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "burrow.serviceAccount" . | quote }}
      {{- include "burrow.podSpec" . | nindent 6 }}
      # On SIGTERM a node takes up to 8 seconds to hand over its leaders, then drains, then closes its store.
      terminationGracePeriodSeconds: {{ add .Values.shutdown.delay .Values.shutdown.drain 45 }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        {{- .Values.topologySpreadConstraints | default (include "burrow.spread" . | fromYamlArray) | toYaml | nindent 8 }}
      {{- if or (eq $zone "lookup") .Values.initContainers }}
      initContainers:
        {{- range .Values.initContainers }}
        - {{ toJson . }}
        {{- end }}
      {{- end }}
      {{- if eq $zone "lookup" }}
        - name: zone
          {{- include "burrow.scriptContainer" (dict "root" . "script" "lookup-zone.sh") | nindent 10 }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          volumeMounts:
            - {name: config, mountPath: /etc/burrow/config, readOnly: true}
            - {name: api-access, mountPath: /etc/burrow/api, readOnly: true}
            - {name: run, mountPath: /run/burrow}
      {{- end }}
      containers:
        - name: burrow
          image: {{ include "burrow.image" . | quote }}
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
          {{- with .Values.extraEnvFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          ports:
            - {name: https, containerPort: 8443}
            - {name: admin, containerPort: 8444}
            - {name: control, containerPort: 7700}
            - {name: peer, containerPort: 7701}
            {{- if (.Values.zaqar).enabled }}
            - {name: zaqar, containerPort: 8888}
            {{- end }}
          {{- range $kind, $probe := include "burrow.probes" . | fromYaml }}
          {{ $kind }}Probe: {{ include "burrow.overridden" (list $probe (get $probes $kind | default dict)) }}
          {{- end }}
          lifecycle:
            preStop:
              sleep: {seconds: {{ .Values.shutdown.delay }}}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{ include "burrow.containerSecurity" . }}
          # No subPath: Kubernetes would not update those files when a certificate is renewed.
          volumeMounts:
            - {name: data, mountPath: /var/lib/burrow}
            - {name: config, mountPath: /etc/burrow/config, readOnly: true}
            - {name: tls, mountPath: /etc/burrow/tls, readOnly: true}
            - {name: nodes, mountPath: /etc/burrow/nodes, readOnly: true}
            - {name: run, mountPath: /run/burrow}
            {{- if .Values.certManager.nodeIssuerRef }}
            - {name: node-tls, mountPath: /etc/burrow/node-tls, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- range .Values.extraContainers }}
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
        {{- if .Values.certManager.nodeIssuerRef }}
        - name: node-tls
          secret:
            secretName: {{ $name }}-node-tls
            defaultMode: 288
        {{- end }}
        # Survives a restart of the container but not of the pod, as disk.failure_marker requires.
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        {{- if eq $zone "lookup" }}
        - {{- include "burrow.apiAccessVolume" . | nindent 10 }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- range $key, $value := pick .Values.storage "labels" "annotations" }}
        {{- if $value }}
        {{ $key }}: {{ toJson $value }}
        {{- end }}
        {{- end }}
      spec:
        {{- include "burrow.claimSpec" . | nindent 8 }}
