package org.trestle.xmpp.endpoint;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;

/** Counters for this node's endpoints: limits that took effect, and streams that the server closed, by cause. */
public final class SessionMeters {
    private final Counter queueFull;
    private final Counter slowReader;
    private final Counter slowReaderClosed;
    private final Counter pingTimedOut;
    private final Counter senderPaused;
    private final Counter pauseSkipped;
    private final Counter pauseExpired;
    private final Counter overrun;
    private final Counter shed;
    private final Counter omitted;
    private final Counter detached;
    private final Counter resumed;
    private final Counter resumptionRefused;
    private final Counter resumptionExpired;
    private final Counter detachedQueueFull;
    private final Counter lateTask;
    private final Counter conflicts;
    private final Counter invalidFrom;
    private final Counter bindRefused;

    public SessionMeters(MeterRegistry registry) {
        queueFull = registry.counter("xmpp.endpoint.full");
        slowReader = registry.counter("xmpp.endpoint.slow");
        slowReaderClosed = registry.counter("xmpp.endpoint.closed", "why", "slow-reader");
        pingTimedOut = registry.counter("xmpp.endpoint.closed", "why", "no-answer");
        senderPaused = registry.counter("xmpp.source.held");
        pauseSkipped = registry.counter("xmpp.source.not-held");
        pauseExpired = registry.counter("xmpp.source.hold-expired");
        overrun = registry.counter("xmpp.endpoint.closed", "why", "overrun");
        shed = registry.counter("xmpp.endpoint.closed", "why", "memory");
        omitted = Counter.builder("xmpp.endpoint.omitted")
                .description(
                        "Room stanzas from anonymous occupants that were omitted because the recipient's queue was long")
                .register(registry);
        detached = registry.counter("xmpp.resumption", "event", "lost");
        resumed = registry.counter("xmpp.resumption", "event", "resumed");
        resumptionRefused = registry.counter("xmpp.resumption", "event", "refused");
        resumptionExpired = registry.counter("xmpp.resumption", "event", "too-late");
        detachedQueueFull = registry.counter("xmpp.resumption", "event", "crowded");
        lateTask = registry.counter("xmpp.endpoint.late");
        conflicts = registry.counter("xmpp.endpoint.closed", "why", "conflict");
        invalidFrom = registry.counter("xmpp.endpoint.closed", "why", "invalid-from");
        bindRefused = registry.counter("xmpp.bind.refused");
    }

    void queueFull() {
        queueFull.increment();
    }

    void slowReader() {
        slowReader.increment();
    }

    void slowReaderClosed() {
        slowReaderClosed.increment();
    }

    void pingTimedOut() {
        pingTimedOut.increment();
    }

    void senderPaused() {
        senderPaused.increment();
    }

    /**
     * Counts a sender that was not paused for a congested recipient, because the sender had already been paused for the
     * maximum time allowed.
     */
    void pauseSkipped() {
        pauseSkipped.increment();
    }

    /** Counts a paused sender whose pause timed out while a recipient was still congested. */
    void pauseExpired() {
        pauseExpired.increment();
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
    public void detached() {
        detached.increment();
    }

    public void resumed() {
        resumed.increment();
    }

    public void resumptionRefused() {
        resumptionRefused.increment();
    }

    /** Counts a detached session that expired without being resumed. */
    public void resumptionExpired() {
        resumptionExpired.increment();
    }

    /** Counts a detached session that ended because its queue reached the limit. */
    public void detachedQueueFull() {
        detachedQueueFull.increment();
    }

    public void lateTask() {
        lateTask.increment();
    }

    public void conflict() {
        conflicts.increment();
    }

    /** Counts a stanza whose {@code from} address does not belong to the peer. */
    public void invalidFrom() {
        invalidFrom.increment();
    }

    public void bindRefused() {
        bindRefused.increment();
    }
}
