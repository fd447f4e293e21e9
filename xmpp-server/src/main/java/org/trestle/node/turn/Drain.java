package org.trestle.node.turn;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.time.Timers;
import org.trestle.turn.relay.Alternates;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.stun.TransportAddress;

/**
 * Drains a relay. During a drain, new allocations are redirected to another relay. The drain ends when no allocation is
 * left or at its deadline. Thread-safe.
 */
public final class Drain implements Alternates {
    private static final Duration LOOK = Duration.ofMillis(500);

    private final Timers timers;
    private final ClusterRelays relays;
    private final Runnable over;
    private volatile @Nullable Round round;
    private volatile boolean away;

    /** One drain. Drains are distinguished by identity. */
    private record Round(IntSupplier left, long until, Instant deadline) {}

    /** @param over called once for each drain that completes without being cancelled; it must not block */
    public Drain(Timers timers, ClusterRelays relays, Runnable over) {
        this.timers = timers;
        this.relays = relays;
        this.over = over;
    }

    /**
     * Starts a drain and replaces any drain in progress.
     *
     * @param left supplies the number of remaining allocations
     */
    public void begin(IntSupplier left, Duration most) {
        Round fresh = new Round(
                left, timers.nanos() + most.toNanos(), timers.now().plus(most).truncatedTo(ChronoUnit.SECONDS));
        round = fresh;
        look(fresh);
    }

    @SuppressWarnings("ReferenceEquality") // a drain that has been replaced must stop polling
    private void look(Round mine) {
        if (round != mine) {
            return;
        }
        if (mine.left().getAsInt() == 0 || timers.nanos() - mine.until() >= 0) {
            over.run();
        } else {
            timers.after(LOOK, () -> look(mine));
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
    public void turnAway(boolean on) {
        away = on;
    }

    /** Returns the deadline of the drain, or null if none is in progress. */
    public @Nullable Instant deadline() {
        Round now = round;
        return now == null ? null : now.deadline();
    }

    @Override
    public boolean isDraining() {
        return away || round != null;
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
    public @Nullable TransportAddress withRoomFor(FiveTuple client) {
        return relays.withRoomFor(client);
    }
}
