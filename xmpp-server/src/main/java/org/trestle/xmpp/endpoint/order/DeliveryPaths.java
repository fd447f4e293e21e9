package org.trestle.xmpp.endpoint.order;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;

/**
 * The router's view of the two paths that a stanza can take: an archived message is delivered from the replicated log,
 * and any other stanza directly. The methods are called on the sender's event loop.
 */
public interface DeliveryPaths {
    /**
     * Returns whether this message, if it were routed now, would be delivered through the replicated log instead of
     * directly.
     */
    boolean usesLog(Message message, Jid from, Priority sender);

    /**
     * Completes when every reachable node has applied the log entries that this node has applied so far, and has queued
     * their messages for the recipients. A node that lags is awaited only if one of the recipients has a session there.
     *
     * @param recipients the recipients of those messages, or null if they are not known
     */
    CompletionStage<?> awaitLogDeliveries(@Nullable List<Jid> recipients);

    /**
     * Runs {@code task} once the other nodes have received all stanzas that the calling event loop has sent to them
     * directly so far.
     */
    void afterDirectDeliveries(Runnable task);
}
