{{- range $component, $pods := dict "member" .Values.members "listener" .Values.listeners }}
{{- if ($pods).replicas }}
{{- if not (regexMatch `^\+?(\d+\.?\d*|\.\d+)([KMGTPE]i|[mkMGTPE]|[eE][+-]?\d+)?$` (trim $pods.storage)) }}
{{- fail (printf "%ss.storage is %q; write a size of Kubernetes, like 10Gi or 10G" $component $pods.storage) }}
{{- end }}
{{- /* An upgrade cannot change the size. */}}
{{- if and $.Release.IsInstall (regexMatch `^([\d.]{1,6}|.*m)$` (trim $pods.storage)) }}
{{- fail (printf "%ss.storage is %q, which Kubernetes counts in bytes; add Gi or Mi" $component $pods.storage) }}
{{- end }}
{{- $name := print $.Release.Name (ternary "" "-listener" (eq $component "member")) }}
{{- $set := dict "root" $ "component" $component "name" $name "pods" $pods }}
{{- $labels := include "holdfast.labels" $set }}
{{- $config := include "holdfast.machineConfig" $set }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  # A pod becomes ready only after the others have reached it by its name.
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: members, port: 7001}
    - {name: clients, port: 7101}
    - {name: http, port: 7201}
{{- if $.Values.grpc }}
---
apiVersion: v1
kind: Service
metadata:
  name: "{{ $name }}-grpc"
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: grpc, port: 7301}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  serviceName: {{ quote $name }}
  replicas: {{ int $pods.replicas }}
  # No member is ready alone.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int $.Values.minReadySeconds }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      {{- $checksum := dict "checksum/config" (sha256sum $config) }}
      {{- include "holdfast.podMetadata" (set $set "annotations" $checksum) | nindent 6 }}
    spec:
      {{- include "holdfast.pod" $set | nindent 6 }}
      {{- with $pods.spreadBy }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ quote . }}
              labelSelector:
                matchLabels: {{- $labels | nindent 18 }}
      {{- end }}
      terminationGracePeriodSeconds: {{ ternary 1 30 $.Values.stopped }}
      containers:
        - resources: {{ toJson $pods.resources }}
          {{- include "holdfast.container" $set | nindent 10 }}
          {{- if $.Values.stopped }}
          command: [sleep, infinity]
          {{- else }}
          command:
            {{- if and $.Values.tls.enabled $.Values.tls.reload }}
            - bash
            - /etc/holdfast/start.sh
            - /etc/holdfast-tls
            {{- end }}
            - {{ quote $.Values.program }}
            - --config
            - /etc/holdfast/holdfast.toml
            {{- /* Kubernetes would replace $(NAME) by a variable, and it turns $$ into $. */}}
            {{- range $.Values.args }}
            - {{ replace "$" "$$" . | quote }}
            {{- end }}
          ports:
            - {name: members, containerPort: 7001}
            - {name: clients, containerPort: 7101}
            - {name: http, containerPort: 7201}
            {{- if $.Values.grpc }}
            - {name: grpc, containerPort: 7301}
            {{- end }}
          # After repeated crashes a member pauses before it listens.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            # Before Kubernetes 1.34, a rollout of a Parallel set ignores minReadySeconds, and a
            # drain always does.  Both wait for a ready pod.
            initialDelaySeconds: {{ int $.Values.minReadySeconds }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $pods.storageClassName }}
        storageClassName: {{ ternary "" . (eq . "-") | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ trim $pods.storage | quote }}}
{{- end }}
{{- end }}
