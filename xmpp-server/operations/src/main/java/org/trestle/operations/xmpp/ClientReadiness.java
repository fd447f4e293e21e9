package org.trestle.operations.xmpp;

import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeRole;
import org.trestle.xmpp.policy.DrainingNodes;

/**
 * Decides whether a client can log in on this node. The health checks, the metric {@code xmpp_ready} and
 * {@code xmpp status --check} all report this one answer. Thread-safe, and does not block.
 */
public final class ClientReadiness {
    public static final String NOT_JOINED = "this node has not joined a cluster yet";

    private static final String PORTS_CLOSED = "this node's client ports are not open";

    private final Cluster cluster;
    private final XmppAdminOperations xmpp;
    private final ClusterWideSettingsStore settings;
    private final DrainingNodes draining;

    public ClientReadiness(Cluster cluster, XmppAdminOperations xmpp, ClusterWideSettingsStore settings) {
        this.cluster = cluster;
        this.xmpp = xmpp;
        this.settings = settings;
        this.draining = new DrainingNodes(cluster.tables());
    }

    /** Returns whether the node accepts connections, although it may have no domain to serve yet. */
    public boolean acceptsConnections() {
        return cluster.serving() && xmpp.acceptsClients() && !draining.contains(cluster.self());
    }

    public boolean isReady() {
        return acceptsConnections() && settings.domain() != null;
    }

    /** Returns why the node is not ready, or null if it is. Unauthenticated clients may see the text. */
    public @Nullable String refusal() {
        if (isReady()) {
            return null;
        }
        if (!cluster.serving()) {
            return outageReason();
        }
        if (!xmpp.enabled()) {
            return "XMPP is disabled on this node";
        }
        if (!xmpp.status().running()) {
            return "XMPP is not running on this node";
        }
        if (settings.domain() == null) {
            return "this server has no domain yet";
        }
        return isDraining() ? "this node is draining and refuses new connections" : PORTS_CLOSED;
    }

    private boolean isDraining() {
        return xmpp.isDraining() || draining.contains(cluster.self());
    }

    /** Returns the {@link #refusal} if it is a fault of the cluster or of the ports, and otherwise null. */
    @Nullable
    String fault() {
        String refusal = refusal();
        return !cluster.serving() || PORTS_CLOSED.equals(refusal) ? refusal : null;
    }

    private String outageReason() {
        ClusterStatus status = cluster.status();
        if (cluster.isForming() || status.role() == NodeRole.JOINING) {
            return NOT_JOINED;
        }
        if (status.diskStalled()) {
            return "this node refuses connections because its disk makes no progress";
        }
        if (status.hasStuckThread()) {
            return "this node refuses connections because one of its threads makes no progress";
        }
        return status.isOutForLink(status.self())
                ? "this node refuses connections because its link to another node is broken"
                : "this node has no quorum and refuses connections";
    }
}
