{{- if ne (toJson (.Values.podDisruptionBudget).enabled) "false" }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "burrow.metadata" (dict "root" .) | nindent 2 }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget | default dict | dig "maxUnavailable" 1 }}
  selector:
    matchLabels:
      {{- include "burrow.selector" . | nindent 6 }}
{{- end }}
