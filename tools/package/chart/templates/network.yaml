{{- $policy := .Values.networkPolicy | default dict }}
{{- if $policy.enabled }}
{{- $machines := include "holdfast.selector" (dict "root" . "components" (list "member" "listener")) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote .Release.Name }}
  labels: {{- include "holdfast.labels" (dict "root" . "component" "network") | nindent 4 }}
spec:
  podSelector: {{ $machines }}
  policyTypes: [Ingress]
  ingress:
    - from: [{podSelector: {{ $machines }}}]
      ports: [{port: 7001}, {port: 7101}, {port: 7201}]
    - from: [{podSelector: {{ include "holdfast.selector" (dict "root" . "components" (list "backup")) }}}]
      ports: [{port: 7101}]
    {{- /* A rule with an empty list would admit everybody. */}}
    {{- with $policy.clients }}
    - from: {{ toJson . }}
      ports: [{port: 7101}{{ if $.Values.grpc }}, {port: 7301}{{ end }}]
    {{- end }}
    {{- with $policy.monitors }}
    - from: {{ toJson . }}
      ports: [{port: 7201}]
    {{- end }}
{{- end }}
