# A model of the file of docker-jitsi-meet, with the dependencies and variables that concern the XMPP server.
services:
  web:
    image: web
    environment: [XMPP_BOSH_URL_BASE]
    depends_on: [jvb]
    networks: [meet.jitsi]
  prosody:
    image: prosody
    environment: [XMPP_PORT]
    networks: [meet.jitsi]
  jicofo:
    image: jicofo
    environment: [XMPP_SERVER, XMPP_PORT]
    depends_on: [prosody]
    networks: [meet.jitsi]
  jvb:
    image: jvb
    environment: [XMPP_SERVER, XMPP_PORT]
    depends_on: [prosody]
    networks: [meet.jitsi]
networks:
  meet.jitsi:
