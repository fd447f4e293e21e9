package org.trestle.xmpp.stream;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;

/** Queues the stanzas that are sent to a stream before the peer has received the result of its binding or handshake. */
final class PreBindStanzaQueue {

    /** The queue length at which backpressure is applied to senders. */
    private static final int BACKPRESSURE_STANZAS = 64;

    private final Queue<Stanza> waiting = new ArrayDeque<>(0);
    private final int maxBytes;
    private long bytes;
    private @Nullable BufferUsageListener watch;

    /** @param maxBytes the maximum size of the queue, in bytes */
    PreBindStanzaQueue(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    void watch(BufferUsageListener other) {
        if (watch != null) {
            watch.earlyStanzas(0);
        }
        watch = other;
        resize(bytes);
    }

    private void resize(long now) {
        bytes = now;
        if (watch != null) {
            watch.earlyStanzas(now);
        }
    }

    /** Queues a stanza. Returns false if the limit is exceeded. */
    boolean add(Stanza stanza) {
        waiting.add(stanza);
        resize(bytes + stanza.footprint());
        return bytes <= maxBytes;
    }

    boolean isBelowBackpressure() {
        return waiting.size() < BACKPRESSURE_STANZAS;
    }

    @Nullable
    Stanza next() {
        Stanza oldest = waiting.poll();
        if (oldest != null) {
            resize(bytes - oldest.footprint());
        }
        return oldest;
    }

    List<Stanza> drain() {
        List<Stanza> all = List.copyOf(waiting);
        clear();
        return all;
    }

    void clear() {
        waiting.clear();
        resize(0);
    }
}
