domain: ""
image: ""
imagePullPolicy: ""
imagePullSecrets: []
nodes: 3
zones: true
sites: []
requireZoneSpread: false
certificate: ""
storage:
  size: ""
  class: ""
memory: 1Gi
cpu: 500m
resources: {}
priority: 0
javaOptions: ""
hostNetwork: false
service: ClusterIP
sessionAffinity: ClientIP
publicName: ""
serviceAnnotations: {}
externalTrafficPolicy: Local
proxyProtocol: []
configuration: ""
bridge:
  enabled: false
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 512Mi}
serviceMonitor:
  enabled: false
  networks: []
  basicAuthSecret: ""
  interval: 30s
  labels: {}
  tlsConfig: {}
updateStrategy: RollingUpdate
terminationGracePeriodSeconds: 900
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 5222
  runAsGroup: 5222
  fsGroup: 5222
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
serviceAccountName: ""
podAnnotations: {}
podLabels: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
