---
# Connects the add-on jigasi.yml of docker-jitsi-meet to the connector of jitsi-compose.yml. Append this file to jigasi.yml.

services:
    jigasi:
        # This container carries calls, so it has the priority of the video bridge.
        cgroup_parent: trestle.slice
        cpu_shares: 5120
        oom_score_adj: ${CALLS_OOM_SCORE:--500}
        depends_on: !override [connector]
        environment:
            XMPP_SERVER: connector
            XMPP_PORT: "5322"
            # Callers join anonymously, and a connector serves only accounts. They therefore use the web site, as browsers do.
            BOSH_URL_PATTERN: ${BOSH_URL_PATTERN:-${PUBLIC_URL}/http-bind?room={roomName}}
