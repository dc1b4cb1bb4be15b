{{- if (.Values.maintenance).args }}
{{- if ne (.Values.maintenance.stop | default "none") "all" }}
  {{- fail "maintenance.args needs maintenance.stop=all. To start the nodes, add --set-json 'maintenance.args=[]'" }}
{{- end }}
{{- $name := include "burrow.fullname" . }}
{{- $pods := .Values.maintenance.pods | default (list 0) }}
{{- range $pods }}
{{- $claim := printf "data-%s-%d" $name (int .) }}
{{- if not (lookup "v1" "PersistentVolumeClaim" (include "burrow.namespace" $) $claim) }}
# A restore needs the volume before its pod exists. The StatefulSet uses it later, so Helm must never delete it.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- $annotations := merge (dict "helm.sh/resource-policy" "keep") ($.Values.storage.annotations | default dict) }}
  {{- include "burrow.metadata" (dict "root" $ "name" $claim "labels" $.Values.storage.labels "annotations" $annotations) | nindent 2 }}
spec:
  {{- include "burrow.claimSpec" $ | nindent 2 }}
---
{{- end }}
{{- end }}
# A hook, so that Helm waits for the result and a rollback does not run the command again.
apiVersion: batch/v1
kind: Job
metadata:
  {{- $annotations := dict "helm.sh/hook" "post-install,post-upgrade" "helm.sh/hook-output-log-policy" "hook-succeeded,hook-failed" }}
  {{- include "burrow.metadata" (dict "root" . "suffix" "-offline" "annotations" $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  # A volume cannot be deleted while the finished pod exists.
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      {{- include "burrow.jobPodMetadata" . | nindent 6 }}
    spec:
      serviceAccountName: {{ include "burrow.serviceAccount" . | quote }}
      {{- include "burrow.jobPodSpec" . | nindent 6 }}
      containers:
        - name: burrow
          image: {{ include "burrow.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: {{ toJson .Values.maintenance.args | replace "$" "$$" }}
          {{- include "burrow.fields" (dict "env" .Values.extraEnv "envFrom" .Values.extraEnvFrom "resources" .Values.resources)
            | trim | nindent 10 }}
          securityContext: {{ include "burrow.containerSecurity" . }}
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            {{- range $pods }}
            - {name: data-{{ . }}, mountPath: /volumes/{{ . }}}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        {{- range $pods }}
        - {name: data-{{ . }}, persistentVolumeClaim: {claimName: data-{{ $name }}-{{ . }}}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
