package org.trestle.xmpp.endpoint.order;

import io.netty.channel.EventLoop;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;

/**
 * The router's view of the two ways in which a stanza reaches the recipient's node: through the replicated log, or
 * directly over the bus. The methods are called on the sender's event loop.
 */
public interface DeliveryPaths {
    /** Returns the path that the stanza would take if it were handled now. */
    StanzaPath pathOf(Stanza stanza, Jid from, Priority sender);

    /**
     * Returns the room and the recipients, other than the sender, that a stanza on this path concerns now. Returns null
     * if it may concern anybody. A component or another server counts as one recipient, because it has one connection.
     */
    @Nullable
    List<Jid> audienceOf(Stanza stanza, Jid from, Jid to, StanzaPath path);

    /** Returns the index of the last log entry that this node has applied. */
    long appliedIndex();

    /**
     * Completes when every reachable node has applied the log up to {@code index}, and has thereby queued its stanzas
     * for their recipients. A node that lags is awaited only if it may serve one of those recipients.
     *
     * @param addressees the accounts and rooms to which those stanzas were sent, or null if they are not known
     */
    CompletionStage<?> awaitLogDeliveries(long index, @Nullable List<Jid> addressees);

    /**
     * Completes when the other nodes have received all stanzas that this event loop has routed directly so far.
     *
     * @param urgent whether to ask the nodes for an acknowledgement, instead of waiting for their next periodic one
     */
    CompletionStage<?> awaitDirectDeliveries(EventLoop loop, boolean urgent);

    /**
     * Returns a stage if this node buffers a direct message of the sender for a session that is failing over, and that
     * belongs to the account or room {@code to}. The stage completes when the message has been routed again. If the
     * session is that of a service account, any kind of stanza counts.
     *
     * @param servicesOnly whether to ignore the sessions of users
     */
    @Nullable
    CompletionStage<?> awaitBuffered(EventLoop loop, Jid sender, Jid to, boolean servicesOnly);
}
