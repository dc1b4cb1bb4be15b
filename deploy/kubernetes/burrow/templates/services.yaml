{{- $service := .Values.service }}
apiVersion: v1
kind: Service
metadata:
  {{- include "burrow.metadata" (dict "root" . "labels" $service.labels "annotations" $service.annotations) | nindent 2 }}
spec:
  {{- include "burrow.fields" (pick $service "type" "loadBalancerClass" "loadBalancerSourceRanges" "externalTrafficPolicy")
    | trim | nindent 2 }}
  # Both names mean that clients reach a node of their own zone while it is ready.
  trafficDistribution: {{ semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version | ternary "PreferSameZone" "PreferClose" }}
  selector:
    {{- include "burrow.selector" . | nindent 4 }}
  ports:
    - name: https
      port: {{ $service.port }}
      targetPort: https
      appProtocol: https
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
    {{- if (.Values.zaqar).enabled }}
    - {name: zaqar, port: {{ .Values.zaqar.port | default 8888 }}, targetPort: zaqar, appProtocol: https}
    {{- end }}
---
# Gives each pod a DNS name. The admin port is only here, so that a LoadBalancer service does not expose it.
apiVersion: v1
kind: Service
metadata:
  {{- $labels := merge (dict "app.kubernetes.io/component" "nodes") ((.Values.headlessService).labels | default dict) }}
  {{- $annotations := (.Values.headlessService).annotations }}
  {{- include "burrow.metadata" (dict "root" . "suffix" "-nodes" "labels" $labels "annotations" $annotations) | nindent 2 }}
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
