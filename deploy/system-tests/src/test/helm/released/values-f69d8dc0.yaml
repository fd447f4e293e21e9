domain: ""
image: ""
nodes: 3
certificate: ""
storage:
  size: 2Gi
  class: ""
memory: 1Gi
cpu: 500m
hostNetwork: false
service: ClusterIP
configuration: ""
