{{- include "burrow.checkValues" . }}
{{- $name := include "burrow.fullname" . }}
{{- $stop := (.Values.maintenance).stop | default "none" }}
{{- if eq $stop "none" }}
  {{- include "burrow.checkZones" . }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $own := .Values.statefulSet | default dict }}
  {{- include "burrow.metadata" (dict "root" . "labels" $own.labels "annotations" $own.annotations) | nindent 2 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ get (dict "none" .Values.replicas "others" 1 "all" 0) $stop }}
  {{- if eq $stop "others" }}
  ordinals: {start: {{ include "burrow.firstPod" . }}}
  {{- end }}
  # No node is ready without a majority, so the pods must start together. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  {{- if eq ((.Values.updateStrategy).type | default "") "OnDelete" }}
  updateStrategy: {type: OnDelete}
  {{- else }}
  # Always written, because Helm cannot remove a default that Kubernetes has filled in, and OnDelete allows no partition.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: {{ ((.Values.updateStrategy).rollingUpdate).partition | int }}}}
  {{- end }}
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "burrow.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "burrow.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- $annotations := dict "kubectl.kubernetes.io/default-container" "burrow" "checksum/pod" (include "burrow.podChecksum" .) }}
        {{- merge $annotations .Values.podAnnotations (.Values.commonAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      {{- include "burrow.nodeSpec" . | nindent 6 }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- range $key, $value := pick .Values.storage "labels" "annotations" }}
        {{- if $value }}
        {{ $key }}: {{ toJson $value }}
        {{- end }}
        {{- end }}
      spec:
        {{- include "burrow.claimSpec" . | nindent 8 }}
