# The XMPP domain; it has to be named.
domain: ""

# Where the image was uploaded to (docs/how-to/install.md).
image: ""

# Three or five. Nodes beyond those that a cluster begins with join it.
nodes: 3

# A Secret of type kubernetes.io/tls with the certificate that clients see; all pods have it, and know each other by it. "": the chart
# makes a self-signed one, once.
certificate: ""

storage:
  size: 2Gi
  # "": the cluster's default.
  class: ""

# What a node may take. Java gets half of the memory as its heap.
memory: 1Gi
cpu: 500m

# Whether pods use the network of their machines, one pod on each: calls through the TURN relays need it, unless pods have addresses
# that callers can reach.
hostNetwork: false

# How clients and call bridges come in: ClusterIP, NodePort or LoadBalancer.
service: ClusterIP

# More of each node's configuration, as in reference.conf.
configuration: ""
