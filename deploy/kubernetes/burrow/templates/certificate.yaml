{{- with .Values.certManager.issuerRef }}
{{- $host := include "burrow.serviceHost" $ }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "burrow.metadata" (dict "root" $) | nindent 2 }}
spec:
  secretName: {{ include "burrow.tlsSecret" $ }}
  issuerRef: {{ toJson . }}
  {{- include "burrow.fields" (pick $.Values.certManager "duration" "renewBefore") | trim | nindent 2 }}
  dnsNames: {{ concat (list $host (printf "%s.%s" $host $.Values.clusterDomain)) $.Values.certManager.dnsNames | toJson }}
{{- end }}
{{- with .Values.certManager.nodeIssuerRef }}
{{- $name := include "burrow.fullname" $ }}
{{- $https := $.Values.certManager.issuerRef }}
{{- if and (eq .name ($https.name | default "")) (eq (.kind | default "Issuer") ($https.kind | default "Issuer")) }}
  {{- fail "certManager.nodeIssuerRef must differ from issuerRef: the CA of the nodes must sign nothing else" }}
{{- end }}
---
# One certificate names all pods. A secret per pod would be part of the pod template, so a new node would restart all.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "burrow.metadata" (dict "root" $ "suffix" "-nodes") | nindent 2 }}
spec:
  secretName: {{ $name }}-node-tls
  issuerRef: {{ toJson . }}
  {{- include "burrow.fields" (pick $.Values.certManager "duration" "renewBefore") | trim | nindent 2 }}
  commonName: {{ $name }}-0
  dnsNames:
    {{- range until (int $.Values.replicas) }}
    - {{ $name }}-{{ . }}
    {{- end }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
{{- end }}
