package org.trestle.xmpp.component;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.EndpointMemoryAccounting;
import org.trestle.xmpp.endpoint.StanzaSource;

/**
 * The stanzas that were passed to a component's stream but not yet written to its socket, oldest first. If the
 * connection is lost, they are rerouted to another connection of the component. Confined to the stream's event loop.
 */
final class PendingSocketWriteQueue {

    /**
     * A stanza that waits to be written.
     *
     * @param number the stream's stanza count including this stanza
     * @param stanza null for a stanza that was deliberately dropped
     * @param source null for a stanza that the server itself generated
     */
    private record Entry(
            int number, @Nullable Stanza stanza, @Nullable StanzaSource source) {}

    private final Deque<Entry> entries = new ArrayDeque<>();
    private final EndpointMemoryAccounting memory;
    private int last;

    PendingSocketWriteQueue(EndpointMemoryAccounting memory) {
        this.memory = memory;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    void add(Stanza stanza, @Nullable StanzaSource source) {
        entries.add(new Entry(++last, stanza, source));
        memory.retain(stanza);
    }

    /**
     * Records that a stanza was deliberately dropped. Its source is notified as for a written stanza, so that it does
     * not resend it. The notification waits until all earlier stanzas have been written, to keep the notifications in
     * order.
     */
    void skip(StanzaSource source) {
        if (entries.isEmpty()) {
            source.written();
        } else {
            entries.add(new Entry(last, null, source));
        }
    }

    /**
     * Removes the stanzas that have reached the socket, and notifies their sources. {@code stanzas} is the number of
     * stanzas that the stream has written in total.
     */
    void written(int stanzas) {
        for (Entry first = entries.peek(); first != null && first.number - stanzas <= 0; first = entries.peek()) {
            entries.remove();
            release(first);
            if (first.source != null) {
                first.source.written();
            }
        }
    }

    private void release(Entry entry) {
        if (entry.stanza != null) {
            memory.release(entry.stanza);
        }
    }

    /**
     * Empties the queue and passes each stanza with its source to {@code to}. Stanzas that the server itself generated
     * are discarded.
     */
    void drain(BiConsumer<Stanza, StanzaSource> to) {
        for (Entry first = entries.poll(); first != null; first = entries.poll()) {
            release(first);
            if (first.stanza != null && first.source != null) {
                to.accept(first.stanza, first.source);
            }
        }
    }
}
