package org.trestle.xmpp.federation.link;

import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stanza.StanzaError;

/**
 * Holds this node's stanzas for an outbound link while the link has no owner or is changing its owner. The buffer is
 * not replicated, so a new stanza is not acknowledged to its sender until it has left the buffer. Confined to the event
 * loop.
 */
final class LinkFailoverBuffer {
    private final OutboundLinkDependencies services;

    /**
     * Stanzas that were passed to a previous owner of the link and have come back unconfirmed. They are sent before the
     * newer stanzas in {@link #waiting}.
     */
    private final StanzaBuffer returned;

    private final StanzaBuffer waiting;

    /** The futures that defer the acknowledgements of stanzas in {@link #waiting}. */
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

    /** Adds a new stanza. {@code handled} is completed when the stanza has been dispatched or bounced. */
    void add(QueuedStanza stanza, @Nullable CompletableFuture<Void> handled) {
        waiting.add(stanza);
        if (handled != null) {
            deferredAcks.put(stanza, handled);
        }
    }

    void addReturned(QueuedStanza stanza) {
        returned.add(stanza);
    }

    boolean isEmpty() {
        return returned.isEmpty() && waiting.isEmpty();
    }

    /** Removes all stanzas, and passes them to {@code dispatcher} in the order in which they must be sent. */
    void drainTo(Consumer<QueuedStanza> dispatcher) {
        removeWhile(any -> true, dispatcher);
    }

    /** Bounces the stanzas that have waited for longer than the queue's time limit. */
    void bounceExpired(long now, StanzaError error) {
        long timeout = services.queueTimeoutNanos();
        removeWhile(stanza -> now - stanza.queuedNanos() > timeout, stanza -> services.bounce(stanza, error));
    }

    private void removeWhile(Predicate<QueuedStanza> condition, Consumer<QueuedStanza> handler) {
        for (StanzaBuffer buffer : List.of(returned, waiting)) {
            for (QueuedStanza stanza : buffer.removeWhile(condition)) {
                handler.accept(stanza);
                CompletableFuture<Void> handled = deferredAcks.remove(stanza);
                if (handled != null) {
                    handled.complete(null);
                }
            }
        }
    }
}
