{{- $name := .Release.Name }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,42}$" $name) }}
{{- fail "the release's name must begin with a letter, and have no dot and at most 43 characters" }}
{{- end }}
{{- if not (regexMatch "^[a-z0-9-]+$" .Release.Namespace) }}
{{- fail "the namespace's name may have only small letters, digits and hyphens" }}
{{- end }}
{{- $id := default "" .Values.clusterId }}
{{- if and (eq (len $id) 19) (gt $id "9223372036854775807") }}
{{- fail "clusterId must be below 2^63" }}
{{- end }}
{{- $line := include "holdfast.firstExtraLine" . }}
{{- $continues := ternary "grpc_address" "read|append|truncate|administer" (empty .Values.roles) }}
{{- if regexMatch `^\[[^\]"']*\]+\s*[^#\s\]]` $line }}
{{- fail (printf "extraConfig needs a new line after each table's name; in YAML, write it after |, not >: %s" $line) }}
{{- else if not (regexMatch (printf `^($|\[|["']?(%s)["']?\s*=)` $continues) $line) }}
{{- fail (printf "extraConfig must begin with a table, like [tunables], not with: %s" $line) }}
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
  name: {{ quote $name }}
  labels: {{- include "holdfast.labels" (dict "root" . "component" "config") | nindent 4 }}
data:
  fixed: {{ quote $fixed }}
  {{- /* Quoted, because YAML knows more ends of lines than nindent, and they would end a block. */}}
  {{- range $component, $set := dict "member" $name "listener" (print $name "-listener") }}
  {{- $pods := dict "root" $ "name" $set }}
  {{ $component }}.toml: {{ print (include "holdfast.machineConfig" $pods) "\n" | quote }}
  {{ $component }}-newer.toml: {{ print (include "holdfast.newerConfig" $pods) "\n" | quote }}
  {{- end }}
  start.sh: {{ .Files.Get "start.sh" | quote }}
  backup.toml: {{ print (include "holdfast.clientConfig" .) "\n" | quote }}
