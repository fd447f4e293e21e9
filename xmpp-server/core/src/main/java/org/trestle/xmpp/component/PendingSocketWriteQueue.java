package org.trestle.xmpp.component;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.EndpointMemoryAccounting;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/**
 * The stanzas that were passed to a component's stream but not yet written to its socket, oldest first. Each is
 * confirmed to its sender's node when it has been written. Confined to the stream's event loop.
 */
final class PendingSocketWriteQueue {

    /**
     * A stanza that waits to be written.
     *
     * @param number the stream's stanza count including this stanza
     * @param stanza null for a stanza that was deliberately dropped
     */
    private record Entry(int number, @Nullable Stanza stanza, StanzaOrigin origin) {}

    private final Deque<Entry> entries = new ArrayDeque<>();
    private final EndpointMemoryAccounting memory;
    private int last;

    PendingSocketWriteQueue(EndpointMemoryAccounting memory) {
        this.memory = memory;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    void add(Stanza stanza, StanzaOrigin origin) {
        entries.add(new Entry(++last, stanza, origin));
        memory.retain(stanza);
    }

    /**
     * Records that a stanza was deliberately dropped. Its origin is notified as for a written stanza, so that it does
     * not resend it. The notification waits until all earlier stanzas have been written, to keep the notifications in
     * order.
     */
    void skip(StanzaOrigin origin) {
        if (entries.isEmpty()) {
            origin.written();
        } else {
            entries.add(new Entry(last, null, origin));
        }
    }

    /**
     * Removes the stanzas that have reached the socket, and notifies their origins. {@code stanzas} is the number of
     * stanzas that the stream has written in total. It stops at a message for which {@code unconfirmed} has no room.
     */
    void written(int stanzas, @Nullable UnconfirmedDeliveries unconfirmed) {
        for (Entry first = entries.peek(); first != null && first.number - stanzas <= 0; first = entries.peek()) {
            if (unconfirmed != null && first.stanza != null && !unconfirmed.tryAdd(first.number, first.stanza)) {
                return;
            }
            entries.remove();
            release(first);
            first.origin.written();
        }
    }

    private void release(Entry entry) {
        if (entry.stanza != null) {
            memory.release(entry.stanza);
        }
    }

    /** Discards the stanzas. Their senders' nodes resend them to the next connection. */
    void clear() {
        entries.forEach(this::release);
        entries.clear();
    }
}
