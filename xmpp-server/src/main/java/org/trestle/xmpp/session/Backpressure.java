package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.time.Timers;

/**
 * Pauses reading from one endpoint on behalf of slow recipients.
 *
 * <p>Reading is paused while at least one recipient requests it, but for no longer than {@link SessionLimits#hold},
 * because the endpoint may have many recipients of which only one is slow. This allowance is replenished at a tenth of
 * the rate at which it is spent, so any number of slow recipients can pause a sender for at most about a tenth of the
 * time. Confined to the event loop of the endpoint.
 */
final class Backpressure {
    /** The allowance is replenished this many times more slowly than it is spent. */
    private static final int REGAIN = 10;

    private final Endpoint endpoint;
    private final SessionContext context;
    private final Map<Object, Long> holders = new HashMap<>(4);
    private final long most;
    private long left;
    private long counted;
    private boolean stopped;
    private Timers.@Nullable Timer limit;

    Backpressure(Endpoint endpoint, SessionContext context) {
        this.endpoint = endpoint;
        this.context = context;
        this.most = context.limits().hold().toNanos();
        this.left = most;
        this.counted = context.nanos();
    }

    /** Returns whether reading is paused. */
    boolean isStopped() {
        return stopped;
    }

    void hold(Object holder) {
        if (holders.put(holder, context.nanos()) == null && !stopped) {
            stop();
        }
    }

    void release(Object holder) {
        if (holders.remove(holder) != null && holders.isEmpty()) {
            goOn();
        }
    }

    /**
     * Removes pause requests made before {@code nanos}, because another node's request to resume reading can be lost.
     */
    void forgetBefore(long nanos) {
        if (!holders.isEmpty() && holders.values().removeIf(since -> since - nanos < 0) && holders.isEmpty()) {
            goOn();
        }
    }

    /** Discards all pause requests when the endpoint's stream has closed. */
    void clear() {
        holders.clear();
        stopped = false;
        cancel();
    }

    private void stop() {
        settle();
        // A shorter pause is not worth changing the socket's interest set twice.
        if (left < most / REGAIN) {
            context.meters().notHeld();
            return;
        }
        stopped = true;
        context.meters().held();
        limit = context.timers().after(Duration.ofNanos(left), () -> endpoint.onLoop(this::expired));
        endpoint.reading(false);
    }

    /**
     * Ends the pause if the allowance is used up. A timer that fires despite its cancellation finds time left and does
     * nothing.
     */
    private void expired() {
        if (stopped) {
            settle();
            if (left <= 0) {
                context.meters().holdExpired();
                goOn();
            }
        }
    }

    private void goOn() {
        if (stopped) {
            settle();
            stopped = false;
            cancel();
            endpoint.reading(true);
        }
    }

    private void settle() {
        long now = context.nanos();
        long passed = now - counted;
        counted = now;
        left = stopped ? left - passed : Math.min(most, left + passed / REGAIN);
    }

    private void cancel() {
        Timers.Timer timer = limit;
        limit = null;
        if (timer != null) {
            timer.cancel();
        }
    }
}
