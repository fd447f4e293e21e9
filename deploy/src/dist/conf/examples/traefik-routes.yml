# The routes of Traefik 3.6 or later in front of a Trestle cluster. traefik.yml defines the entry points.
#
# Traefik leaves the connections to a machine that has lost power open, so their peers wait for their own timeouts, often for
# minutes. The example for HAProxy closes them.
#
# Enter your own addresses, names and files in place of these:
#   10.0.0.1 to 10.0.0.3         the nodes
#   example.com                  a name in the nodes' certificate, and the name of this site
#   /etc/ssl/xmpp/nodes-ca.pem   the CA of the nodes' certificate, or that certificate if it is self-signed
#   /etc/ssl/xmpp/fullchain.pem  the certificate that browsers see
#   /etc/ssl/xmpp/privkey.pem    its private key
#
# Set these options on every node, where 10.0.0.9 is the address of this machine:
#   trestle.web.proxies = ["10.0.0.9/32"]
#   trestle.web.client-header = x-forwarded-for
#   trestle.proxy-protocol.client = ["10.0.0.9/32"]
#   trestle.proxy-protocol.component = ["10.0.0.9/32"]

tls:
  certificates:
    - certFile: /etc/ssl/xmpp/fullchain.pem
      keyFile: /etc/ssl/xmpp/privkey.pem

http:
  routers:
    trestle:
      entryPoints: [websecure]
      rule: Host(`example.com`)
      service: trestle
      tls: {}
  services:
    trestle:
      loadBalancer:
        # A BOSH session exists on one node only, so all requests of a client go to the same node.
        strategy: hrw
        serversTransport: trestle
        # A node answers 503 while it is draining or has no quorum.
        healthCheck:
          path: /health/ready
          interval: 2s
          timeout: 1800ms
        servers:
          - url: https://10.0.0.1:8443
          - url: https://10.0.0.2:8443
          - url: https://10.0.0.3:8443
  serversTransports:
    trestle:
      serverName: example.com
      rootCAs: [/etc/ssl/xmpp/nodes-ca.pem]

# For the XMPP ports, TLS ends on the nodes. A node closes these ports while it is draining or has no quorum.
tcp:
  routers:
    trestle-client:
      entryPoints: [xmpp-client]
      rule: HostSNI(`*`)
      service: trestle-client
    trestle-component:
      entryPoints: [xmpp-component]
      rule: HostSNI(`*`)
      service: trestle-component
  services:
    trestle-client:
      loadBalancer:
        serversTransport: trestle
        healthCheck:
          interval: 2s
          timeout: 1800ms
        servers:
          - address: 10.0.0.1:5222
          - address: 10.0.0.2:5222
          - address: 10.0.0.3:5222
    trestle-component:
      loadBalancer:
        serversTransport: trestle
        healthCheck:
          interval: 2s
          timeout: 1800ms
        servers:
          - address: 10.0.0.1:5223
          - address: 10.0.0.2:5223
          - address: 10.0.0.3:5223
  serversTransports:
    trestle:
      proxyProtocol:
        version: 2
