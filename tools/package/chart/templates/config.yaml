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
{{- if eq (toString (.Values.service).compare) "false" }}
{{- fail "services always compare their answers; remove service.compare from your values, and upgrade with --reset-then-reuse-values" }}
{{- end }}
{{- if ne (toString ((.Values.store).onDamage | default "repair")) "repair" }}
{{- fail "members repair damage unless extraConfig has on_damage in [store]; remove store.onDamage from your values, and upgrade with --reset-then-reuse-values" }}
{{- end }}
{{- if or (omit (.Values.service | default dict) "compare") (omit (.Values.store | default dict) "onDamage") }}
{{- fail "the chart has no values below service or store; put the member's keys into extraConfig" }}
{{- end }}
{{- $line := regexFind `(?m)^[ \t]*[^#\s].*` (default "" .Values.extraConfig) | trim }}
{{- if regexMatch `^\[[^\]"']*\]+\s*[^#\s\]]` $line }}
{{- fail (printf "extraConfig needs a new line after each table's name; in YAML, write it after |, not >: %s" $line) }}
{{- else if not (regexMatch `^($|\[)` $line) }}
{{- fail (printf "extraConfig must begin with a table, like [tunables], not with: %s" $line) }}
{{- end }}
{{- if and .Values.roles (not .Values.tls.enabled) }}
{{- fail "roles need tls.enabled, since clients are known by their certificates" }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.roles) }}
{{- fail "set roles, such as roles.append={shop}, because a client without a role may do nothing" }}
{{- end }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- $roles := toJson (.Values.roles | default dict) }}
{{- $firstRoles := dig "data" "roles" $roles $installed }}
{{- if ne $firstRoles $roles }}
{{- fail (printf "the log has its roles already, and this change would have no effect; use `holdfast roles`, and keep the value roles at %s" $firstRoles) }}
{{- end }}
{{- $fixed := printf "clusterId=%s clusterDomain=%s" .Values.clusterId .Values.clusterDomain }}
{{- $fixed = printf "%s tls.enabled=%t" $fixed .Values.tls.enabled }}
{{- $before := dig "data" "fixed" $fixed $installed }}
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
  roles: {{ quote $roles }}
  {{- /* Quoted, because YAML knows more ends of lines than nindent, and they would end a block. */}}
  {{- range $component, $set := dict "member" $name "listener" (print $name "-listener") }}
  {{- $pods := dict "root" $ "name" $set }}
  {{ $component }}.toml: {{ print (include "holdfast.machineConfig" $pods) "\n" | quote }}
  {{- end }}
  start.sh: {{ .Files.Get "start.sh" | quote }}
  backup.toml: {{ print (include "holdfast.clientConfig" .) "\n" | quote }}
