{{- define "holdfast.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "holdfast.addresses" -}}
address = "{{ .host }}:7001"
client_address = "{{ .host }}:7101"
http_address = "{{ .host }}:7201"
{{- if .grpc }}
grpc_address = "{{ .host }}:7301"
{{- end }}
{{- end }}

{{/* Lists only the founders, so that scaling changes no file and restarts no pod. */}}
{{- define "holdfast.clientConfig" -}}
[cluster]
id = {{ required "clusterId is missing; give it with --set-string" .Values.clusterId }}
name = "{{ .Release.Name }}"
{{- range until 3 }}
{{- $host := printf "%s-%d.%s.%s" $.Release.Name . $.Release.Name (include "holdfast.domain" $) }}

[[members]]
id = {{ add1 . }}
{{ include "holdfast.addresses" (dict "host" $host "grpc" $.Values.grpc) }}
{{- end }}
{{- if .Values.tls.enabled }}

[tls]
certificate = "/etc/holdfast-tls/tls.crt"
key = "/etc/holdfast-tls/tls.key"
authority = "/etc/holdfast-tls/ca.crt"
client_authority = "/etc/holdfast-tls/clients.crt"
{{- end }}
{{- end }}

{{/* The first line of extraConfig that is no comment. */}}
{{- define "holdfast.firstExtraLine" -}}
{{ regexFind `(?m)^[ \t]*[^#\s].*` (default "" .Values.extraConfig) | trim }}
{{- end }}

{{/* The file of all pods of the StatefulSet `name`. */}}
{{- define "holdfast.machineConfig" -}}
{{- $values := .root.Values }}
{{- $host := printf "${HOSTNAME}.%s.%s" .name (include "holdfast.domain" .root) }}
{{- include "holdfast.clientConfig" .root }}

[member]
data_directory = "/var/lib/holdfast/data"
{{ include "holdfast.addresses" (dict "host" $host "grpc" $values.grpc) }}

[listen]
{{ include "holdfast.addresses" (dict "host" "0.0.0.0" "grpc" $values.grpc) }}
{{- with $values.roles }}

[roles]
{{- range $role, $names := . }}
{{ $role }} = {{ toJson $names }}
{{- end }}
{{- end }}
{{- /* Its first keys may continue the table above. */}}
{{- with $values.extraConfig }}

{{ . }}
{{- end }}
{{- end }}
