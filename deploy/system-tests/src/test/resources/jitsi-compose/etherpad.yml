services:
  etherpad:
    image: etherpad
    environment: [TITLE]
    networks: [meet.jitsi]
