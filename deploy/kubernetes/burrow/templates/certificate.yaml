{{- with .Values.certManager.issuerRef }}
{{- $host := include "burrow.serviceHost" $ }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "burrow.metadata" $ | nindent 2 }}
spec:
  secretName: {{ include "burrow.tlsSecret" $ }}
  issuerRef: {{ toJson . }}
  dnsNames: {{ concat (list $host (printf "%s.%s" $host $.Values.clusterDomain)) $.Values.certManager.dnsNames | toJson }}
{{- end }}
