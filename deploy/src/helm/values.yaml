# The XMPP domain. Required.
domain: ""

# The reference of the image in your registry (see docs/how-to/install.md). Required.
image: ""

# The number of nodes: 3 or 5. If you raise it later, the new nodes join the existing cluster.
nodes: 3

# Whether each node takes its site from the label topology.kubernetes.io/zone of its host, and the pods are spread over the zones.
# Kubernetes passes that label to pods from version 1.35. For earlier versions, see "sites".
zones: true

# The sites of the pods that get no zone label, in the order of the pods, such as [east, west, third]. A pod without either has no site.
sites: []

# Whether a pod stays pending rather than run in a zone that already has more pods than another. A host without a zone then gets none.
requireZoneSpread: false

# The name of a Secret of type kubernetes.io/tls with the certificate that clients see. The pods also use it to authenticate each
# other. If empty, the chart generates a self-signed certificate at installation.
certificate: ""

storage:
  size: 2Gi
  # The storage class. If empty, the default class of the Kubernetes cluster is used.
  class: ""

# The memory (request and limit) and CPU (request) of each node. The Java heap is half of the memory.
memory: 1Gi
cpu: 500m

# Whether pods use the host network, with at most one pod per host. Calls through the TURN relays require this, unless callers can
# reach the pod addresses.
hostNetwork: false

# The type of the Service for clients and call bridges: ClusterIP, NodePort or LoadBalancer.
service: ClusterIP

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
