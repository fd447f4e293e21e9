package org.trestle.xmpp.endpoint;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;

/** Counters for this node's endpoints: limits that took effect, and streams that the server closed, by cause. */
public final class SessionMeters {
    private final Counter full;
    private final Counter slow;
    private final Counter slowClosed;
    private final Counter deadClosed;
    private final Counter held;
    private final Counter notHeld;
    private final Counter holdExpired;
    private final Counter overrun;
    private final Counter shed;
    private final Counter omitted;
    private final Counter lost;
    private final Counter resumed;
    private final Counter notResumed;
    private final Counter resumptionExpired;
    private final Counter detachedQueueFull;
    private final Counter lateTask;
    private final Counter conflicts;
    private final Counter invalidFrom;
    private final Counter refused;

    public SessionMeters(MeterRegistry registry) {
        full = registry.counter("xmpp.endpoint.full");
        slow = registry.counter("xmpp.endpoint.slow");
        slowClosed = registry.counter("xmpp.endpoint.closed", "why", "slow-reader");
        deadClosed = registry.counter("xmpp.endpoint.closed", "why", "no-answer");
        held = registry.counter("xmpp.source.held");
        notHeld = registry.counter("xmpp.source.not-held");
        holdExpired = registry.counter("xmpp.source.hold-expired");
        overrun = registry.counter("xmpp.endpoint.closed", "why", "overrun");
        shed = registry.counter("xmpp.endpoint.closed", "why", "memory");
        omitted = Counter.builder("xmpp.endpoint.omitted")
                .description("Room stanzas of anonymous occupants that were not sent to an account that is far behind")
                .register(registry);
        lost = registry.counter("xmpp.resumption", "event", "lost");
        resumed = registry.counter("xmpp.resumption", "event", "resumed");
        notResumed = registry.counter("xmpp.resumption", "event", "refused");
        resumptionExpired = registry.counter("xmpp.resumption", "event", "too-late");
        detachedQueueFull = registry.counter("xmpp.resumption", "event", "crowded");
        lateTask = registry.counter("xmpp.endpoint.late");
        conflicts = registry.counter("xmpp.endpoint.closed", "why", "conflict");
        invalidFrom = registry.counter("xmpp.endpoint.closed", "why", "invalid-from");
        refused = registry.counter("xmpp.bind.refused");
    }

    void full() {
        full.increment();
    }

    void slow() {
        slow.increment();
    }

    void slowClosed() {
        slowClosed.increment();
    }

    void deadClosed() {
        deadClosed.increment();
    }

    void held() {
        held.increment();
    }

    /** Counts a sender that was not paused because its pause allowance was used up. */
    void notHeld() {
        notHeld.increment();
    }

    /** Counts a sender that was resumed although a recipient is still slow. */
    void holdExpired() {
        holdExpired.increment();
    }

    void shed() {
        shed.increment();
    }

    void omitted() {
        omitted.increment();
    }

    void overrun() {
        overrun.increment();
    }

    /** Counts a resumable session that lost its connection. */
    public void lost() {
        lost.increment();
    }

    public void resumed() {
        resumed.increment();
    }

    public void notResumed() {
        notResumed.increment();
    }

    /** Counts a detached session that expired without being resumed. */
    public void resumptionExpired() {
        resumptionExpired.increment();
    }

    /** Counts a detached session that ended because its queue reached the limit. */
    public void detachedQueueFull() {
        detachedQueueFull.increment();
    }

    void lateTask() {
        lateTask.increment();
    }

    public void conflict() {
        conflicts.increment();
    }

    /** Counts a stanza whose {@code from} address does not belong to the peer. */
    public void invalidFrom() {
        invalidFrom.increment();
    }

    public void refused() {
        refused.increment();
    }
}
