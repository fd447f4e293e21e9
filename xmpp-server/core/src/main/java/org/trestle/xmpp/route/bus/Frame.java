package org.trestle.xmpp.route.bus;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;

/** The routing frames that nodes exchange on the bus. */
public sealed interface Frame {

    /**
     * A routed stanza.
     *
     * @param hops how often it has already been forwarded or rerouted
     * @param endpoint the session or connection that it is for; null with {@link RecipientSelectionMode#ADDRESS}
     * @param session the sender's session ID, for presence and numbered stanzas; otherwise empty
     * @param number the sender's sequence number for duplicate detection, or 0 if there is none
     * @param sender the priority of the original sender; null for the server's own stanzas and in frames of earlier
     *     releases
     * @param mayBeAcknowledged see {@link Envelope#mayBeAcknowledged}
     */
    record RoutedStanza(
            RecipientSelectionMode recipient,
            int hops,
            @Nullable String endpoint,
            String session,
            int number,
            Stanza stanza,
            @Nullable Priority sender,
            boolean mayBeResent,
            boolean mayBeAcknowledged)
            implements Frame {
        public RoutedStanza(
                RecipientSelectionMode recipient,
                int hops,
                @Nullable String endpoint,
                String session,
                int number,
                Stanza stanza) {
            this(recipient, hops, endpoint, session, number, stanza, null, false, false);
        }
    }

    /**
     * A stanza for one component connection, for which the sending node wants a delivery receipt.
     *
     * @param queueId the ID of its queue in the sender's {@code ComponentQueue}
     * @param number its position in that queue, starting at 1
     */
    record Tracked(long queueId, int number, RoutedStanza routed) implements Frame {}

    /**
     * Delivery receipts for stanzas to components. Maps the ID of each resend queue to the number of its last stanza
     * that was written to the component's socket.
     */
    record Receipts(Map<Long, Integer> numbersByQueue) implements Frame {}

    /** Reports that a {@link Tracked} stanza was returned to its sender. */
    record Refusal(long queueId, int number) implements Frame {}

    /**
     * Reports that a component connection has closed. Any stanza that no earlier {@link Receipts} frame has confirmed
     * was not delivered.
     */
    record ConnectionClosed(String connection) implements Frame {}

    /** A component has lost a connection and may reconnect. */
    record ComponentDisconnected(String domain) implements Frame {}

    /**
     * Pauses ({@code on} is false) or resumes reading from the sender {@code source}. {@code holder} identifies the
     * slow recipient that caused the pause.
     */
    record FlowControl(boolean on, Jid source, String holder) implements Frame {}

    /** Reports available or unavailable presence from {@code from} for the component address {@code to}. */
    record PresenceSeen(Kind kind, boolean available, PresenceSenderIdentity from, Jid to) implements Frame {
        public enum Kind {
            /** A connection has received the presence. Its node informs those with the component's other connections. */
            DELIVERED,
            /** The directory does not list the presence. The sender's node informs all nodes. */
            UNLISTED
        }
    }

    /**
     * The broadcast presence of a session, which the receiving node delivers to the subscribers that it serves.
     *
     * @param isRepeated whether the node may have this presence already
     */
    record Broadcast(String session, boolean isRepeated, Presence presence) implements Frame {}

    /** Asks the node of a session to repeat its {@link Broadcast}. */
    record BroadcastRequest(String session) implements Frame {}
}
