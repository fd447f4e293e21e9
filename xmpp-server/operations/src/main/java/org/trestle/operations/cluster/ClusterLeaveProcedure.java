package org.trestle.operations.cluster;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Removes this node from its cluster, and disables XMPP on it if the cluster has other members. DNS may still send
 * clients to this node, and they must not reach an isolated server that has the cluster's users and secrets.
 */
public final class ClusterLeaveProcedure {
    static final String ENABLE_HINT = "run \"xmpp enable\" to serve clients again, alone or in another cluster";

    private final Cluster cluster;
    private final Membership membership;
    private final XmppServiceToggle service;

    public ClusterLeaveProcedure(Cluster cluster, Membership membership, XmppServiceToggle service) {
        this.cluster = cluster;
        this.membership = membership;
        this.service = service;
    }

    /** Leaves the cluster, and returns whether XMPP was disabled as a result. */
    public boolean leave(ConsoleRequest request) throws ConsoleException {
        boolean before = service.enabled();
        try {
            Await.membership(membership.evacuate(request.has("--force"), this::disableXmpp, request::progress));
        } catch (ConsoleException refused) {
            if (before && !service.enabled() && cluster.status().clustered()) {
                service.enable(true);
            }
            throw refused;
        }
        return before && !service.enabled();
    }

    /**
     * Disables XMPP on this node. The setting is saved before the other nodes are notified, so a node that crashes
     * while leaving restarts with XMPP disabled.
     */
    private CompletionStage<Void> disableXmpp() {
        try {
            service.enable(false);
            return CompletableFuture.completedFuture(null);
        } catch (ConsoleException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }
}
