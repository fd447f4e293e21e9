package org.trestle.xmpp.endpoint;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.order.RecipientDeliverySequencer;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.StreamError;

/**
 * Tracks the congestion of one recipient endpoint: the bytes queued for its event loop, how long its peer has not been
 * reading, the bytes sent to it in that time, and the senders that are paused as a result. Confined to the event loop
 * of the endpoint, except for the methods marked as thread-safe.
 */
public final class CongestionTracker {
    /** The limit of bytes in flight to the event loop. Stanzas beyond it are bounced. */
    private static final long MAX_IN_FLIGHT_BYTES = 8 * 1024 * 1024;

    /**
     * Senders are paused when the stanzas queued for the recipient's event loop exceed this many bytes. They are
     * resumed when the queued bytes fall below half of this value.
     */
    private static final long PAUSE_THRESHOLD_BYTES = MAX_IN_FLIGHT_BYTES / 4;

    private final Endpoint endpoint;
    private final EndpointContext context;
    private final AtomicLong inFlightBytes = new AtomicLong();
    private final RecipientDeliverySequencer queued = new RecipientDeliverySequencer();
    private final Set<StanzaSource> pausedSources = new LinkedHashSet<>(4);
    private boolean slow;
    private long slowSinceNanos;
    private long excess;

    CongestionTracker(Endpoint endpoint, EndpointContext context) {
        this.endpoint = endpoint;
        this.context = context;
    }

    /**
     * Reserves memory for a stanza that is about to be queued on the endpoint's event loop. Returns null if the stanza
     * does not fit. {@link #unreserve} releases the reservation. Thread-safe.
     */
    public @Nullable RoutingCharge reserve(Stanza stanza, @Nullable StanzaSource source, Priority sender) {
        int size = stanza.footprint();
        long queuedBytes = inFlightBytes.getAndAdd(size);
        RoutingCharge charge =
                context.memory().tryAcquireRouting(stanza, source, sender, queuedBytes, MAX_IN_FLIGHT_BYTES);
        if (charge == null) {
            // The stanza waits only for an event loop, and not for its recipient.
            charge = context.memory().tryAcquireBurst(stanza, sender, queuedBytes, MAX_IN_FLIGHT_BYTES, Duration.ZERO);
        }
        if (charge == null) {
            inFlightBytes.addAndGet(-size);
            context.meters().queueFull();
        }
        return charge;
    }

    /** Like {@link #reserve}, for a stanza that counts against the routing budget already. It always fits. */
    public RoutingCharge reserveCharged(Stanza stanza) {
        inFlightBytes.addAndGet(stanza.footprint());
        return new RoutingCharge(null, null, stanza.footprint());
    }

    /**
     * Returns whether local senders should pause. That is the case when stanzas are piling up for this endpoint and the
     * node's memory for routed stanzas is running low. Thread-safe.
     */
    public boolean isBacklogged() {
        return inFlightBytes.get() > MemoryLimits.SMALL_BACKLOG_BYTES
                && !context.memory().routing().budget().admits(0, Priority.UNAUTHENTICATED);
    }

    /**
     * Returns the total size, in bytes, of the stanzas that have arrived for this endpoint since its peer stopped
     * keeping up with its output.
     */
    long excess() {
        return excess;
    }

    /** Releases the reservation of a stanza that has reached the event loop or never will. Thread-safe. */
    public void unreserve(RoutingCharge charge) {
        inFlightBytes.addAndGet(-charge.bytes());
        charge.release();
    }

    /**
     * Returns the object that preserves the order of the deliveries queued for this endpoint's event loop. Thread-safe.
     */
    public RecipientDeliverySequencer queued() {
        return queued;
    }

    /** Returns whether the peer has stopped keeping up with its output. */
    boolean isSlow() {
        return slow;
    }

    /**
     * Returns whether a stanza may be written. While the peer is not keeping up, each stanza counts toward
     * {@link SessionLimits#maxExcessBytes}, and the result is false once that limit is exceeded.
     */
    boolean admits(Stanza stanza) {
        if (!slow) {
            return true;
        }
        excess += stanza.footprint();
        boolean fits = excess <= context.limits().maxExcessBytes();
        if (!fits) {
            context.meters().queueFull();
        }
        return fits;
    }

    /**
     * Checks for congestion after each write. If the endpoint is congested, pauses the sender of the stanza, unless
     * this endpoint has already paused that sender.
     */
    void afterWrite(@Nullable StanzaSource source) {
        if (!slow && !endpoint.isKeepingUp()) {
            slow = true;
            slowSinceNanos = context.nanos();
            context.meters().slowReader();
        }
        if (slow || inFlightBytes.get() > PAUSE_THRESHOLD_BYTES) {
            if (source != null && pausedSources.add(source)) {
                source.pauseReading(endpoint);
            }
        } else {
            resumeIfCleared();
        }
    }

    boolean isIdle() {
        return !slow && pausedSources.isEmpty();
    }

    /** Resumes the paused senders if the congestion has cleared. */
    void resumeIfCleared() {
        if (!slow && !pausedSources.isEmpty() && inFlightBytes.get() < PAUSE_THRESHOLD_BYTES / 2) {
            resumeSources();
        }
    }

    /** Resumes all paused senders, because the peer is reading again or has disconnected. */
    void clear() {
        slow = false;
        excess = 0;
        resumeSources();
    }

    void resumeSources() {
        for (StanzaSource source : pausedSources) {
            source.resumeReading(endpoint);
        }
        pausedSources.clear();
    }

    /**
     * Returns the stream error to close with if the peer is slow and has read nothing for
     * {@link SessionLimits#slowReaderTimeout}, or else null.
     */
    @Nullable
    StreamError slowReaderError(long now) {
        if (!slow
                || now - slowSinceNanos <= context.limits().slowReaderTimeout().toNanos()) {
            return null;
        }
        if (endpoint.stream().hasAcceptedOutputWithin(context.limits().slowReaderTimeout())) {
            excess = Math.min(excess, endpoint.memory().behindBytes()); // What the peer has read no longer counts.
            return null;
        }
        context.meters().slowReaderClosed();
        return StreamError.of(
                StreamError.Condition.RESOURCE_CONSTRAINT,
                "nothing was read from this stream for "
                        + context.limits().slowReaderTimeout().toSeconds() + " s");
    }
}
