package org.trestle.xmpp.route.component;

import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/** The interface through which component connections report the outcome of deliveries to the router. */
public interface ComponentDelivery {
    /**
     * Sends other nodes the receipts for stanzas that this event loop has written to components; see
     * {@link StanzaOrigin#written}.
     */
    void sendReceipts();

    /**
     * Reports that a component lost a connection unexpectedly. Stanzas for it are buffered for a while, until it
     * reconnects. Thread-safe.
     */
    void componentDisconnected(String domain);

    /**
     * Reports that every node has seen a component connection leave the directory, and that nothing more is written to
     * its socket. Its unconfirmed stanzas then go to the next connection. Runs on the connection's event loop.
     */
    void componentConnectionClosed(String connection);

    /** Returns whether stanzas would wait for a component that has no connection now. Thread-safe. */
    boolean mayReconnect(String domain);

    /** Counts the stanzas from this node's senders that a component has not confirmed. Thread-safe. */
    CompletionStage<Long> backlog(String domain);

    /**
     * Returns the queued messages and requests to their senders, and from now on all further ones, because the last node is stopping.
     * Completes with their number. Thread-safe.
     */
    CompletionStage<Long> returnQueued();

    /** Passes on what each event loop had queued for each component's domain at its latest tick. Thread-safe. */
    void forEachBacklog(BiConsumer<String, Backlog> consumer);

    ComponentTrafficRegistry traffic();
}
