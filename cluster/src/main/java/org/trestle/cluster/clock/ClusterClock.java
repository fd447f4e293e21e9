package org.trestle.cluster.clock;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;

/**
 * A node's cluster time. It advances with the monotonic clock, and is corrected only towards a time that a majority of
 * the voters' wall clocks supports. A correction by more than {@link #MAX_STEP} is a jump:
 *
 * <ul>
 *   <li>A forward jump of up to {@link #MAX_PLAUSIBLE_JUMP} is followed when it has lasted {@link #JUMP_DELAY}.
 *   <li>A forward jump across a restart is followed at once, because the cluster may have been switched off.
 *   <li>Any other jump is followed only when an operator confirms it.
 * </ul>
 *
 * <p>The {@linkplain #confirmedNow confirmed time} stays behind by every forward jump until an operator confirms it, or
 * until a plausible one has lasted for its own length or a day. Thread-safe.
 */
public final class ClusterClock implements Timers {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterClock.class);

    public static final Duration MAX_STEP = Duration.ofMinutes(5);

    /** A machine can be suspended or switched off for this long without anyone confirming it. */
    static final Duration MAX_PLAUSIBLE_JUMP = Duration.ofDays(7);

    static final Duration JUMP_DELAY = Duration.ofMinutes(1);
    static final Duration MAX_CONFIRMATION_DELAY = Duration.ofDays(1);

    /** A wall clock that is this close to the majority is used, because it is more precise than a reading over a link. */
    private static final Duration TOLERANCE = Duration.ofSeconds(2);

    /**
     * The clock's times at one reading of the monotonic clock.
     *
     * @param confirmed never after {@code time}; null on a node's first start, until it is {@code agreed}
     * @param agreed whether a majority has bounded the time since the node started or joined its cluster
     */
    private record Anchor(
            long nanos, Instant time, @Nullable Instant confirmed, boolean agreed) {
        Anchor at(long now) {
            long elapsed = now - nanos;
            return new Anchor(
                    now, time.plusNanos(elapsed), confirmed == null ? null : confirmed.plusNanos(elapsed), agreed);
        }

        Instant confirmedOrTime() {
            return confirmed == null ? time : confirmed;
        }

        Duration unconfirmed() {
            return Duration.between(confirmedOrTime(), time);
        }

        Anchor with(Instant newTime, Instant newConfirmed) {
            return new Anchor(nanos, newTime, min(newConfirmed, newTime), true);
        }
    }

    private final Timers machine;
    private final Object lock = new Object();
    private volatile Anchor anchor;

    // These fields are guarded by the lock.
    private Instant highest = Instant.EPOCH;
    private long generation;
    private Duration ignoredJump = Duration.ZERO;
    private long ignoredSinceNanos;
    private long followedAtNanos;
    private boolean jumpedWhileRunning;

    /**
     * Creates a clock that uses the machine's time, if that is plausible, until it has heard from a majority.
     *
     * @param saved the state of the node's previous process, or null if it had none
     */
    public ClusterClock(Timers machine, @Nullable SavedTime saved) {
        this.machine = machine;
        if (saved != null) {
            highest = saved.highest();
            generation = saved.generation();
        }
        anchor = provisional(machine.nanos(), saved == null ? null : saved.confirmed());
    }

    private Anchor provisional(long nanos, @Nullable Instant confirmed) {
        Instant wall = machine.now();
        boolean plausible =
                confirmed == null || (wall.isAfter(confirmed) && wall.isBefore(confirmed.plus(MAX_PLAUSIBLE_JUMP)));
        return new Anchor(nanos, plausible || confirmed == null ? wall : confirmed, confirmed, false);
    }

    @Override
    public long nanos() {
        return machine.nanos();
    }

    @Override
    public Instant now() {
        Anchor last = anchor;
        return last.time.plusNanos(machine.nanos() - last.nanos);
    }

    @Override
    public Instant confirmedNow() {
        Instant confirmed = current().confirmed;
        return confirmed == null ? Instant.EPOCH : confirmed;
    }

    @Override
    public Instant recordTime() {
        return anchor.agreed ? now() : current().confirmedOrTime();
    }

    @Override
    public Instant highestTime() {
        synchronized (lock) {
            return anchor.agreed && ignoredJump.isZero() ? max(highest, now()) : now();
        }
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        return machine.after(delay, task);
    }

    @Override
    public Timers on(ScheduledExecutorService loop) {
        return new View(this, machine.on(loop));
    }

    private Anchor current() {
        return anchor.at(machine.nanos());
    }

    boolean isAgreed() {
        return anchor.agreed;
    }

    /** Returns the state to pass to the node's next process, or null if there is none. */
    public @Nullable SavedTime saved() {
        synchronized (lock) {
            Instant confirmed = current().confirmed;
            return confirmed == null
                    ? null
                    : new SavedTime(confirmed, anchor.agreed ? max(highest, now()) : highest, generation);
        }
    }

    ClockReading reading() {
        synchronized (lock) {
            Anchor now = current();
            return new ClockReading(machine.now(), now.agreed ? now.time : null, now.confirmed, generation);
        }
    }

    /** Returns by how much the majority's clocks differ from the cluster time, if that is a jump which is not followed. */
    Duration ignoredJump() {
        synchronized (lock) {
            return ignoredJump;
        }
    }

    /** Returns whether there is an unconfirmed jump other than a plausible downtime. */
    boolean needsAttention() {
        synchronized (lock) {
            Duration unconfirmed = anchor.unconfirmed();
            return anchor.agreed
                    && (!ignoredJump.isZero()
                            || exceeds(unconfirmed, jumpedWhileRunning ? Duration.ZERO : MAX_PLAUSIBLE_JUMP));
        }
    }

    Duration unconfirmed() {
        return anchor.unconfirmed();
    }

    /** Discards all that the clock has learned, because the node joins a cluster that has a time of its own. */
    void reset() {
        synchronized (lock) {
            anchor = provisional(machine.nanos(), null);
            highest = Instant.EPOCH;
            generation = 0;
            ignoredJump = Duration.ZERO;
        }
    }

    /**
     * Corrects the time, and returns whether it or the confirmed time has jumped.
     *
     * @param peers the current readings of other voters
     * @param majority the bounds of the voters' wall clocks, or null if too few are known
     */
    boolean update(Collection<ClockReading> peers, @Nullable MajorityBounds majority) {
        synchronized (lock) {
            Anchor before = current();
            long formerGeneration = generation;
            Anchor now = before;
            for (ClockReading peer : peers) {
                now = learnFrom(now, peer);
            }
            if (majority != null) {
                now = now.agreed ? follow(now, majority, peers) : begin(now, majority);
            } else if (!now.agreed) {
                now = provisional(now.nanos, now.confirmed);
            }
            anchor = confirmIfLasting(now);
            highest = max(highest, before.agreed ? max(before.time, now.time) : highest);
            return generation != formerGeneration
                    || before.agreed != anchor.agreed
                    || exceeds(Duration.between(before.time, anchor.time), MAX_STEP)
                    || exceeds(Duration.between(before.confirmedOrTime(), anchor.confirmedOrTime()), MAX_STEP);
        }
    }

    /** Adopts the time of a running cluster, an operator's confirmation, and a later confirmed time. */
    private Anchor learnFrom(Anchor now, ClockReading peer) {
        Instant confirmed = peer.confirmed();
        Instant time = peer.time();
        if (confirmed == null || peer.generation() < generation) {
            return now;
        }
        boolean isNewer = peer.generation() > generation;
        if (time != null && (isNewer || !now.agreed)) {
            generation = peer.generation();
            ignoredJump = Duration.ZERO;
            followedAtNanos = now.nanos;
            return now.with(time, confirmed);
        }
        if (now.agreed) {
            return isNewer ? now : now.with(now.time, max(now.confirmedOrTime(), confirmed));
        }
        generation = peer.generation();
        return provisional(now.nanos, isNewer || now.confirmed == null ? confirmed : max(now.confirmed, confirmed));
    }

    /** Chooses the time of a cluster in which no member has one yet. */
    private Anchor begin(Anchor now, MajorityBounds majority) {
        Instant confirmed = now.confirmed;
        if (confirmed == null) {
            Instant target = preferOwn(majority.clamp(machine.now()));
            return majority.isAmbiguous() ? provisional(now.nanos, null) : now.with(target, target);
        }
        Instant target = preferOwn(majority.earliestFrom(confirmed.minus(MAX_STEP)));
        Duration step = Duration.between(confirmed, target);
        if (!exceeds(step, MAX_STEP)) {
            return now.with(target, target);
        }
        if (step.isNegative()) {
            return ignore(now.with(confirmed, confirmed), target);
        }
        LOG.info(
                "the cluster time was {} when this node last ran; later expiries delete nothing until the time is confirmed",
                seconds(confirmed));
        followedAtNanos = now.nanos;
        return now.with(target, confirmed);
    }

    private Anchor follow(Anchor now, MajorityBounds majority, Collection<ClockReading> peers) {
        Instant target = preferOwn(majority.clamp(now.time));
        Instant confirmed = now.confirmedOrTime();
        Duration step = Duration.between(now.time, target);
        if (!exceeds(step, MAX_STEP)) {
            ignoredJump = Duration.ZERO;
            return now.with(target, exceeds(now.unconfirmed(), MAX_STEP) ? confirmed : target);
        }
        if (step.isNegative() && target.isBefore(confirmed.minus(MAX_STEP))) {
            return ignore(now.with(confirmed, confirmed), target);
        }
        if (!step.isNegative()) {
            // A member whose machine was suspended finds the others at the majority's time already.
            boolean isClusterTime = peers.stream()
                    .map(ClockReading::time)
                    .anyMatch(time -> time != null && !exceeds(Duration.between(time, target), MAX_STEP));
            boolean hasLasted = !exceeds(step.minus(ignoredJump), MAX_STEP)
                    && now.nanos - ignoredSinceNanos >= JUMP_DELAY.toNanos();
            if (!isClusterTime && (!hasLasted || exceeds(step, MAX_PLAUSIBLE_JUMP))) {
                return ignore(now, target);
            }
            jumpedWhileRunning = true;
        }
        LOG.warn(
                "the cluster time follows the majority of the clocks from {} to {}",
                seconds(now.time),
                seconds(target));
        ignoredJump = Duration.ZERO;
        followedAtNanos = now.nanos;
        return now.with(target, confirmed);
    }

    private Anchor ignore(Anchor now, Instant target) {
        Duration jump = Duration.between(now.time, target);
        if (ignoredJump.isZero() || exceeds(jump.minus(ignoredJump), MAX_STEP)) {
            ignoredSinceNanos = now.nanos;
            LOG.warn(
                    "the majority of the clocks has jumped to {}, and the cluster time stays at {}; "
                            + "if the clocks are right, run \"xmpp clock confirm\"",
                    seconds(target),
                    seconds(now.time));
        }
        ignoredJump = jump;
        return now;
    }

    private Anchor confirmIfLasting(Anchor now) {
        Duration unconfirmed = now.unconfirmed();
        Duration lasted = Duration.ofNanos(now.nanos - followedAtNanos);
        boolean isConfirmed = !exceeds(unconfirmed, MAX_STEP)
                || (!exceeds(unconfirmed, MAX_PLAUSIBLE_JUMP)
                        && lasted.compareTo(min(unconfirmed, MAX_CONFIRMATION_DELAY)) >= 0);
        if (!now.agreed || !isConfirmed) {
            return now;
        }
        jumpedWhileRunning = false;
        return now.with(now.time, now.time);
    }

    /** Makes the majority's time the cluster time and the confirmed time. Other members adopt it from a reading. */
    void confirm(MajorityBounds majority) {
        synchronized (lock) {
            Anchor now = current();
            Instant target = preferOwn(majority.clamp(now.time));
            highest = max(highest, now.time);
            generation++;
            ignoredJump = Duration.ZERO;
            jumpedWhileRunning = false;
            anchor = now.with(target, target);
            LOG.info(
                    "an operator has confirmed the time {}; the cluster time was {}",
                    seconds(target),
                    seconds(now.time));
        }
    }

    private Instant preferOwn(Instant target) {
        Instant wall = machine.now();
        return exceeds(Duration.between(target, wall), TOLERANCE) ? target : wall;
    }

    private static boolean exceeds(Duration difference, Duration limit) {
        return difference.abs().compareTo(limit) > 0;
    }

    private static Instant seconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }

    private static <T extends Comparable<T>> T min(T one, T other) {
        return one.compareTo(other) <= 0 ? one : other;
    }

    private static Instant max(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }

    /**
     * The range in which the median of all voters' wall clocks lies. It is a single time if all of an odd number are known.
     *
     * @param clocks the known clocks in ascending order
     * @param lower the latest time that a majority has reached
     * @param upper the earliest time that a majority has not passed
     */
    record MajorityBounds(List<Instant> clocks, Instant lower, Instant upper) {
        /** Returns null unless the clocks are those of a majority. */
        static @Nullable MajorityBounds of(Collection<Instant> clocks, int voters) {
            int majority = voters / 2 + 1;
            if (clocks.size() < majority) {
                return null;
            }
            List<Instant> sorted = new ArrayList<>(clocks);
            Collections.sort(sorted);
            return new MajorityBounds(sorted, sorted.get(sorted.size() - majority), sorted.get(majority - 1));
        }

        Instant clamp(Instant time) {
            return max(lower, min(time, upper));
        }

        /** Returns the earliest clock in the range that is not before {@code floor}, or else the end of the range. */
        Instant earliestFrom(Instant floor) {
            return clamp(clocks.stream().filter(floor::isBefore).findFirst().orElse(upper));
        }

        boolean isAmbiguous() {
            return exceeds(Duration.between(lower, upper), MAX_STEP);
        }
    }

    /** The clock with timers that run on another thread. */
    private record View(ClusterClock clock, Timers timers) implements Timers {
        @Override
        public long nanos() {
            return timers.nanos();
        }

        @Override
        public Instant now() {
            return clock.now();
        }

        @Override
        public Instant confirmedNow() {
            return clock.confirmedNow();
        }

        @Override
        public Instant recordTime() {
            return clock.recordTime();
        }

        @Override
        public Instant highestTime() {
            return clock.highestTime();
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            return timers.after(delay, task);
        }

        @Override
        public Timers on(ScheduledExecutorService loop) {
            return clock.on(loop);
        }
    }
}
