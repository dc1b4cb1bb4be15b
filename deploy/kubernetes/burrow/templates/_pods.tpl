{{/*
Only the first pods must be in different zones. A strict rule for all pods would leave a restarted one pending while a
zone is down, because that zone then has no pods to count.
*/}}
{{- define "burrow.spread" -}}
{{- $selector := include "burrow.selector" . | fromYaml | toJson }}
{{- if ne .Values.zone.source "none" }}
- topologyKey: topology.kubernetes.io/zone
  maxSkew: 1
  minDomains: {{ .Values.zone.minimum }}
  whenUnsatisfiable: DoNotSchedule
  labelSelector:
    matchLabels: {{ $selector }}
    matchExpressions:
      - {key: apps.kubernetes.io/pod-index, operator: In, values: {{ until (int .Values.zone.minimum) | toStrings | toJson }}}
- {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {{ $selector }}}}
{{- end }}
- {topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {{ $selector }}}}
{{- end }}

{{/* A volume keeps its pod in its zone, so a pod that breaks the rule above could not be scheduled again. */}}
{{- define "burrow.checkZones" -}}
{{- $source := include "burrow.zoneSource" . }}
{{- if and (ne $source "none") (not .Values.topologySpreadConstraints) }}
  {{- $owners := dict }}
  {{- range $i := until (int .Values.zone.minimum) }}
    {{- $name := printf "%s-%d" (include "burrow.fullname" $) $i }}
    {{- $labelled := lookup "v1" "Pod" (include "burrow.namespace" $) $name }}
    {{- $machine := dig "spec" "nodeName" "" $labelled }}
    {{- if and $machine (eq $source "lookup") }}
      {{- $labelled = lookup "v1" "Node" "" $machine }}
    {{- end }}
    {{- with dig "metadata" "labels" "topology.kubernetes.io/zone" "" $labelled }}
      {{- if hasKey $owners . }}
        {{- fail (printf "%s and %s share the zone %s and could not restart there; set zone.minimum=%d" (get $owners .) $name . $i) }}
      {{- end }}
      {{- $_ := set $owners . $name }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
A pod is not ready until its startup probe has passed once, so updates and evictions wait until it has caught up.
That may take any time, and a restart would not help.
*/}}
{{- define "burrow.probes" -}}
startup:
  httpGet: {path: /healthz/{{ if .Values.skipCatchUp }}live{{ else }}caught-up{{ end }}, port: https, scheme: HTTPS}
  periodSeconds: 2
  timeoutSeconds: 10
  failureThreshold: 1000000
liveness:
  httpGet: {path: /healthz/live, port: https, scheme: HTTPS}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readiness:
  httpGet: {path: /healthz/ready, port: https, scheme: HTTPS}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 3
{{- end }}

{{/* Takes a list of a probe and its overrides. A probe has only one handler. */}}
{{- define "burrow.probe" -}}
{{- $probe := first . }}
{{- $overrides := deepCopy (last .) }}
{{- if or $overrides.exec $overrides.tcpSocket $overrides.grpc }}
  {{- $_ := unset $probe "httpGet" }}
{{- else if $overrides.httpGet }}
  {{- $_ := merge $overrides.httpGet $probe.httpGet }}
{{- end }}
{{- include "burrow.overridden" (list $probe $overrides) }}
{{- end }}

{{/* Tells the check before an upgrade which pods already have the new template. */}}
{{- define "burrow.podChecksum" -}}
{{ list (include "burrow.nodeSpec" .) (include "burrow.labels" .) .Values.podLabels .Values.podAnnotations
  (.Values.commonAnnotations | default dict) | toJson | sha256sum }}
{{- end }}

{{- define "burrow.nodeSpec" -}}
{{- $name := include "burrow.fullname" . }}
{{- $zone := include "burrow.zoneSource" . }}
{{- $probes := .Values.probes | default dict -}}
serviceAccountName: {{ include "burrow.serviceAccount" . | quote }}
{{ include "burrow.podSpec" . }}
# On SIGTERM a node takes up to 8 seconds to hand over its leaders, then drains, then closes its store.
terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default (add .Values.shutdown.delay .Values.shutdown.drain 45) | int }}
{{- with .Values.affinity }}
affinity: {{ toJson . }}
{{- end }}
topologySpreadConstraints:
  {{- /* A constraint without a selector would count no pods. */}}
  {{- $ownPods := dict "matchLabels" (include "burrow.selector" . | fromYaml) }}
  {{- range .Values.topologySpreadConstraints | default (include "burrow.spread" . | fromYamlArray) }}
  - {{ set (deepCopy .) "labelSelector" (dig "labelSelector" $ownPods .) | toJson }}
  {{- end }}
{{- if or (eq $zone "lookup") .Values.initContainers }}
initContainers:
  {{- range .Values.initContainers }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
{{- if eq $zone "lookup" }}
  - name: zone
    {{- include "burrow.scriptContainer" (dict "root" . "script" "lookup-zone.sh") | nindent 4 }}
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
      {{- include "burrow.flags" . | trim | nindent 6 }}
    env:
      - name: POD_NAME
        valueFrom: {fieldRef: {fieldPath: metadata.name}}
      - name: POD_IP
        valueFrom: {fieldRef: {fieldPath: status.podIP}}
      {{- if eq $zone "label" }}
      - name: BURROW_ZONE
        valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
      {{- end }}
      {{- if ((.Values.resources).requests).cpu }}
      # Without a CPU limit the node would start threads for every core of the machine.
      - name: BURROW_RESOURCES_CORES
        valueFrom: {resourceFieldRef: {resource: requests.cpu}}
      {{- end }}
      # A subdirectory, because the volume's root belongs to root and contains lost+found.
      - name: BURROW_DATA
        value: /var/lib/burrow/data
      - name: BURROW_BOOTSTRAP_CHECK
        valueFrom: {configMapKeyRef: {name: {{ quote $name }}, key: bootstrap-check, optional: true}}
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
    {{ $kind }}Probe: {{ include "burrow.probe" (list $probe (get $probes $kind | default dict)) }}
    {{- end }}
    lifecycle:
      preStop:
        sleep: {seconds: {{ .Values.shutdown.delay }}}
    terminationMessagePolicy: FallbackToLogsOnError
    resources: {{ .Values.resources | default dict | toJson }}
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
      {{- if ((.Values.oidc).kubernetes).enabled }}
      - {name: api-access, mountPath: /etc/burrow/api, readOnly: true}
      {{- end }}
      {{- if (.Values.oidc).secret }}
      - {name: oidc, mountPath: /etc/burrow/oidc, readOnly: true}
      {{- end }}
      {{- range .Values.extraVolumeMounts }}
      - {{ toJson . }}
      {{- end }}
  {{- range .Values.extraContainers }}
  - {{ toJson . }}
  {{- end }}
volumes:
  - name: config
    configMap: {name: {{ quote $name }}}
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
  {{- with (.Values.oidc).secret }}
  - name: oidc
    secret: {secretName: {{ quote . }}, defaultMode: 288}
  {{- end }}
  {{- if or (eq $zone "lookup") ((.Values.oidc).kubernetes).enabled }}
  - {{- include "burrow.apiAccessVolume" . | nindent 4 }}
  {{- end }}
  {{- range .Values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
