{{/*
`helm upgrade --reuse-values` takes its defaults from the installed chart. A value that 0.2.0 lacks may therefore be
absent: read it as (.Values.a).b, and let its absence mean the default.
*/}}

{{/* At most 52 characters, because Kubernetes appends a hash to a StatefulSet's name to form a label value. */}}
{{- define "burrow.fullname" -}}
{{- $chart := include "burrow.name" . -}}
{{- $name := contains $chart .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $chart) -}}
{{- .Values.fullnameOverride | default $name | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{/* In a parent chart, .Chart.Name is the alias. */}}
{{- define "burrow.name" -}}
{{ .Values.nameOverride | default (.Chart.Name | lower | replace "_" "-") }}
{{- end }}

{{- define "burrow.namespace" -}}
{{ .Values.namespaceOverride | default .Release.Namespace }}
{{- end }}

{{- define "burrow.selector" -}}
app.kubernetes.io/name: {{ include "burrow.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The pods of jobs have another name, so that no service or disruption budget selects them. */}}
{{- define "burrow.jobSelector" -}}
app.kubernetes.io/name: {{ printf "%s-job" (include "burrow.name" .) | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "burrow.labels" -}}
{{- $own := dict "app.kubernetes.io/version" .Chart.AppVersion "app.kubernetes.io/managed-by" .Release.Service -}}
{{- $global := (include "burrow.global" . | fromJson).labels | default dict -}}
{{ merge (include "burrow.selector" . | fromYaml) $own (.Values.commonLabels | default dict) $global | toYaml }}
{{- end }}

{{/* The metadata of an object. Takes root, and optionally name, suffix, namespace, labels, annotations and clusterWide. */}}
{{- define "burrow.metadata" -}}
name: {{ .name | default (print (include "burrow.fullname" .root) (.suffix | default "")) | quote }}
{{- if not .clusterWide }}
namespace: {{ .namespace | default (include "burrow.namespace" .root) | quote }}
{{- end }}
labels:
  {{- $selector := include "burrow.selector" .root | fromYaml }}
  {{- merge $selector (.labels | default dict) (include "burrow.labels" .root | fromYaml) | toYaml | nindent 2 }}
{{- with merge (dict) (.annotations | default dict) (.root.Values.commonAnnotations | default dict) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Prints the entries of a dictionary that are not empty. */}}
{{- define "burrow.fields" -}}
{{- range $key, $value := . }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a list of defaults and overrides. An override that is "" or null removes the entry. */}}
{{- define "burrow.overridden" -}}
{{- $result := first . }}
{{- range $key, $value := last . }}
  {{- $_ := set $result $key $value }}
  {{- if has (toJson $value) (list "null" `""`) }}
    {{- $_ := unset $result $key }}
  {{- end }}
{{- end }}
{{- toJson $result }}
{{- end }}

{{- define "burrow.image" -}}
{{- $repository := required "set image.repository to the image that you built" .Values.image.repository -}}
{{- $registry := .Values.image.registry | default (include "burrow.global" . | fromJson).registry -}}
{{- $tag := include "burrow.text" (.Values.image.tag | default .Chart.AppVersion) -}}
{{ include "burrow.inRegistry" (list $repository $registry) }}:{{ $tag }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{- define "burrow.serviceAccount" -}}
{{ (.Values.serviceAccount).name | default (include "burrow.fullname" .) }}
{{- end }}

{{- define "burrow.serviceHost" -}}
{{ include "burrow.fullname" . }}.{{ include "burrow.namespace" . }}.svc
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

{{/* The part of a pod's spec that nodes and jobs share. */}}
{{- define "burrow.podSpec" -}}
automountServiceAccountToken: false
# Service links would define BURROW_* variables, which the node reads as settings.
enableServiceLinks: false
{{- $security := dict "runAsNonRoot" true "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001
  "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
securityContext: {{ include "burrow.overridden" (list $security .Values.podSecurityContext) }}
{{- $pullSecrets := list }}
{{- range concat (.Values.image.pullSecrets | default list) ((include "burrow.global" . | fromJson).pullSecrets | default list) }}
  {{- $pullSecrets = append $pullSecrets (kindIs "string" . | ternary (dict "name" .) .) }}
{{- end }}
{{- include "burrow.fields" (dict "imagePullSecrets" (uniq $pullSecrets)) }}
{{- include "burrow.fields" (pick .Values "nodeSelector" "tolerations" "priorityClassName" "schedulerName"
  "runtimeClassName" "dnsPolicy" "dnsConfig" "hostAliases") }}
{{- end }}

{{/* A job follows only the node affinity. The rules between pods are meant for the nodes. */}}
{{- define "burrow.jobPodSpec" -}}
restartPolicy: Never
{{ include "burrow.podSpec" . }}
{{- with (.Values.affinity).nodeAffinity }}
affinity: {nodeAffinity: {{ toJson . }}}
{{- end }}
{{- end }}

{{/* A sidecar that a service mesh injects would keep the job from completing. */}}
{{- define "burrow.jobPodMetadata" -}}
{{- $labels := merge (include "burrow.jobSelector" . | fromYaml) (dict "sidecar.istio.io/inject" "false") }}
{{- $annotations := dict "linkerd.io/inject" "disabled" -}}
labels: {{ merge $labels (include "burrow.labels" . | fromYaml) .Values.podLabels | toJson }}
annotations: {{ merge $annotations .Values.podAnnotations (.Values.commonAnnotations | default dict) | toJson }}
{{- end }}

{{- define "burrow.containerSecurity" -}}
{{- $security := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true
  "capabilities" (dict "drop" (list "ALL")) -}}
{{ include "burrow.overridden" (list $security .Values.securityContext) }}
{{- end }}

{{/* A container that runs one of the chart's scripts. Takes root and script. */}}
{{- define "burrow.scriptContainer" -}}
{{- $registry := (include "burrow.global" .root | fromJson).registry -}}
image: {{ include "burrow.inRegistry" (list .root.Values.zone.lookupImage $registry) | quote }}
command: [sh, -euc, {{ .root.Files.Get .script | replace "$" "$$" | quote }}]
{{- $resources := dict "requests" (dict "cpu" "10m" "memory" "32Mi") "limits" (dict "memory" "32Mi") }}
resources: {{ .root.Values.scriptResources | default $resources | toJson }}
securityContext: {{ include "burrow.containerSecurity" .root }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{- define "burrow.apiAccessVolume" -}}
name: api-access
projected:
  sources:
    - serviceAccountToken: {path: token, expirationSeconds: 600}
    - configMap: {name: kube-root-ca.crt}
{{- end }}

{{/* The file oidc.issuers; empty if there is no issuer. */}}
{{- define "burrow.issuers" -}}
{{- $issuers := (.Values.oidc).issuers | default list }}
{{- if ((.Values.oidc).kubernetes).enabled }}
  {{- $issuers = append $issuers (dict "name" "k8s" "kubernetes" "https://kubernetes.default.svc"
    "audience" (.Values.oidc.kubernetes.audience | default "burrow")
    "ca" "/etc/burrow/api/ca.crt" "token_file" "/etc/burrow/api/token") }}
{{- end }}
{{- with $issuers }}{{ toJson . }}{{ end }}
{{- end }}

{{- define "burrow.claimSpec" -}}
accessModes: {{ .Values.storage.accessModes | default (list "ReadWriteOnce") | toJson }}
{{- with .Values.storage.className | default (include "burrow.global" . | fromJson).storageClass }}
storageClassName: {{ eq . "-" | ternary "" . | quote }}
{{- end }}
resources:
  requests:
    storage: {{ .Values.storage.size | quote }}
{{- end }}

{{/* What follows a pod's name in its cluster address. */}}
{{- define "burrow.nodeDomain" -}}
{{ printf "%s-nodes.%s.svc.%s:7700" (include "burrow.fullname" .) (include "burrow.namespace" .) .Values.clusterDomain }}
{{- end }}

{{/* The flags of `burrow serve`, as a YAML list. Kubernetes expands $(NAME), and turns $$ into $. */}}
{{- define "burrow.flags" -}}
{{- $name := include "burrow.fullname" . }}
{{- $domain := include "burrow.nodeDomain" . }}
{{- $join := list }}
{{- range list 0 1 2 (include "burrow.firstPod" . | int) | uniq }}
  {{- $join = append $join (printf "%s-%d.%s" $name . $domain) }}
{{- end }}
{{- /* The brackets allow the pod's address to be IPv6. Loopback is for kubectl exec and kubectl port-forward. */}}
{{- $own := dict
  "node" "$(POD_NAME)"
  "http" "https://[$(POD_IP)]:8443,https://127.0.0.1:8443"
  "admin" "127.0.0.1:8081,https://[$(POD_IP)]:8444"
  "cluster" (printf "$(POD_NAME).%s" $domain)
  "join" (join "," $join)
  "cluster-ca" "/etc/burrow/nodes/ca.pem"
  "cluster-certificate" "/etc/burrow/nodes/$(POD_NAME).pem"
  "cluster-key" "/etc/burrow/nodes/$(POD_NAME).key"
  "secret-key-file" "/etc/burrow/nodes/secret-keys"
  "tls-certificate" "/etc/burrow/tls/tls.crt"
  "tls-key" "/etc/burrow/tls/tls.key"
  "disk-failure-marker" "/run/burrow/disk-failed"
  "drain" (toJson .Values.shutdown.drain) }}
{{- if .Values.certManager.nodeIssuerRef }}
  {{- $_ := mergeOverwrite $own (dict "cluster-ca" "/etc/burrow/node-tls/ca.crt"
    "cluster-certificate" "/etc/burrow/node-tls/tls.crt" "cluster-key" "/etc/burrow/node-tls/tls.key") }}
{{- end }}
{{- if (.Values.zaqar).enabled }}
  {{- $_ := set $own "zaqar" "https://[$(POD_IP)]:8888" }}
{{- end }}
{{- if include "burrow.issuers" . }}
  {{- $_ := set $own "oidc-issuers" "/etc/burrow/config/issuers.yaml" }}
{{- end }}
{{- $flags := dict }}
{{- include "burrow.collectSettings" (dict "flags" $flags "settings" .Values.settings "prefix" "") }}
{{- range keys $flags }}
  {{- if or (hasKey $own .) (has . (list "zone" "data" "bootstrap-expect" "bootstrap-check" "config")) }}
    {{- fail (printf "settings: the chart sets %s itself; see values.yaml" .) }}
  {{- end }}
{{- end }}
{{- $_ := set $flags "auth" ($flags.auth | default "keys") }}
{{- if hasKey $own "oidc-issuers" }}
  {{- if not (has (trimSuffix ",oidc" $flags.auth) (list "keys" "keys,keystone")) }}
    {{- fail "oidc: settings.auth must be keys or keys,keystone" }}
  {{- end }}
  {{- $_ := set $flags "auth" (printf "%s,oidc" (trimSuffix ",oidc" $flags.auth)) }}
{{- end }}
{{- $_ := set $flags "sqs" (dig "sqs" "127.0.0.1:9324" $flags) }}
{{- range $key, $value := mergeOverwrite $flags $own }}
{{- /* An empty value leaves the setting at its default. */}}
{{- if $value }}
- {{ printf "--%s=%s" $key $value | quote }}
{{- end }}
{{- end }}
{{- end }}
