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

{{/*
A pod is not ready until its startup probe has passed once, so updates and evictions wait until it has caught up.
That may take any time, and a restart would not help. Images before 0.3.0 lack the route.
*/}}
{{- define "burrow.probes" -}}
{{- $skip := or .Values.skipCatchUp (regexMatch `^v?0\.[12]\.` (.Values.image.tag | default "")) }}
startup:
  httpGet: {path: /healthz/{{ if $skip }}live{{ else }}caught-up{{ end }}, port: https, scheme: HTTPS}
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
