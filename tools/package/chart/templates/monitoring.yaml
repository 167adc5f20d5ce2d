{{- $of := dict "root" . "component" "monitoring" }}
{{- $monitor := .Values.podMonitor | default dict }}
{{- if $monitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ quote .Release.Name }}
  labels: {{- include "holdfast.labelsAnd" (dict "of" $of "more" $monitor.labels) | nindent 4 }}
spec:
  selector: {{ include "holdfast.selector" (dict "root" . "components" (list "member" "listener")) }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: {{ $monitor.interval | default "15s" | quote }}
      # The alerts need the members' own label `cluster`.
      honorLabels: true
      # Some alerts compare a machine with its past, and a new pod has a new address.
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
{{- $rule := .Values.prometheusRule | default dict }}
{{- if $rule.enabled }}
{{- $groups := (.Files.Get "alerts.yml" | fromYaml).groups }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ quote .Release.Name }}
  labels: {{- include "holdfast.labelsAnd" (dict "of" $of "more" $rule.labels) | nindent 4 }}
spec:
  groups: {{- required "the chart's alerts.yml has no rules" $groups | toYaml | nindent 4 }}
{{- end }}
