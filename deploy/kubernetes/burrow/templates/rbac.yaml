apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "burrow.metadata" . | nindent 2 }}
automountServiceAccountToken: false
{{- if eq (include "burrow.zoneSource" .) "lookup" }}
{{- $role := printf "%s:%s:read-zone" .Release.Namespace (include "burrow.fullname" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ quote $role }}
  labels:
    {{- include "burrow.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ quote $role }}
  labels:
    {{- include "burrow.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "burrow.fullname" . }}, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
