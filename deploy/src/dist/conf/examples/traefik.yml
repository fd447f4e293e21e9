# The static configuration of Traefik 3.6 or later in front of a Trestle cluster. Copy this file and traefik-routes.yml, which
# explains the remaining steps, to /etc/traefik.

global:
  checkNewVersion: false
  sendAnonymousUsage: false

entryPoints:
  websecure:
    address: 0.0.0.0:443
    transport:
      respondingTimeouts:
        # The default of 60 s would end slow file uploads.
        readTimeout: 2h
  xmpp-client:
    address: 0.0.0.0:5222
  xmpp-component:
    address: 0.0.0.0:5223

providers:
  file:
    filename: /etc/traefik/traefik-routes.yml
