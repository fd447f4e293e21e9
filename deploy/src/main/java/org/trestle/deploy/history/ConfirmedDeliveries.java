package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the deliveries for which the server has certainly received the client's acknowledgement. That is certain when
 * the client has acknowledged the delivery in the same session, and the server has acknowledged a message that the
 * client sent afterwards.
 */
final class ConfirmedDeliveries {

    /**
     * A client's acknowledgement.
     *
     * @param message the first message that the client sent after the acknowledgement; null until it sends one
     */
    private record ClientAck(long line, @Nullable MessageKey message) {}

    private final Map<String, ClientAck> pendingAcks = new HashMap<>();
    /**
     * For each client, maps the history line at which each session began to the line of the last acknowledgement that
     * the server is known to have received.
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
