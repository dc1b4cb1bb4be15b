{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "burrow.metadata" (dict "root" .) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "burrow.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if .Values.networkPolicy.extraEgress }}, Egress{{ end }}]
  ingress:
    - ports: [{port: 7700}, {port: 7701}]
      from:
        - podSelector:
            matchLabels:
              {{- include "burrow.selector" . | nindent 14 }}
    - ports: [{port: 8443}{{ if (.Values.zaqar).enabled }}, {port: 8888}{{ end }}]
      {{- with .Values.networkPolicy.clients }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{port: 8444}]
      {{- with .Values.networkPolicy.operators }}
      {{- $jobs := dict "podSelector" (dict "matchLabels" (include "burrow.jobSelector" $ | fromYaml)) }}
      from: {{ append . $jobs | toJson }}
      {{- end }}
    {{- range .Values.networkPolicy.extraIngress }}
    - {{ toJson . }}
    {{- end }}
  {{- with .Values.networkPolicy.extraEgress }}
  egress:
    - ports: [{port: 7700}, {port: 7701}]
      to: [{podSelector: {matchLabels: {{ include "burrow.selector" $ | fromYaml | toJson }}}}]
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- range . }}
    - {{ toJson . }}
    {{- end }}
  {{- end }}
{{- end }}
