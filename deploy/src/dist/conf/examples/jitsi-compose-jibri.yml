---
# Connects the add-on jibri.yml of docker-jitsi-meet to the connector of jitsi-compose.yml. Append this file to jibri.yml.

services:
    jibri:
        environment:
            XMPP_SERVER: connector
            XMPP_PORT: "5322"
