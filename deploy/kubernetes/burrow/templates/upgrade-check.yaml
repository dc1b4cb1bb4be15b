{{- if and (not .Values.skipUpgradeCheck) (eq ((.Values.maintenance).stop | default "none") "none") }}
{{- $name := printf "%s-check" (include "burrow.fullname" .) }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $access := dict "root" . "name" $name "annotations" (merge (dict "helm.sh/hook-weight" "-1") $hook) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "burrow.metadata" $access | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "burrow.metadata" $access | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "burrow.metadata" $access | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ include "burrow.namespace" . | quote }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- $annotations := merge (dict "helm.sh/hook-output-log-policy" "hook-failed") $hook }}
  {{- include "burrow.metadata" (dict "root" . "name" $name "annotations" $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- include "burrow.jobPodMetadata" . | nindent 6 }}
    spec:
      serviceAccountName: {{ $name }}
      {{- include "burrow.jobPodSpec" . | nindent 6 }}
      containers:
        - name: check
          {{- include "burrow.scriptContainer" (dict "root" . "script" "check-upgrade.sh") | nindent 10 }}
          env:
            - {name: NAMESPACE, value: {{ include "burrow.namespace" . | quote }}}
            - {name: STATEFULSET, value: {{ include "burrow.fullname" . | quote }}}
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
            {{- $strategy := .Values.updateStrategy | default dict }}
            {{- $partition := eq ($strategy.type | default "") "OnDelete" | ternary .Values.replicas ($strategy.rollingUpdate).partition }}
            - {name: PARTITION, value: {{ int $partition | quote }}}
            - {name: CHECKSUM, value: {{ include "burrow.podChecksum" . | quote }}}
            - name: SELECTOR
              value: app.kubernetes.io/name={{ include "burrow.name" . }},app.kubernetes.io/instance={{ .Release.Name }}
          volumeMounts:
            - {name: api-access, mountPath: /etc/burrow/api, readOnly: true}
      volumes:
        - {{- include "burrow.apiAccessVolume" . | nindent 10 }}
{{- end }}
