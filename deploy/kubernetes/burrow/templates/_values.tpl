{{/* Values that need more than the schema: those of a parent chart, the settings, and combinations that cannot work. */}}

{{/*
The entries of `global` that the chart uses, as JSON. Both the common spellings and those of the NATS chart count.
`global` belongs to the parent chart, so an entry of another type is ignored.
*/}}
{{- define "burrow.global" -}}
{{- $global := .Values.global | default dict }}
{{- $image := kindIs "map" $global.image | ternary $global.image dict }}
{{- $result := dict }}
{{- range list
  (list "registry" "string" ($global.imageRegistry | default $image.registry))
  (list "pullSecrets" "slice" ($global.imagePullSecrets | default $image.pullSecretNames))
  (list "storageClass" "string" ($global.defaultStorageClass | default $global.storageClass))
  (list "labels" "map" $global.labels) }}
  {{- if kindIs (index . 1) (index . 2) }}
    {{- $_ := set $result (index . 0) (index . 2) }}
  {{- end }}
{{- end }}
{{- toJson $result }}
{{- end }}

{{/* A string as it is, and a number without an exponent. */}}
{{- define "burrow.text" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* Takes a list of an image and a registry. The registry, if any, replaces the one in the image's name. */}}
{{- define "burrow.inRegistry" -}}
{{- if last . -}}
{{ last . | trimSuffix "/" }}/{{ regexReplaceAll `^([^/]*[.:][^/]*|localhost)/` (first .) "" }}
{{- else -}}
{{ first . }}
{{- end }}
{{- end }}

{{/* Adds `settings`, which may be nested, to the dictionary `flags` by the names of their flags. Also takes prefix. */}}
{{- define "burrow.collectSettings" -}}
{{- range $key, $value := .settings }}
  {{- $name := print $.prefix $key }}
  {{- $flag := regexReplaceAll "[._]" $name "-" }}
  {{- if kindIs "map" $value }}
    {{- include "burrow.collectSettings" (dict "flags" $.flags "settings" $value "prefix" (print $name ".")) }}
  {{- else if not (kindIs "invalid" $value) }}
    {{- $text := include "burrow.text" $value | replace "$" "$$" }}
    {{- if and $text (get $.flags $flag) }}
      {{- fail (printf "settings: %s is given twice, in different spellings; give one of them an empty value" $name) }}
    {{- end }}
    {{- $_ := set $.flags $flag ($text | default (get $.flags $flag)) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The number of the pod that a restore or recovery starts first. */}}
{{- define "burrow.firstPod" -}}
{{ (.Values.maintenance).pods | default (list 0) | first | int }}
{{- end }}

{{- define "burrow.checkValues" -}}
{{- $name := include "burrow.fullname" . }}
{{- if not (regexMatch `^[a-z][-a-z0-9]*$` $name) }}
  {{- fail (printf "%s is not a valid name for a service; set fullnameOverride to lower-case letters, digits and hyphens, starting with a letter" $name) }}
{{- end }}
{{- if regexMatch `:[^/]*$` .Values.image.repository }}
  {{- fail "image.repository must not contain a tag or digest; set image.tag or image.digest" }}
{{- end }}
{{- $service := .Values.service }}
{{- if and (eq $service.type "ClusterIP") (or $service.nodePort $service.externalTrafficPolicy) }}
  {{- fail "service.nodePort and service.externalTrafficPolicy need service.type NodePort or LoadBalancer" }}
{{- end }}
{{- if and (.Values.zaqar).enabled (eq (int (.Values.zaqar.port | default 8888)) (int $service.port)) }}
  {{- fail "zaqar.port must differ from service.port" }}
{{- end }}
{{- $shutdown := add .Values.shutdown.delay .Values.shutdown.drain 10 }}
{{- if lt (int (.Values.terminationGracePeriodSeconds | default $shutdown)) $shutdown }}
  {{- fail (printf "terminationGracePeriodSeconds must be at least %d, to allow for shutdown.delay and shutdown.drain" $shutdown) }}
{{- end }}
{{- if ne ((.Values.maintenance).stop | default "none") "none" }}
  {{- range .Values.maintenance.pods }}
    {{- if ge (int .) (int $.Values.replicas) }}
      {{- fail (printf "maintenance.pods: there is no pod %d with replicas=%d" (int .) (int $.Values.replicas)) }}
    {{- end }}
  {{- end }}
{{- else }}
  {{- $running := lookup "apps/v1" "StatefulSet" (include "burrow.namespace" .) $name | dig "spec" "ordinals" "start" 0 | int }}
  {{- if and (ge $running 3) (ne $running (include "burrow.firstPod" . | int)) }}
    {{- fail (printf "keep maintenance.pods={%d} until the other pods have joined that one, or they would form a second cluster" $running) }}
  {{- end }}
{{- end }}
{{- end }}
