{{- if (.Values.backup).claimName }}
{{- $name := .Release.Name }}
{{- $job := dict "root" . "component" "backup" "pods" .Values.backup }}
{{- if and .Values.backup.fromListener (not (.Values.listeners).replicas) }}
{{- fail "backup.fromListener needs listeners.replicas of 1 or more" }}
{{- end }}
{{- if and .Values.backup.secretName (not .Values.tls.enabled) }}
{{- fail "backup.secretName needs tls.enabled" }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.backup.secretName) }}
{{- fail "set backup.secretName to a secret with the certificate of a client that has the role read" }}
{{- end }}
{{- if and .Values.tls.enabled (eq .Values.backup.secretName .Values.tls.secretName) }}
{{- fail "backup.secretName names the members' secret, whose key may do everything; give the backups a client's certificate" }}
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: "{{ $name }}-backup"
  labels: {{- include "holdfast.labels" $job | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ .Values.stopped }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        metadata: {{- include "holdfast.podMetadata" $job | nindent 10 }}
        spec:
          restartPolicy: Never
          {{- include "holdfast.pod" $job | nindent 10 }}
            - name: data
              persistentVolumeClaim: {claimName: {{ quote .Values.backup.claimName }}}
          containers:
            - resources: {{ toJson .Values.backup.resources }}
              {{- include "holdfast.container" $job | nindent 14 }}
              command:
                - /usr/libexec/holdfast/scheduled-backup
                - {{ quote $name }}
                - /var/lib/holdfast
                - {{ int .Values.backup.keep | quote }}
                - --deadline=2m
                {{- if .Values.backup.fromListener }}
                - --at
                - {{ printf "%s-listener-0.%s-listener.%s:7101" $name $name (include "holdfast.domain" .) | quote }}
                {{- end }}
{{- end }}
