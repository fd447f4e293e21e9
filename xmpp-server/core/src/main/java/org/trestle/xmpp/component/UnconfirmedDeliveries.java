package org.trestle.xmpp.component;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;

/**
 * The addresses of the messages that a connector has received over one connection, and that its program has not confirmed. Their
 * senders' nodes have forgotten them, so this node returns them if the connector vanishes. Confined to the connection's event loop.
 */
final class UnconfirmedDeliveries {
    private static final long MAX_BYTES = 2 << 20;
    private static final long MAX_BYTES_OF_NODE = 8 << 20;

    private record Entry(int number, Message withoutContent) {}

    private final Deque<Entry> entries = new ArrayDeque<>();
    private final AtomicLong bytesOfNode;
    private long bytes;
    private int confirmed;

    /** @param bytesOfNode the total of all connections */
    UnconfirmedDeliveries(AtomicLong bytesOfNode) {
        this.bytesOfNode = bytesOfNode;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Forgets the messages among the first {@code count} stanzas of the connection. */
    void confirm(int count) {
        confirmed = count;
        while (!entries.isEmpty() && entries.element().number - count <= 0) {
            remove();
        }
    }

    /** Takes over a received stanza. Returns false if there is no room, so that its sender's node must keep it for now. */
    boolean tryAdd(int number, Stanza stanza) {
        Message kept = number - confirmed <= 0 ? null : ConnectorProtocol.returnable(stanza);
        if (kept == null) {
            return true;
        }
        if (bytes >= MAX_BYTES || bytesOfNode.get() >= MAX_BYTES_OF_NODE) {
            return false;
        }
        entries.add(new Entry(number, kept));
        charge(kept.footprint());
        return true;
    }

    void drain(Consumer<Message> consumer) {
        while (!entries.isEmpty()) {
            consumer.accept(remove());
        }
    }

    private Message remove() {
        Message oldest = entries.remove().withoutContent;
        charge(-oldest.footprint());
        return oldest;
    }

    private void charge(int change) {
        bytes += change;
        bytesOfNode.addAndGet(change);
    }
}
