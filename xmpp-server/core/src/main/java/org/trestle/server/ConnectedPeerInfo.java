package org.trestle.server;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.FullJid;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.session.ClientSession;

/**
 * Describes a client session or a call bridge connection on this node.
 *
 * @param jid the full JID, or the component's domain
 * @param role the state of the session or connection
 * @param address the peer's address, without its port
 * @param since when the session or connection began; a resumed session is older than its connection
 * @param lastingBacklog null unless this is a session with a lasting backlog
 */
public record ConnectedPeerInfo(
        String jid,
        Role role,
        String address,
        boolean secured,
        Instant since,
        @Nullable Backlog lastingBacklog) {
    /** The state of a session or connection. */
    public enum Role {
        SESSION,
        /** A session that has lost its connection and is waiting to be resumed. */
        AWAY,
        /** The connection that receives the call bridge's stanzas. */
        ACTIVE,
        /** A connection that takes over when the active one is lost. */
        STAND_BY
    }

    /** Returns whether the cluster's directory currently lists this session or component connection. */
    static boolean isInDirectory(Endpoint endpoint, ClusterSessionDirectory directory) {
        if (endpoint instanceof ClientSession session) {
            FullJid jid = session.address();
            Binding binding = directory.binding(jid.bareJid().toString(), jid.resource());
            return binding != null && binding.session().equals(session.id());
        }
        return directory.attachments(endpoint.address().domain()).stream()
                .anyMatch(attachment -> attachment.connection().equals(endpoint.id()));
    }

    static ConnectedPeerInfo of(
            Endpoint endpoint, ClusterSessionDirectory directory, Pools pools, BacklogMonitor backlogs) {
        String jid = endpoint.address().toString();
        return new ConnectedPeerInfo(
                jid,
                role(endpoint, directory, pools),
                endpoint.stream().peer().getHostString(),
                endpoint.stream().secured(),
                endpoint.since(),
                endpoint.isComponent() ? null : backlogs.lasting(jid));
    }

    private static Role role(Endpoint endpoint, ClusterSessionDirectory directory, Pools pools) {
        if (endpoint instanceof ClientSession session) {
            return session.isDetached() ? Role.AWAY : Role.SESSION;
        }
        String domain = endpoint.address().domain();
        ComponentConnectionEntry active = pools.isPool(domain) && ConnectorSessions.isSession(endpoint.sessionId())
                ? pools.connectionOf(endpoint.sessionId())
                : directory.active(domain);
        return active != null && active.connection().equals(endpoint.id()) ? Role.ACTIVE : Role.STAND_BY;
    }
}
