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

{{/*
Lists only the founders, so that scaling changes no file and restarts no pod.  Ends in [tls].
*/}}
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
{{- end }}
{{- end }}

{{/* The file of all pods of the StatefulSet `name`. */}}
{{- define "holdfast.machineConfig" -}}
{{- $values := .root.Values }}
{{- $host := printf "${HOSTNAME}.%s.%s" .name (include "holdfast.domain" .root) }}
{{- include "holdfast.clientConfig" .root }}
{{- if $values.tls.enabled }}
client_authority = "/etc/holdfast-tls/clients.crt"
{{- else }}

[tls]
mode = "off"
{{- end }}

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
{{- with $values.extraConfig }}

{{ . }}
{{- end }}
{{- end }}
