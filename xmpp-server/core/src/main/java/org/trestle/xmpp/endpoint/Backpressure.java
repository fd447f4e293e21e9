package org.trestle.xmpp.endpoint;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.xmpp.policy.SessionLimits;

/**
 * Pauses reading from one sender's connection while its recipients are slow.
 *
 * <p>Reading is paused while at least one recipient requests it. The pause time is limited by an allowance of
 * {@link SessionLimits#maxPause}, because one slow recipient must not block the sender's other traffic. The allowance
 * refills at a tenth of the rate at which it is spent, so a sender is paused for at most about a tenth of the time.
 * Confined to the event loop of the sender's endpoint.
 */
final class Backpressure {
    /**
     * Each sender has an allowance of time for which it may be paused. Regaining one second of that allowance takes
     * this many seconds.
     */
    private static final int REPLENISH_DIVISOR = 10;

    private final Endpoint endpoint;
    private final EndpointContext context;
    private final Map<Object, Long> holders = new HashMap<>(4);
    private final long maxPauseNanos;
    private long allowanceNanos;
    private long updatedAtNanos;
    private boolean paused;
    private Timers.@Nullable Timer pauseTimer;

    Backpressure(Endpoint endpoint, EndpointContext context) {
        this.endpoint = endpoint;
        this.context = context;
        this.maxPauseNanos = context.limits().maxPause().toNanos();
        this.allowanceNanos = maxPauseNanos;
        this.updatedAtNanos = context.nanos();
    }

    /** Returns whether reading is paused. */
    boolean isPaused() {
        return paused;
    }

    void requestPause(Object holder) {
        if (holders.put(holder, context.nanos()) == null && !paused) {
            pause();
        }
    }

    void withdrawPause(Object holder) {
        if (holders.remove(holder) != null && holders.isEmpty()) {
            resume();
        }
    }

    /**
     * Removes pause requests made before {@code nanos}, because another node's request to resume reading can be lost.
     */
    void expireRequestsBefore(long nanos) {
        if (!holders.isEmpty() && holders.values().removeIf(since -> since - nanos < 0) && holders.isEmpty()) {
            resume();
        }
    }

    /** Discards all pause requests when the endpoint's stream has closed. */
    void clear() {
        holders.clear();
        paused = false;
        cancelTimer();
    }

    private void pause() {
        updateAllowance();
        // Do not pause if the sender has almost used up its permitted pause time: a very short pause is not worth
        // turning the socket's reads off and on again.
        if (allowanceNanos < maxPauseNanos / REPLENISH_DIVISOR) {
            context.meters().pauseSkipped();
            return;
        }
        paused = true;
        context.meters().senderPaused();
        pauseTimer =
                context.timers().after(Duration.ofNanos(allowanceNanos), () -> endpoint.onLoop(this::onPauseTimeout));
        endpoint.setReading(false);
    }

    /**
     * Resumes reading if the sender has used up its permitted pause time. It checks the time again, so a cancelled
     * timer that fires anyway does no harm.
     */
    private void onPauseTimeout() {
        if (paused) {
            updateAllowance();
            if (allowanceNanos <= 0) {
                context.meters().pauseExpired();
                resume();
            }
        }
    }

    private void resume() {
        if (paused) {
            updateAllowance();
            paused = false;
            cancelTimer();
            endpoint.setReading(true);
        }
    }

    private void updateAllowance() {
        long now = context.nanos();
        long elapsed = now - updatedAtNanos;
        updatedAtNanos = now;
        allowanceNanos = paused
                ? allowanceNanos - elapsed
                : Math.min(maxPauseNanos, allowanceNanos + elapsed / REPLENISH_DIVISOR);
    }

    private void cancelTimer() {
        Timers.Timer timer = pauseTimer;
        pauseTimer = null;
        if (timer != null) {
            timer.cancel();
        }
    }
}
