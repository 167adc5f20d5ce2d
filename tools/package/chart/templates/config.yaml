{{- $name := .Release.Name }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,42}$" $name) }}
{{- fail "the release's name must begin with a letter, and have no dot and at most 43 characters" }}
{{- end }}
{{- if and .Values.roles (not .Values.tls.enabled) }}
{{- fail "roles need tls.enabled, since clients are known by their certificates" }}
{{- end }}
{{- $fixed := printf "clusterId=%s clusterDomain=%s" .Values.clusterId .Values.clusterDomain }}
{{- $fixed = printf "%s tls.enabled=%t" $fixed .Values.tls.enabled }}
{{- $before := dig "data" "fixed" $fixed (lookup "v1" "ConfigMap" .Release.Namespace $name) }}
{{- if ne $before $fixed }}
{{- fail (printf "a restarted pod could not join the others; keep these values: %s" $before) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "holdfast.labels" (dict "root" . "component" "config") | nindent 4 }}
data:
  fixed: {{ $fixed }}
  member.toml: |
    {{- include "holdfast.machineConfig" (dict "root" . "name" $name) | nindent 4 }}
  listener.toml: |
    {{- $listeners := dict "root" . "name" (print $name "-listener") }}
    {{- include "holdfast.machineConfig" $listeners | nindent 4 }}
  backup.toml: |
    {{- include "holdfast.clientConfig" . | nindent 4 }}
