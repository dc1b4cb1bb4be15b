{{- $account := .Values.serviceAccount | default dict }}
{{- if ne (toJson $account.create) "false" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "burrow.metadata" (dict "root" . "name" $account.name "labels" $account.labels "annotations" $account.annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
{{- if eq (include "burrow.zoneSource" .) "lookup" }}
{{- $role := printf "%s:%s:read-zone" (include "burrow.namespace" .) (include "burrow.fullname" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "burrow.metadata" (dict "root" . "name" $role "clusterWide" true) | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "burrow.metadata" (dict "root" . "name" $role "clusterWide" true) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "burrow.serviceAccount" . | quote }}, namespace: {{ include "burrow.namespace" . | quote }}}
{{- end }}
