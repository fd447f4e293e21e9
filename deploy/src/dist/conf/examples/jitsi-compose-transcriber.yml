---
# Connects the add-on transcriber.yml of docker-jitsi-meet to the connector of jitsi-compose.yml. Append this file to transcriber.yml.

services:
    transcriber:
        depends_on: !override [connector]
        environment:
            XMPP_SERVER: connector
            XMPP_PORT: "5322"
