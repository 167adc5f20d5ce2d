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

{{/* The first line of extraConfig that is no comment. */}}
{{- define "holdfast.firstExtraLine" -}}
{{ regexFind `(?m)^[ \t]*[^#\s].*` (default "" .Values.extraConfig) | trim }}
{{- end }}

{{/*
The file of all pods of the StatefulSet `name`.  It has only keys that release 0.3.0 knows, because
pods with an older image read it too: during an upgrade, and if the values name such an image.
*/}}
{{- define "holdfast.machineConfig" -}}
{{- $values := .root.Values }}
{{- $host := printf "${HOSTNAME}.%s.%s" .name (include "holdfast.domain" .root) }}
{{- include "holdfast.clientConfig" .root }}
{{- if $values.tls.enabled }}
client_authority = "/etc/holdfast-tls/clients.crt"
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
{{- /* Its first keys may continue the table above. */}}
{{- with $values.extraConfig }}

{{ . }}
{{- end }}
{{- end }}

{{/* The same file with the newer keys.  start.sh chooses between the two. */}}
{{- define "holdfast.newerConfig" -}}
{{- $text := include "holdfast.machineConfig" . }}
{{- if (.root.Values.service).compare }}
{{- $text = include "holdfast.withKey" (dict "text" $text "table" "service" "key" "compare" "value" "true") }}
{{- end }}
{{- if eq (toString (.root.Values.store).onDamage) "repair" }}
{{- $text = include "holdfast.withKey" (dict "text" $text "table" "store" "key" "on_damage" "value" `"repair"`) }}
{{- end }}
{{- $text }}
{{- end }}

{{/*
The TOML `text`, with `key` = `value` in `table` unless the text has that key.  TOML allows each
table only once, and extraConfig may have it already.
*/}}
{{- define "holdfast.withKey" -}}
{{- /* A string may span lines, and these may look like tables. */}}
{{- $piece := `(?s:"""(\\.|[^\\])*?"{3,5}|'''.*?'{3,5})|"(\\.|[^"\\\n])*"|'[^'\n]*'|#.*|.` }}
{{- $new := printf "%s = %s\n" .key .value }}
{{- $lines := list }}
{{- $hasTable := false }}
{{- $isInside := false }}
{{- $hasKey := false }}
{{- range $line := regexFindAll (printf "(%s)*\n" $piece) (print .text "\n") -1 }}
{{- $lines = append $lines $line }}
{{- if regexMatch `^\s*\[` $line }}
{{- $isInside = regexMatch (printf `^\s*\[\s*["']?%s["']?\s*\]` $.table) $line }}
{{- if $isInside }}
{{- $hasTable = true }}
{{- $lines = append $lines $new }}
{{- end }}
{{- else if and $isInside (regexMatch (printf `^\s*["']?%s["']?\s*=` $.key) $line) }}
{{- $hasKey = true }}
{{- end }}
{{- end }}
{{- if $hasKey }}
{{- .text }}
{{- else if $hasTable }}
{{- join "" $lines }}
{{- else }}
{{- printf "%s\n\n[%s]\n%s" .text .table $new }}
{{- end }}
{{- end }}
