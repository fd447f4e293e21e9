package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the deliveries for which the server has certainly received the client's XEP-0198 acknowledgement. The proof
 * has two steps. First, the client acknowledges the delivery in the session in which it arrived. Then the server
 * acknowledges a message that the client sent later on the same stream.
 */
final class ConfirmedDeliveries {

    /**
     * An XEP-0198 acknowledgement that a client has sent, and that the server is not yet known to have received.
     *
     * @param message the first message that the client sent after the acknowledgement; null until it sends one
     */
    private record ClientAck(long line, @Nullable MessageKey message) {}

    private final Map<String, ClientAck> pendingAcks = new HashMap<>();
    /**
     * For each session of each client, the latest client acknowledgement that the server has certainly received. The
     * outer key is the client. Both the session (inner key) and the acknowledgement (value) are identified by their
     * line numbers in the history file.
     */
    private final Map<String, NavigableMap<Long, Long>> known = new HashMap<>();

    void accept(HistoryEvent event) {
        ClientAck ack = pendingAcks.get(event.actor());
        switch (event.type()) {
            case BINDS -> sessions(event).put(event.line(), 0L);
            case CONFIRMS -> {
                if (ack == null) {
                    pendingAcks.put(event.actor(), new ClientAck(event.line(), null));
                }
            }
            case SENDS -> {
                if (ack != null && ack.message == null) {
                    pendingAcks.put(event.actor(), new ClientAck(ack.line, MessageKey.of(event)));
                }
            }
            case ACKED -> {
                if (ack != null && MessageKey.of(event).equals(ack.message)) {
                    NavigableMap<Long, Long> all = sessions(event);
                    all.put(all.lastKey(), ack.line);
                    pendingAcks.remove(event.actor());
                }
            }
            case LOSES -> pendingAcks.remove(event.actor());
            default -> {}
        }
    }

    private NavigableMap<Long, Long> sessions(HistoryEvent event) {
        return known.computeIfAbsent(event.actor(), who -> new TreeMap<>(Map.of(0L, 0L)));
    }

    /** Returns whether the server is known to have received the client's acknowledgement of this delivery. */
    boolean has(HistoryEvent arrival) {
        return sessions(arrival).floorEntry(arrival.line()).getValue() > arrival.line();
    }
}
