package org.trestle.feature.federation.link;

import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.StanzaError;

/**
 * Holds this node's stanzas for an outbound link while the link has no owner or is changing its owner. The buffer is
 * not replicated, so a new stanza is not acknowledged to its sender while it is in the buffer. Confined to the event
 * loop.
 */
final class LinkFailoverBuffer {
    private record StanzaKey(String sequenceId, int number, long logIndex) {
        static StanzaKey of(QueuedStanza stanza) {
            return new StanzaKey(stanza.sequenceId(), stanza.number(), stanza.logIndex());
        }
    }

    private final OutboundLinkDependencies services;

    /**
     * Stanzas that were passed to a previous owner of the link and have come back unconfirmed. They are sent before the
     * newer stanzas in {@link #waiting}.
     */
    private final StanzaBuffer returned;

    private final Map<StanzaKey, QueuedStanza> returnedByKey = new HashMap<>();
    private final StanzaBuffer waiting;

    /** The futures that defer the acknowledgements of the buffered stanzas. */
    private final IdentityHashMap<QueuedStanza, CompletableFuture<Void>> deferredAcks = new IdentityHashMap<>(0);

    LinkFailoverBuffer(OutboundLinkDependencies services) {
        this.services = services;
        this.returned = new StanzaBuffer(services.budget);
        this.waiting = new StanzaBuffer(services.budget);
    }

    /** Returns whether the limits leave room for a new stanza. */
    boolean admits(QueuedStanza stanza) {
        return services.admits(stanza, waiting.bytes());
    }

    /** Adds a new stanza, with the future that defers its acknowledgement. */
    void add(QueuedStanza stanza, @Nullable CompletableFuture<Void> handled) {
        waiting.add(stanza);
        if (handled != null) {
            deferredAcks.put(stanza, handled);
        }
    }

    /** Keeps one copy of a stanza. Both the bus and the forwarder return it, which would double it at every attempt. */
    void addReturned(QueuedStanza stanza, @Nullable CompletableFuture<Void> handled) {
        QueuedStanza known = returnedByKey.putIfAbsent(StanzaKey.of(stanza), stanza);
        if (known == null) {
            returned.add(stanza);
        }
        if (handled != null) {
            CompletableFuture<Void> earlier = deferredAcks.putIfAbsent(known == null ? stanza : known, handled);
            if (earlier != null) {
                earlier.thenRun(() -> complete(handled));
            }
        }
    }

    boolean isEmpty() {
        return returned.isEmpty() && waiting.isEmpty();
    }

    /** Removes all stanzas, and passes them to {@code dispatcher} in the order in which they must be sent. The dispatcher must complete their futures. */
    void drainTo(BiConsumer<QueuedStanza, @Nullable CompletableFuture<Void>> dispatcher) {
        // The bus can return a stanza after its newer ones have come back from the forwarder.
        QueuedStanza.inSequenceOrder(returned.drain()).forEach(returned::add);
        removeWhile(any -> true, dispatcher);
    }

    /** Bounces the stanzas that have waited for longer than the queue's time limit. */
    void bounceExpired(long now, StanzaError error) {
        long timeout = services.queueTimeoutNanos();
        removeWhile(stanza -> now - stanza.queuedNanos() > timeout, (stanza, handled) -> {
            services.bounce(stanza, error.withUnknownOutcome());
            complete(handled);
        });
    }

    private void removeWhile(
            Predicate<QueuedStanza> condition, BiConsumer<QueuedStanza, @Nullable CompletableFuture<Void>> handler) {
        for (StanzaBuffer buffer : List.of(returned, waiting)) {
            for (QueuedStanza stanza : buffer.removeWhile(condition)) {
                returnedByKey.remove(StanzaKey.of(stanza), stanza);
                handler.accept(stanza, deferredAcks.remove(stanza));
            }
        }
    }

    /** Lets the sender of a stanza be acknowledged, if its acknowledgement was deferred. */
    static void complete(@Nullable CompletableFuture<Void> handled) {
        if (handled != null) {
            handled.complete(null);
        }
    }
}
