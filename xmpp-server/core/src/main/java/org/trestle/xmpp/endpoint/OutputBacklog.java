package org.trestle.xmpp.endpoint;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/**
 * The stanzas that wait until a component has read its earlier output. A room sends a copy of each stanza to every occupant, and
 * one component may have hundreds of them. The copies share their payload here, whereas the stream would buffer each in full.
 * Confined to the event loop of the endpoint.
 */
final class OutputBacklog {
    static final long MAX_BYTES = 32 << 20;

    /** @param stanza null for a stanza that was deliberately dropped, whose receipt must not precede those of earlier ones */
    record Entry(@Nullable Stanza stanza, boolean copy, StanzaOrigin origin) {}

    private final Deque<Entry> entries = new ArrayDeque<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final SharedPayloadCounter sizes = new SharedPayloadCounter();
    private long bytes;
    private int stanzas;

    /** Appends a stanza, or returns false if it does not fit. */
    boolean add(Stanza stanza, boolean copy, StanzaOrigin origin) {
        if (bytes + stanza.footprint() > MAX_BYTES) {
            return false;
        }
        entries.add(new Entry(stanza, copy, origin));
        bytes += sizes.add(stanza);
        stanzas++;
        return true;
    }

    /** The queues of the senders' nodes limit these entries, because they keep each stanza until its receipt. */
    void addSkipped(StanzaOrigin origin) {
        entries.add(new Entry(null, false, origin));
        bytes += SharedPayloadCounter.COPY_BYTES;
    }

    Entry remove() {
        Entry first = entries.remove();
        bytes -= first.stanza == null ? SharedPayloadCounter.COPY_BYTES : sizes.remove(first.stanza);
        stanzas -= first.stanza == null ? 0 : 1;
        return first;
    }

    boolean isEmpty() {
        return entries.isEmpty();
    }

    long bytes() {
        return bytes;
    }

    int stanzas() {
        return stanzas;
    }

    void end() {
        ended.complete(null);
    }

    /** Completes when all stanzas have been written or discarded. Thread-safe. */
    CompletionStage<Void> ended() {
        return ended;
    }
}
