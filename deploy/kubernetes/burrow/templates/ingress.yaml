{{- if (.Values.ingress).enabled }}
{{- $ingress := .Values.ingress }}
{{- $service := include "burrow.fullname" . | quote }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "burrow.metadata" (dict "root" . "labels" $ingress.labels "annotations" $ingress.annotations) | nindent 2 }}
spec:
  rules:
    {{- range $ingress.hosts | default nil | required "set ingress.hosts" }}
    - host: {{ quote . }}
      http:
        paths:
          - {path: /, pathType: {{ $ingress.pathType | default "Prefix" }}, backend: {service: {name: {{ $service }}, port: {name: https}}}}
    {{- end }}
  {{- include "burrow.fields" (dict "ingressClassName" $ingress.className "tls" $ingress.tls) | trim | nindent 2 }}
{{- end }}
