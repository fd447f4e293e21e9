package org.trestle.xmpp.component;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;

/**
 * The addresses of the messages that have left over one connection, and that the component's program may not have read. Their
 * senders' nodes have forgotten them, so this node returns them if the peer vanishes. Confined to the connection's event loop.
 */
final class UnconfirmedDeliveries {
    private static final long MAX_BYTES = 2 << 20;
    private static final long MAX_BYTES_OF_NODE = 8 << 20;
    private static final long MAX_PLAIN_BYTES = 512 << 10;

    private record Entry(int number, Message withoutContent, int bytes) {}

    private final Deque<Entry> entries = new ArrayDeque<>();
    private final @Nullable AtomicLong bytesOfNode;
    private long bytes;
    private int confirmed;

    /** How many unconfirmed messages have made room for later ones, and the number of the last of them. */
    private int forgotten;

    private int lastForgotten;
    private boolean hasHadMessages;

    /** Creates those of a plain component. It confirms no single message, so the oldest make room, and its endpoint is charged. */
    UnconfirmedDeliveries() {
        this.bytesOfNode = null;
    }

    /** @param bytesOfNode the total of all connectors, whose messages can outlast their connections */
    UnconfirmedDeliveries(AtomicLong bytesOfNode) {
        this.bytesOfNode = bytesOfNode;
    }

    /** Returns the memory for which the endpoint is charged. */
    long footprint() {
        return bytesOfNode == null ? bytes : 0;
    }

    boolean hasHadMessages() {
        return hasHadMessages;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Forgets the messages among the first {@code count} stanzas of the connection. */
    void confirm(int count) {
        confirmed = count;
        forgotten = Math.clamp(lastForgotten - count, 0, forgotten);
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
        if (bytesOfNode != null && (bytes >= MAX_BYTES || bytesOfNode.get() >= MAX_BYTES_OF_NODE)) {
            return false;
        }
        while (bytesOfNode == null && bytes >= MAX_PLAIN_BYTES) {
            lastForgotten = entries.element().number;
            forgotten++;
            remove();
        }
        Entry entry = new Entry(number, kept, kept.footprint());
        entries.add(entry);
        hasHadMessages = true;
        charge(entry.bytes);
        return true;
    }

    /** Passes on the messages, and returns how many earlier ones at most are unconfirmed too, but were forgotten. */
    int drain(Consumer<Message> consumer) {
        while (!entries.isEmpty()) {
            consumer.accept(remove());
        }
        int missing = forgotten;
        forgotten = 0;
        return missing;
    }

    private Message remove() {
        Entry oldest = entries.remove();
        charge(-oldest.bytes);
        return oldest.withoutContent;
    }

    private void charge(int change) {
        bytes += change;
        if (bytesOfNode != null) {
            bytesOfNode.addAndGet(change);
        }
    }
}
