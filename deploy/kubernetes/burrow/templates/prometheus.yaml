{{- $name := include "burrow.fullname" . }}
{{- with .Values.serviceMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "burrow.metadata" (dict "root" $ "namespace" .namespace "labels" .labels "annotations" .annotations) | nindent 2 }}
spec:
  namespaceSelector: {matchNames: [{{ include "burrow.namespace" $ | quote }}]}
  selector:
    matchLabels:
      {{- include "burrow.selector" $ | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: admin
      scheme: https
      interval: {{ quote .interval }}
      {{- with .scrapeTimeout }}
      scrapeTimeout: {{ quote . }}
      {{- end }}
      tlsConfig:
        serverName: {{ .serverName | default (include "burrow.serviceHost" $) | quote }}
        {{- if .privateCa }}
        ca:
          secret: {name: {{ include "burrow.tlsSecret" $ }}, key: ca.crt}
        {{- end }}
      authorization:
        credentials: {name: {{ .keySecret | default (printf "%s-monitor" $name) | quote }}, key: token}
      relabelings:
        # The alert rules select this job.
        - {action: replace, targetLabel: job, replacement: burrow}
        # They group by this label, so that a healthy release does not hide the outage of another.
        - {action: replace, targetLabel: cluster, replacement: {{ printf "%s/%s" (include "burrow.namespace" $) $name | quote }}}
        # A pod keeps its name across restarts, but not its address.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- end }}
{{- with .Values.prometheusRule }}
{{- if .rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "burrow.metadata" (dict "root" $ "labels" .labels) | nindent 2 }}
spec:
  groups:
    {{- (fromYaml .rules).groups | required "prometheusRule.rules must be the contents of a rule file" | toYaml | nindent 4 }}
{{- end }}
{{- end }}
