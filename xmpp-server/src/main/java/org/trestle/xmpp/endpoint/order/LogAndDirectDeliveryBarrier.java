package org.trestle.xmpp.endpoint.order;

import java.util.concurrent.CompletionStage;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;

/**
 * The router's view of the two paths that a stanza can take: an archived message is delivered from the replicated log,
 * and any other stanza directly. The methods are called on the sender's event loop.
 */
public interface LogAndDirectDeliveryBarrier {
    /**
     * Returns whether this message, if it were routed now, would be delivered through the replicated log instead of
     * directly.
     */
    boolean usesLog(Message message, Jid from, Priority sender);

    /**
     * Completes when every reachable node has applied the log entries that this node has applied so far, and has queued
     * their messages for the recipients.
     */
    CompletionStage<?> awaitLogDeliveries();

    /**
     * Runs {@code task} once the other nodes have received all stanzas that the calling event loop has sent to them
     * directly so far.
     */
    void afterDirectDeliveries(Runnable task);
}
