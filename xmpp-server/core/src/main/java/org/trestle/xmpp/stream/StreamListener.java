package org.trestle.xmpp.stream;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * Receives the events of a bound client stream or an authenticated component stream. It is called on the stream's event
 * loop and must not block.
 */
public interface StreamListener {

    /** Handles a stanza. Its {@code from} is unverified, so the listener must overwrite or check it. */
    void stanza(Stanza stanza);

    /**
     * Reports a stanza that the stream layer has handled itself, such as an invalid one, so that the listener can count
     * it for stream management.
     *
     * @param reply the reply that the listener must send, or null
     */
    void answered(@Nullable Stanza reply);

    /**
     * Handles a non-stanza element that the stream layer does not know. Returns false if the listener does not know it
     * either.
     */
    default boolean nonza(Element element) {
        return false;
    }

    /** Returns a stage for which all further input must wait, or null if the next element may be handled. */
    default @Nullable CompletionStage<?> inputObstacle() {
        return null;
    }

    /** Called when the stream has become writable again. */
    void writable();

    /**
     * Called when either side has closed the stream. The last call to a listener is either this method or
     * {@link #broken}, never both.
     */
    void closed();

    /**
     * Called when the connection is lost before the stream was closed. The last call to a listener is either this
     * method or {@link #closed}, never both.
     */
    default void broken() {
        closed();
    }

    /** Returns the stream management state, or null if this stream does not support stream management. */
    default @Nullable StreamManagementCallbacks management() {
        return null;
    }

    /** Returns the principal to which the event loop's time for this stream is charged. */
    default Principal payer(ConnectionPeer peer) {
        return Principal.anonymous("", peer.network());
    }

    /** Returns the peer's priority, which determines how much of the node's buffer memory its connection may use. */
    default Priority priority() {
        return Priority.ANONYMOUS;
    }
}
