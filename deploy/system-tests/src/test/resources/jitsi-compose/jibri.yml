services:
  jibri:
    image: jibri
    environment: [XMPP_SERVER, XMPP_PORT]
    depends_on: [jicofo]
    networks: [meet.jitsi]
