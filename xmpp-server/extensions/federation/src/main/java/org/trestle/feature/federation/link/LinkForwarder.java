package org.trestle.feature.federation.link;

import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;

/**
 * Forwards this node's stanzas to the owner of a link, and keeps them until the owner confirms that its standbys have
 * them too. Only then is a stanza acknowledged to its sender, so an acknowledged stanza is on a majority of the nodes.
 * One request for confirmation is in flight at a time. Confined to the event loop.
 */
final class LinkForwarder {

    /** A request for the confirmation of the oldest {@code stanzas} stanzas. */
    private record Request(long token, int stanzas) {}

    private final OutboundLinkDependencies services;
    private final DomainPair pair;
    private final StanzaBuffer unconfirmed;
    private final IdentityHashMap<QueuedStanza, CompletableFuture<Void>> deferredAcks = new IdentityHashMap<>(0);
    private @Nullable NodeId owner;
    private @Nullable Request request;
    private boolean requestScheduled;

    LinkForwarder(OutboundLinkDependencies services, DomainPair pair) {
        this.services = services;
        this.pair = pair;
        this.unconfirmed = new StanzaBuffer(services.budget);
    }

    /**
     * Forwards a stanza or bounces it, and returns whether the bus is congested. {@code handled} is completed when the
     * stanza has been confirmed or bounced.
     */
    boolean forward(NodeId to, QueuedStanza stanza, @Nullable CompletableFuture<Void> handled) {
        boolean keep = services.admits(stanza, unconfirmed.bytes());
        // The owner accepts unavailable presence even if its queue is full; see OutboundQueue.isEndOfPresence.
        boolean exempt = stanza.stanza() instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE;
        NodeBus.SendResult result = !keep && !exempt
                ? NodeBus.SendResult.UNREACHABLE
                : services.cluster.bus().sendOrQueue(to, FederationFrameType.FORWARD.with(stanza));
        if (result == NodeBus.SendResult.UNREACHABLE) {
            services.bounce(stanza, OutboundLinkDependencies.NO_ROOM_BEFORE_OWNER);
            LinkFailoverBuffer.complete(handled);
        } else if (keep) {
            owner = to;
            unconfirmed.add(stanza);
            if (handled != null) {
                deferredAcks.put(stanza, handled);
            }
            scheduleRequest();
        } else {
            LinkFailoverBuffer.complete(handled);
        }
        return result == NodeBus.SendResult.CONGESTED;
    }

    private void scheduleRequest() {
        if (request != null || requestScheduled) {
            return;
        }
        requestScheduled = true;
        services.federation.execute(() -> {
            requestScheduled = false;
            if (!unconfirmed.isEmpty()) {
                request = new Request(services.nextToken(), unconfirmed.size());
                send(request);
            }
        });
    }

    private void send(Request pending) {
        services.cluster
                .bus()
                .sendOrQueue(
                        Objects.requireNonNull(owner),
                        FederationFrameType.CONFIRM.about(pair.key()).writeLong(pending.token()));
    }

    void confirmed(long token) {
        Request answered = request;
        if (answered != null && answered.token() == token) {
            request = null;
            for (int i = 0; i < answered.stanzas(); i++) {
                LinkFailoverBuffer.complete(deferredAcks.remove(unconfirmed.remove()));
            }
            scheduleRequest();
        }
    }

    /** Removes all unconfirmed stanzas, and passes each to {@code handler} with the future that defers its acknowledgement. */
    void drainTo(BiConsumer<QueuedStanza, @Nullable CompletableFuture<Void>> handler) {
        request = null;
        unconfirmed.drain().forEach(stanza -> handler.accept(stanza, deferredAcks.remove(stanza)));
    }

    /** Bounces the stanzas that have waited too long, and repeats an unanswered request. Called about once a second. */
    void tick(long now, StanzaError error) {
        long timeout = services.queueTimeoutNanos();
        for (QueuedStanza stanza : unconfirmed.removeWhile(each -> now - each.queuedNanos() > timeout)) {
            request = null;
            services.bounce(stanza, error.withUnknownOutcome());
            LinkFailoverBuffer.complete(deferredAcks.remove(stanza));
        }
        if (request != null) {
            send(request);
        } else if (!unconfirmed.isEmpty()) {
            scheduleRequest();
        }
    }

    boolean isEmpty() {
        return unconfirmed.isEmpty();
    }
}
