{{- if (.Values.serviceAccount).create }}
{{- $account := dict "root" . "component" "account" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "holdfast.serviceAccount" $account | quote }}
  labels: {{- include "holdfast.labels" $account | nindent 4 }}
  annotations: {{ .Values.serviceAccount.annotations | default dict | toJson }}
automountServiceAccountToken: false
{{- end }}
