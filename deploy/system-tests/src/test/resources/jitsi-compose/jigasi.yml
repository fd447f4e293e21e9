services:
  jigasi:
    image: jigasi
    environment: [XMPP_SERVER, XMPP_PORT, BOSH_URL_PATTERN]
    depends_on: [prosody]
    networks: [meet.jitsi]
