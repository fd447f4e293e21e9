package org.trestle.cluster.transport;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.atomic.AtomicInteger;

/** The {@code cluster.transport.*} metrics. Their tag values come from fixed sets. */
final class TransportMeters {
    /** Why a connection was closed or a frame dropped. */
    enum Reason {
        STRANGER,
        NOT_A_MEMBER,
        DUPLICATE,
        HANDSHAKE,
        MALFORMED,
        TOO_MANY,
        GUESTS_CLOSED,
        NO_LINK,
        QUEUE_FULL
    }

    private final MeterRegistry registry;
    private final Counter sentBytes;
    private final Counter requests;
    private final Counter messagesSent;
    private final Counter messageReceived;
    private final AtomicInteger links;
    private final Gauge gauge;

    TransportMeters(MeterRegistry registry) {
        this.registry = registry;
        // Register the counters now, because a monitoring system misses the first increase of a series that did not
        // exist before.
        registry.counter("cluster.transport.guests", "outcome", "answered");
        registry.counter("cluster.transport.guests", "outcome", "refused");
        for (PeerException.Kind kind : PeerException.Kind.values()) {
            registry.counter("cluster.transport.requests.failed", "kind", kind.name());
        }
        for (Reason reason : Reason.values()) {
            boolean isDrop = reason == Reason.NO_LINK || reason == Reason.QUEUE_FULL;
            registry.counter(
                    isDrop ? "cluster.transport.tells.dropped" : "cluster.transport.rejected", "reason", reason.name());
        }
        sentBytes = registry.counter("cluster.transport.sent.bytes");
        requests = registry.counter("cluster.transport.requests");
        messagesSent = registry.counter("cluster.transport.tells");
        messageReceived = registry.counter("cluster.transport.told");
        links = new AtomicInteger();
        gauge = Gauge.builder("cluster.transport.links", links, AtomicInteger::get)
                .strongReference(true)
                .register(registry);
    }

    void sent(int bytes) {
        sentBytes.increment(bytes);
    }

    void request() {
        requests.increment();
    }

    void requestFailed(PeerException.Kind kind) {
        registry.counter("cluster.transport.requests.failed", "kind", kind.name())
                .increment();
    }

    void messageSent() {
        messagesSent.increment();
    }

    void messageReceived() {
        messageReceived.increment();
    }

    void messageDropped(Reason reason) {
        registry.counter("cluster.transport.tells.dropped", "reason", reason.name())
                .increment();
    }

    /** Counts a connection that was closed because of the peer's identity or behavior. */
    void rejected(Reason reason) {
        registry.counter("cluster.transport.rejected", "reason", reason.name()).increment();
    }

    void countJoinRequest(String outcome) {
        registry.counter("cluster.transport.guests", "outcome", outcome).increment();
    }

    /** Removes the gauge, so that the next transport in this process can register its own. */
    void close() {
        registry.remove(gauge);
    }

    void linkUp() {
        links.incrementAndGet();
    }

    void linkDown() {
        links.decrementAndGet();
    }
}
