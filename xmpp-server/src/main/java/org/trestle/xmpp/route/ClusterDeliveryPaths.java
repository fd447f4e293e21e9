package org.trestle.xmpp.route;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;

/**
 * Decides how a message is delivered within the cluster. A message that its recipient archives goes through the Raft
 * log, and any other message is sent directly to the recipient's node.
 */
record ClusterDeliveryPaths(Cluster cluster, RouteHooks hooks) implements DeliveryPaths {
    @Override
    public boolean usesLog(Message message, Jid from, Priority sender) {
        MessageArchiver archiver = hooks.archiver();
        return archiver != null && archiver.isArchivedByRecipient(message, from, sender);
    }

    @Override
    public CompletionStage<?> awaitLogDeliveries(@Nullable List<Jid> recipients) {
        return cluster.tables()
                .awaitAppliedEverywhere(slow -> recipients == null
                        || recipients.stream()
                                .flatMap(recipient -> cluster.directory().bindings(recipient.toString()).stream())
                                .anyMatch(session -> session.node().equals(slow)));
    }

    @Override
    public void afterDirectDeliveries(Runnable task) {
        cluster.bus().onAcknowledged(task);
    }
}
