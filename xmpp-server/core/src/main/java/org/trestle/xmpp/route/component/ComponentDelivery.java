package org.trestle.xmpp.route.component;

import io.netty.util.concurrent.EventExecutor;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.StanzaSource;

/** The interface through which component connections report the outcome of deliveries to the router. */
public interface ComponentDelivery {
    /**
     * Sends other nodes the receipts for stanzas that this event loop has written to components; see
     * {@link StanzaSource#written}.
     */
    void sendReceipts();

    /**
     * Reroutes a stanza to a component's next connection, because it was not written before {@code connection} closed.
     */
    void rerouteUnwritten(Stanza stanza, StanzaSource source, String connection);

    /**
     * Reports that a component lost a connection unexpectedly. Stanzas for it are buffered for a while, until it
     * reconnects. Thread-safe.
     */
    void componentDisconnected(String domain);

    /**
     * Reports that a component connection accepts no more stanzas. New stanzas for the component are held back until
     * {@link #componentConnectionClosed} is called, so that they cannot overtake the connection's unwritten stanzas,
     * which are being rerouted. Runs on {@code loop}, the connection's event loop.
     */
    void componentConnectionClosing(String domain, String connection, EventExecutor loop);

    /**
     * Reports that every node has seen a component connection leave the directory, and that nothing more is written to
     * its socket. Runs on the connection's event loop.
     */
    void componentConnectionClosed(String connection);
}
