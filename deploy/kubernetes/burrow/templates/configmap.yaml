# One file per pod. The first three pods form the cluster together, and later ones join it. This difference is not in
# the pod template, so adding a node restarts no other. If a recovery starts from a later pod, the first three may all
# be empty, and must join that one instead of forming a second cluster.
# For the same reason they check the later pods first, which may have survived the loss of their volumes.
{{- $forms := lt (include "burrow.firstPod" . | int) 3 }}
{{- $later := list }}
{{- range untilStep 3 (int .Values.replicas) 1 }}
  {{- $later = append $later (printf "%s-%d.%s" (include "burrow.fullname" $) . (include "burrow.nodeDomain" $)) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "burrow.metadata" (dict "root" .) | nindent 2 }}
data:
  # Always present, so that removing the last issuer takes effect before the pods are replaced.
  issuers.yaml: {{ include "burrow.issuers" . | default "[]" | quote }}
  {{- with $later }}
  bootstrap-check: {{ join "," . | quote }}
  {{- end }}
  {{- range $i := until (int .Values.replicas) }}
  {{ include "burrow.fullname" $ }}-{{ $i }}.conf: |
    bootstrap_expect = {{ and $forms (lt $i 3) | ternary 3 0 }}
  {{- end }}
