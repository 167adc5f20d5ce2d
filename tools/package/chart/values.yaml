# docs/operate/kubernetes.md explains each value.
image: ""
imagePullPolicy: ""
imagePullSecrets: []
program: holdfastd
args: []
clusterId: ""
clusterDomain: cluster.local

tls:
  enabled: true
  secretName: ""
  reload: true
roles: {}
grpc: false
extraConfig: ""

minReadySeconds: 30
stopped: false

serviceAccount:
  create: false
  name: ""
  annotations: {}

podMonitor:
  enabled: false
  interval: 15s
  labels: {}

prometheusRule:
  enabled: false
  labels: {}

networkPolicy:
  enabled: true
  # Without a list `clients`, every client with a certificate may connect.
  monitors: []

members:
  replicas: 3
  storage: 10Gi
  storageClassName: ""
  spreadBy: kubernetes.io/hostname
  resources:
    requests: {cpu: 500m, memory: 512Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  topologySpreadConstraints: []
  podLabels: {}
  podAnnotations: {}
  env: []

listeners:
  replicas: 0
  storage: 10Gi
  storageClassName: ""
  spreadBy: ""
  resources:
    requests: {cpu: 250m, memory: 512Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  topologySpreadConstraints: []
  podLabels: {}
  podAnnotations: {}
  env: []

backup:
  claimName: ""
  secretName: ""
  schedule: "17 2 * * *"
  keep: 7
  fromListener: false
  resources:
    requests: {cpu: 100m, memory: 128Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  topologySpreadConstraints: []
  podLabels: {}
  podAnnotations: {}
  env: []
