{{/* Helm reads the numbers of a values file as floating point, and would print 1e+07. */}}
{{- define "holdfast.text" -}}
{{ if kindIs "float64" . }}{{ toJson . }}{{ else if not (kindIs "invalid" .) }}{{ . }}{{ end }}
{{- end }}

{{/* Each of these takes `root`, and the `component`: member, listener or backup. */}}

{{- define "holdfast.labels" -}}
app.kubernetes.io/name: holdfast
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{/* Ends with the list of volumes, which the caller may continue. */}}
{{- define "holdfast.pod" -}}
{{- $values := .root.Values -}}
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
      items: [{key: {{ .component }}.toml, path: holdfast.toml}]
  {{- if $values.tls.enabled }}
  - name: tls
    secret:
      secretName: {{ required "set tls.secretName, or tls.enabled=false" $values.tls.secretName | quote }}
      defaultMode: 0440
  {{- end }}
{{- end }}

{{- define "holdfast.container" -}}
name: holdfast
image: {{ required "image is missing" .root.Values.image | quote }}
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
