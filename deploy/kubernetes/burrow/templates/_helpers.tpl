{{/* At most 52 characters, because Kubernetes appends a hash to a StatefulSet's name to form a label value. */}}
{{- define "burrow.fullname" -}}
{{- $name := contains "burrow" .Release.Name | ternary .Release.Name (printf "%s-burrow" .Release.Name) -}}
{{- $name | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "burrow.selector" -}}
app.kubernetes.io/name: burrow
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "burrow.labels" -}}
{{ include "burrow.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "burrow.metadata" -}}
name: {{ include "burrow.fullname" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "burrow.labels" . | nindent 2 }}
{{- end }}

{{- define "burrow.serviceHost" -}}
{{ include "burrow.fullname" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "burrow.tlsSecret" -}}
{{ .Values.secrets.tls | default (printf "%s-tls" (include "burrow.fullname" .)) | quote }}
{{- end }}

{{- define "burrow.zoneSource" -}}
{{- if ne .Values.zone.source "auto" -}}
{{ .Values.zone.source }}
{{- else -}}
{{ semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version | ternary "label" "lookup" }}
{{- end -}}
{{- end }}

{{- define "burrow.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{/* The flags of `burrow serve`, as a YAML list. Kubernetes expands $(NAME), and turns $$ into $. */}}
{{- define "burrow.flags" -}}
{{- $name := include "burrow.fullname" . }}
{{- $domain := printf "%s-nodes.%s.svc.%s:7700" $name .Release.Namespace .Values.clusterDomain }}
{{- /* The brackets allow the pod's address to be IPv6. Loopback is for kubectl exec and kubectl port-forward. */}}
{{- $own := dict
  "node" "$(POD_NAME)"
  "http" "https://[$(POD_IP)]:8443,https://127.0.0.1:8443"
  "admin" "127.0.0.1:8081,https://[$(POD_IP)]:8444"
  "cluster" (printf "$(POD_NAME).%s" $domain)
  "join" (printf "%s-0.%s,%s-1.%s,%s-2.%s" $name $domain $name $domain $name $domain)
  "cluster_ca" "/etc/burrow/nodes/ca.pem"
  "cluster_certificate" "/etc/burrow/nodes/$(POD_NAME).pem"
  "cluster_key" "/etc/burrow/nodes/$(POD_NAME).key"
  "secret_key_file" "/etc/burrow/nodes/secret-keys"
  "tls.certificate" "/etc/burrow/tls/tls.crt"
  "tls.key" "/etc/burrow/tls/tls.key"
  "disk.failure_marker" "/run/burrow/disk-failed"
  "drain" (toJson .Values.shutdown.drain) }}
{{- $flags := dict "auth" "keys" "sqs" "127.0.0.1:9324" }}
{{- range $key, $value := .Values.settings }}
  {{- if or (hasKey $own $key) (has $key (list "zone" "data" "bootstrap_expect" "config")) }}
    {{- fail (printf "settings: the chart sets %s itself; see values.yaml" $key) }}
  {{- end }}
  {{- $_ := set $flags $key (kindIs "string" $value | ternary $value (toJson $value) | replace "$" "$$") }}
{{- end }}
{{- range $key, $value := mergeOverwrite $flags $own }}
{{- /* An empty value leaves the setting at its default. */}}
{{- if $value }}
- {{ printf "--%s=%s" (regexReplaceAll "[._]" $key "-") $value | quote }}
{{- end }}
{{- end }}
{{- end }}
