{{/* Helm reads the numbers of a values file as floating point, and would print 1e+07. */}}
{{- define "holdfast.text" -}}
{{ if kindIs "float64" . }}{{ toJson . }}{{ else if not (kindIs "invalid" .) }}{{ . }}{{ end }}
{{- end }}

{{/*
Each of these takes `root`, the `component` (member, listener or backup), and that component's
values as `pods`.
*/}}

{{- define "holdfast.labels" -}}
app.kubernetes.io/name: holdfast
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{/* Selects this release's pods of the `components`, in one line. */}}
{{- define "holdfast.selector" -}}
{{- $key := "app.kubernetes.io/component" }}
{{- $release := omit (include "holdfast.labels" . | fromYaml) $key }}
{{- $any := dict "key" $key "operator" "In" "values" .components }}
{{- dict "matchLabels" $release "matchExpressions" (list $any) | toJson }}
{{- end }}

{{/* The labels `of` a component, and `more` of the user's. */}}
{{- define "holdfast.labelsAnd" -}}
{{- $own := include "holdfast.labels" .of -}}
{{ $own }}
{{- range $key, $value := .more }}
{{- if hasKey (fromYaml $own) $key }}
{{- fail (printf "the chart sets the label %s itself, and finds its pods by it" $key) }}
{{- end }}
{{ quote $key }}: {{ quote $value }}
{{- end }}
{{- end }}

{{- define "holdfast.podMetadata" -}}
labels: {{- include "holdfast.labelsAnd" (dict "of" . "more" .pods.podLabels) | nindent 2 }}
{{- with merge (dict) (.pods.podAnnotations | default dict) (.annotations | default dict) }}
annotations:
  {{- range $key, $value := . }}
  {{ quote $key }}: {{ include "holdfast.text" $value | quote }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "holdfast.serviceAccount" -}}
{{- $account := .root.Values.serviceAccount | default dict -}}
{{ $account.name | default (ternary "" .root.Release.Name (empty $account.create)) }}
{{- end }}

{{/* Ends with the list of volumes, which the caller may continue. */}}
{{- define "holdfast.pod" -}}
{{- $values := .root.Values -}}
nodeSelector: {{ .pods.nodeSelector | default dict | toJson }}
tolerations: {{ .pods.tolerations | default list | toJson }}
{{- with .pods.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .pods.topologySpreadConstraints }}
{{- $own := dict "matchLabels" (include "holdfast.labels" $ | fromYaml) }}
topologySpreadConstraints:
  {{- range . }}
  - {{ set (deepCopy .) "labelSelector" (.labelSelector | default $own) | toJson }}
  {{- end }}
{{- end }}
{{- with include "holdfast.serviceAccount" . }}
serviceAccountName: {{ quote . }}
{{- end }}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson $values.imagePullSecrets }}
# The members' names are complete, so the search list need not be tried first.
dnsConfig:
  options: [{name: ndots, value: "2"}]
securityContext:
  runAsNonRoot: true
  runAsUser: 7001
  runAsGroup: 7001
  fsGroup: 7001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
volumes:
  - name: config
    configMap:
      name: {{ quote .root.Release.Name }}
      items:
        - {key: {{ .component }}.toml, path: holdfast.toml}
        {{- if ne .component "backup" }}
        - {key: start.sh, path: start.sh}
        {{- end }}
  {{- if $values.tls.enabled }}
  - name: tls
    secret:
      secretName: {{ .pods.secretName | default $values.tls.secretName | required "set tls.secretName, or tls.enabled=false" | quote }}
      defaultMode: 0440
  {{- end }}
{{- end }}

{{- define "holdfast.container" -}}
name: holdfast
image: {{ required "image is missing" .root.Values.image | quote }}
{{- with .root.Values.imagePullPolicy }}
imagePullPolicy: {{ quote . }}
{{- end }}
{{- with .pods.env }}
env: {{ toJson . }}
{{- end }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: data, mountPath: /var/lib/holdfast}
  - {name: config, mountPath: /etc/holdfast, readOnly: true}
  {{- if .root.Values.tls.enabled }}
  - {name: tls, mountPath: /etc/holdfast-tls, readOnly: true}
  {{- end }}
{{- end }}
