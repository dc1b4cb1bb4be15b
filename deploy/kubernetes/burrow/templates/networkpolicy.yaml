{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "burrow.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "burrow.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 7700}, {port: 7701}]
      from:
        - podSelector:
            matchLabels:
              {{- include "burrow.selector" . | nindent 14 }}
    - ports: [{port: 8443}]
      {{- with .Values.networkPolicy.clients }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{port: 8444}]
      {{- with .Values.networkPolicy.operators }}
      from: {{ toJson . }}
      {{- end }}
{{- end }}
