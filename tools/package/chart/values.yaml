# docs/operate/kubernetes.md explains each value.
image: ""
imagePullSecrets: []
program: holdfastd
clusterId: ""
clusterDomain: cluster.local

tls:
  enabled: true
  secretName: ""
roles: {}
grpc: false
extraConfig: ""

minReadySeconds: 30
stopped: false

members:
  replicas: 3
  storage: 10Gi
  storageClassName: ""
  spreadBy: kubernetes.io/hostname
  resources:
    requests: {cpu: 500m, memory: 512Mi}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}

listeners:
  replicas: 0
  storage: 10Gi
  storageClassName: ""
  spreadBy: ""
  resources:
    requests: {cpu: 250m, memory: 512Mi}
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}

backup:
  claimName: ""
  schedule: "17 2 * * *"
  keep: 7
  fromListener: false
  resources:
    requests: {cpu: 100m, memory: 128Mi}
