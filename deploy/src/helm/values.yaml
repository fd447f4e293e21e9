# The XMPP domain. Required.
domain: ""

# The reference of the image in your registry (see docs/how-to/other-installations.md). Required.
image: ""

# Always, IfNotPresent or Never. If empty, Kubernetes decides by the tag.
imagePullPolicy: ""

# The Secrets for a private registry, such as [{name: registry-login}].
imagePullSecrets: []

# The number of nodes: 3 or 5. If you change it later, nodes join or leave the cluster. Do not use "kubectl scale".
nodes: 3

# Whether each node takes its site from the label topology.kubernetes.io/zone of its host, and the pods are spread over the zones.
# Kubernetes passes that label to pods from version 1.35. For earlier versions, see "sites".
zones: true

# The sites of the pods that get no zone label, in the order of the pods, such as [east, west, third]. A pod without either has no site.
sites: []

# Whether a pod stays pending rather than run in a zone that already has more pods than another. A host without a zone then gets none.
requireZoneSpread: false

# The name of a Secret of type kubernetes.io/tls with the certificate that clients see. Its key is also the secret with which
# pods join the cluster. If empty, the chart generates a self-signed certificate at installation.
certificate: ""

storage:
  # The size of each node's volume. If empty, a new installation gets 32Gi, which holds the default upload quota of 20 GiB and the
  # archives, and an existing one keeps its size.
  size: ""
  # The storage class. If empty, the default class of the Kubernetes cluster is used.
  class: ""

# The memory (request and limit) and CPU (request) of each node. The Java heap is half of the memory.
# The CPU request is the node's weight on a busy host. There is no CPU limit, because it would pause the node.
memory: 1Gi
cpu: 500m

# The requests and limits of the node's container. They take precedence over "memory" and "cpu".
resources: {}

# If above 0, the chart creates a PriorityClass with this value, such as 1000000, so that a full host evicts other pods first. That needs
# the right to create cluster-wide objects. "priorityClassName" selects an existing class instead.
priority: 0

# Further options for the node's Java runtime.
javaOptions: ""

# Whether pods use the host network, with at most one pod per host. Calls through the TURN relays require this, unless callers can
# reach the pod addresses.
hostNetwork: false

# The type of the Service for clients and call bridges: ClusterIP, NodePort or LoadBalancer.
service: ClusterIP

# "ClientIP" sends all connections from one address to the same pod, which BOSH needs. "None" spreads them evenly.
sessionAffinity: ClientIP

# The host name at which clients reach that Service, such as "xmpp.example.com". The certificate must name it. If empty, a pod that
# stops asks its clients to reconnect instead of redirecting them.
publicName: ""

# The annotations of that Service, with which cloud providers configure their load balancers.
serviceAnnotations: {}

# For a NodePort or LoadBalancer Service. "Local" preserves the addresses of clients, which the limits per address and the logs need;
# only hosts that run a pod then accept connections. "Cluster" replaces them with the addresses of the hosts.
externalTrafficPolicy: Local

# The networks of a load balancer that sends PROXY protocol headers to all ports of the Service, such as ["10.0.128.0/24"]. They must
# not contain the addresses of the Kubernetes hosts, because the health probes come from there without a header.
proxyProtocol: []

# Additional configuration for every node, in the format of reference.conf. A change restarts the pods one at a time.
configuration: ""

bridge:
  # Whether each pod also runs the packaged call bridge, which hosts spaces. The image has no Janus, so a call has up to six participants.
  enabled: false
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 512Mi}

serviceMonitor:
  # Whether to create a ServiceMonitor for the Prometheus Operator. It needs "networks" or "basicAuthSecret".
  enabled: false
  # The networks from which Prometheus may read the metrics without a login, such as ["10.244.0.0/16"].
  networks: []
  # The name of a Secret with the keys "username" and "password" of an operator account.
  basicAuthSecret: ""
  interval: 30s
  # The labels by which Prometheus selects the ServiceMonitor.
  labels: {}
  # If empty, Prometheus trusts the nodes' certificate for the domain.
  tlsConfig: {}

# "RollingUpdate" replaces the pods one at a time. With "OnDelete", a pod gets a change only when you delete it, so that you can
# repair a pod that is down first, or wait for the relayed calls of each.
updateStrategy: RollingUpdate

# The longest time for which a pod may wait for its turn to stop, drain, or hand over its data when the number of nodes is lowered.
terminationGracePeriodSeconds: 900

# On OpenShift, which assigns the IDs, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 5222
  runAsGroup: 5222
  fsGroup: 5222
  # Otherwise every start makes the node's keys readable by the group.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# The security context of each container.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

# These values go into the pods as they are. A "podAntiAffinity" replaces the chart's, which keeps the pods on different hosts.
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
serviceAccountName: ""
podAnnotations: {}
podLabels: {}

# Further environment variables and volumes for the node's container, such as the credentials of S3.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
