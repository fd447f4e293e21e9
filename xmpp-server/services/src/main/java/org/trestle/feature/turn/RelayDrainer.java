package org.trestle.feature.turn;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.time.Timers;
import org.trestle.turn.relay.AlternateServers;
import org.trestle.turn.relay.FiveTuple;

/**
 * Drains a relay. During a drain, new allocations are redirected to another relay. The drain ends when no allocation is
 * left or at its deadline. Thread-safe.
 */
public final class RelayDrainer implements AlternateServers {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    private final Timers timers;
    private final ClusterRelayRegistry relays;
    private final Runnable onComplete;
    private volatile @Nullable DrainRun round;
    private volatile boolean redirecting;

    /**
     * The state of one drain. Instances are compared by identity, to detect that a newer drain has replaced this one.
     */
    private record DrainRun(IntSupplier remaining, long until, Instant deadline) {}

    /** @param onComplete called once for each drain that completes without being cancelled; it must not block */
    public RelayDrainer(Timers timers, ClusterRelayRegistry relays, Runnable onComplete) {
        this.timers = timers;
        this.relays = relays;
        this.onComplete = onComplete;
    }

    /**
     * Starts a drain and replaces any drain in progress.
     *
     * @param remaining supplies the number of remaining allocations
     */
    public void begin(IntSupplier remaining, Duration timeout) {
        DrainRun fresh = new DrainRun(
                remaining,
                timers.nanos() + timeout.toNanos(),
                timers.now().plus(timeout).truncatedTo(ChronoUnit.SECONDS));
        round = fresh;
        poll(fresh);
    }

    // Drains are compared by reference, so that a drain that was cancelled or replaced stops polling.
    @SuppressWarnings("ReferenceEquality")
    private void poll(DrainRun drainRun) {
        if (round != drainRun) {
            return;
        }
        if (drainRun.remaining().getAsInt() == 0 || timers.nanos() - drainRun.until() >= 0) {
            onComplete.run();
        } else {
            timers.after(POLL_INTERVAL, () -> poll(drainRun));
        }
    }

    /** Cancels the drain, so that new allocations are accepted again. */
    public void end() {
        round = null;
    }

    /** Returns whether the relay will stop when its allocations have ended. */
    public boolean draining() {
        return round != null;
    }

    /** Redirects new allocations to other relays while {@code on} is true. This relay keeps running indefinitely. */
    public void setRedirecting(boolean on) {
        redirecting = on;
    }

    /** Returns the deadline of the drain, or null if none is in progress. */
    public @Nullable Instant deadline() {
        DrainRun now = round;
        return now == null ? null : now.deadline();
    }

    @Override
    public boolean isDraining() {
        return redirecting || round != null;
    }

    @Override
    public @Nullable TransportAddress alternateFor(FiveTuple client) {
        return relays.alternateFor(client);
    }

    @Override
    public @Nullable String nameAt(TransportAddress alternate) {
        return relays.nameAt(alternate);
    }

    @Override
    public @Nullable TransportAddress alternateWithCapacity(FiveTuple client) {
        return relays.withRoomFor(client);
    }
}
