apiVersion: v1
kind: Service
metadata:
  {{- include "burrow.metadata" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  # Both names mean that clients reach a node of their own zone while it is ready.
  trafficDistribution: {{ semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version | ternary "PreferSameZone" "PreferClose" }}
  selector:
    {{- include "burrow.selector" . | nindent 4 }}
  ports:
    - {name: https, port: {{ .Values.service.port }}, targetPort: https, appProtocol: https}
---
# Gives each pod a DNS name. The admin port is only here, so that a LoadBalancer service does not expose it.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "burrow.fullname" . }}-nodes
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "burrow.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  # A node becomes ready only after it has found the others.
  publishNotReadyAddresses: true
  selector:
    {{- include "burrow.selector" . | nindent 4 }}
  ports:
    - {name: admin, port: 8444, appProtocol: https}
    - {name: control, port: 7700}
    - {name: peer, port: 7701}
