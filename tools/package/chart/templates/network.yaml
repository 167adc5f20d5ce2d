{{- $policy := .Values.networkPolicy | default dict }}
{{- if ne (toString $policy.enabled) "false" }}
{{- $listsClients := kindIs "slice" $policy.clients }}
{{- if not (or $listsClients .Values.tls.enabled) }}
{{- fail "without TLS, every client that reaches the pods may do everything; list the clients in networkPolicy.clients, or set networkPolicy.enabled=false" }}
{{- end }}
{{- if and (.Values.podMonitor).enabled (not $policy.monitors) }}
{{- fail "the network policy would keep Prometheus from the metrics; list it in networkPolicy.monitors" }}
{{- end }}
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
    {{- /* A rule without a list, or with an empty one, admits everybody. */}}
    {{- if or $policy.clients (not $listsClients) }}
    - ports: [{port: 7101}{{ if .Values.grpc }}, {port: 7301}{{ end }}]
      {{- with $policy.clients }}
      from: {{ toJson . }}
      {{- end }}
    {{- end }}
    {{- with $policy.monitors }}
    - from: {{ toJson . }}
      ports: [{port: 7201}]
    {{- end }}
{{- end }}
