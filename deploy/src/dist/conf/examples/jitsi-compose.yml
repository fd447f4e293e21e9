---
# Runs docker-jitsi-meet on a Trestle cluster instead of Prosody. It needs connector.conf and nginx-jitsi.conf in the same directory.
# Append this file to docker-compose.override.yml, and also to docker-compose.yml, because a command with -f ignores the former.
# Compose merges the YAML documents of a file in their order. The manual's page "Run Jitsi Meet on Trestle" has the steps.

x-through-the-connector: &through-the-connector
    XMPP_SERVER: connector
    XMPP_PORT: "5322"

# The containers that carry calls join the slice of Trestle's services, where neither a node nor other containers starve them. If Docker
# runs in an unprivileged container, set CALLS_OOM_SCORE=0 in .env.
x-priority: &priority
    cgroup_parent: trestle.slice
    cpu_shares: 5120
    oom_score_adj: ${CALLS_OOM_SCORE:--500}

services:
    # Compose does not start a service whose profile nobody has selected.
    prosody:
        profiles: [prosody]

    # The focus and the video bridge keep their connections to the connector while nodes fail.
    connector:
        <<: *priority
        mem_reservation: 128m
        image: ${TRESTLE_IMAGE:?set TRESTLE_IMAGE in .env to the image of Trestle}
        command: [connector, --config, /etc/trestle/connector.conf]
        restart: ${RESTART_POLICY:-unless-stopped}
        volumes:
            - ./connector.conf:/etc/trestle/connector.conf:ro,Z
            - connector:/var/lib/trestle
        networks:
            meet.jitsi:

    jicofo:
        <<: *priority
        depends_on: !override [connector]
        environment:
            <<: *through-the-connector
            # The image ignores the second variable without the first.
            JICOFO_ENABLE_BRIDGE_HEALTH_CHECKS: "1"
            JICOFO_HEALTH_CHECKS_USE_PRESENCE: "1"

    jvb:
        <<: *priority
        depends_on: !override [connector]
        environment: *through-the-connector

    # The image's site does not skip a node that is down or draining, so a second server in the same nginx does that.
    # The image has no variable for the browsers' pings, so add this line to ${CONFIG}/web/custom-config.js:
    #   config.xmppPing = {interval: 3000, timeout: 2000};
    web:
        environment:
            XMPP_BOSH_URL_BASE: http://127.0.0.1:5280
        volumes:
            - ./nginx-jitsi.conf:/config/nginx/site-confs/trestle.conf:ro,Z

volumes:
    connector:
