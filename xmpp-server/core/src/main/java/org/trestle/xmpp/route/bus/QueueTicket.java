package org.trestle.xmpp.route.bus;

import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.trestle.protocol.stanza.StanzaError;

/** What a queue holds for a stanza that waits for its recipient, so that the sender's acknowledgement can take it into account. Thread-safe. */
public interface QueueTicket {
    /** The ticket of a stanza whose sender gets no acknowledgements. */
    QueueTicket NONE = new QueueTicket() {};

    /** Adds a holder. Returns false if all earlier holders have released the ticket. */
    default boolean hold() {
        return false;
    }

    /** Removes a holder, because the stanza has reached its recipient's node or was discarded. */
    default void release() {}

    /** Like {@link #release}, for a stanza that a component has confirmed. No other queue needs to send its copy then. */
    default void confirm() {
        release();
    }

    /** Records that the recipient's node has returned the stanza, so that a node which gets a copy only repeats the error. */
    default void markRefused() {}

    /** Removes a holder that gives up on the stanza. {@code bounce} gets the error when it may be sent, at once or on {@code loop}. */
    default void refuse(StanzaError error, Executor loop, Consumer<StanzaError> bounce) {
        bounce.accept(error);
    }

    /** Returns whether the stanza may have been acknowledged, so that its sender will not resend it. */
    default boolean isOwed() {
        return false;
    }

    /** Returns whether the stanza became owed, and the standby had it, while its sender could still get an acknowledgement. */
    default boolean mayBeAcknowledged() {
        return false;
    }

    /**
     * Returns whether the queue must discard the stanza. Either another copy has arrived, or this node was declared lost, and its standby
     * has taken over this stanza or an earlier one of its sender.
     */
    default boolean isAbandoned() {
        return false;
    }
}
