package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.LeaseState;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Decides whether this node may serve and, on the leader, which members are lost ({@link LostMemberDetector}).
 *
 * <p>A node serves while it has heard from a quorum within the lease and its announced epoch has not ended. The leader
 * declares a member lost after it has been silent for lease plus margin, or immediately if its process has exited or
 * shut down. A lease that has expired in a pause can be {@linkplain ExpiredLeaseRenewer renewed}.
 *
 * <p>All decisions are made on the control executor. Listeners and waiting callers are notified on a second
 * executor, so their work cannot delay a decision. Queries are thread-safe.
 *
 * <p>A lease runs from the time at which the leader sent a request that a quorum answered. A follower's lease is renewed only if the leader
 * has also heard from it. The leader states that time on the follower's own clock, so a delayed heartbeat does not prolong the lease.
 */
public final class Liveness implements AutoCloseable {
    /** While this node is not serving, it reports a member as down after this many missed pings. */
    private static final int PINGS_TO_BE_UP = 3;

    /** The ping interval is multiplied by this factor while no client is connected. */
    static final int IDLE_PING_FACTOR = 2;

    private static final int CHECKS_PER_LEASE = 20;

    /** The process counts as paused if a periodic check is late by more than the lease divided by this number. */
    private static final int PAUSE_LEASE_DIVISOR = 8;

    /** The time in which the event loops of a withdrawn node finish what they began while it served. */
    private static final Duration WITHDRAWAL_DELAY = Duration.ofMillis(400);

    private static final Logger LOG = LoggerFactory.getLogger(Liveness.class);

    /** The epoch of a node that has not announced one. */
    static final long NONE = 0;

    private final PeerTransport transport;
    private final ReplicatedLog log;
    private final MemberEpochView members;
    private final LivenessCommands announcer;
    private final LeaseTiming lease;
    private final Timers timers;
    private final Executor loop;
    private final Executor notifier;
    private final MemberPinger pings;
    private final AppliedIndexReporter position;
    private final ApplyWaitQueue waiting;
    private final SlowMemberTracker slowMembers;
    private final LostMemberDetector lostMembers;
    private final ExpiredLeaseRenewer renewer;
    private final Set<NodeDownReason> withdrawalReasons = EnumSet.noneOf(NodeDownReason.class);
    private final List<CompletableFuture<Void>> awaitingDecision = new ArrayList<>();
    private final List<Consumer<Boolean>> listeners = new ArrayList<>();
    private final AtomicBoolean reportScheduled = new AtomicBoolean();
    private final AtomicLong applied = new AtomicLong();
    private final ListenerRegistration changes;
    private final ListenerRegistration refusals;
    private volatile boolean serving;
    private volatile boolean started;
    private volatile boolean closed;
    private volatile long ownEpoch = NONE;
    private volatile long lastQuorum;
    private volatile boolean knownToLead;
    private volatile boolean withdrawn;
    private long withdrawnSince;
    private final List<Consumer<Duration>> pingRoundTasks = new CopyOnWriteArrayList<>();
    private long lastEpoch = NONE;
    private boolean announcing;
    private boolean heardQuorum;
    private long gaps;
    private volatile long lastEvaluated;
    /** When the next periodic check is due. */
    private volatile long nextCheckNanos;

    private volatile long lastPaused;
    private volatile @Nullable Fence fence;
    private Timers.@Nullable Timer tick;
    /** The current ping interval. */
    private volatile Duration pingInterval;
    /** When the next ping round is due. */
    private long round;

    /**
     * Describes how this node fenced itself, which ended its epoch.
     *
     * @param reason whether it was cut off, its own process was paused, its disk had stalled, a thread was stuck, or a
     *     link was broken
     * @param silence the time since its last quorum contact
     */
    public record Fence(long epoch, NodeDownReason reason, Duration silence) {}

    private Liveness(
            PeerTransport transport,
            ReplicatedLog log,
            MemberEpochView members,
            LivenessCommands announcer,
            LeaseTiming lease,
            Timers timers,
            Executor loop,
            Executor notifier) {
        this.transport = transport;
        this.log = log;
        this.members = members;
        this.announcer = announcer;
        this.lease = lease;
        this.timers = timers;
        this.loop = loop;
        this.notifier = notifier;
        // Create the wait queue before registering the transport's handlers, because they notify it and can be called
        // as soon as they are registered.
        waiting = new ApplyWaitQueue(timers, lease.ping().dividedBy(4), this::requestReports, notifier);
        pings = new MemberPinger(
                transport, members, timers, lease.ping(), applied::get, this::scheduleEvaluation, this::onPingResponse);
        slowMembers = new SlowMemberTracker(timers, lease, pings::applied);
        position = new AppliedIndexReporter(transport, members, pings, applied::get, loop, this::onIndexReported);
        lostMembers = new LostMemberDetector(transport, members, pings, announcer, lease, loop);
        renewer = new ExpiredLeaseRenewer(transport, log, members, lostMembers, lease, loop);
        applied.set(log.status().appliedIndex());
        lastQuorum = timers.nanos();
        pingInterval = lease.ping();
        round = lastQuorum;
        nextCheckNanos = lastQuorum;
        changes = log.onChange(this::logChanged);
        refusals = transport.onRefused(node -> {
            pings.refused(node);
            loop.execute(this::reevaluate);
        });
    }

    /**
     * Starts pinging, failure detection, and the announcement of this node's epoch. Both executors must run one task at
     * a time, in order.
     *
     * @param loop makes the decisions
     * @param notifier calls the listeners and completes the stages of {@link #awaitAppliedEverywhere}
     */
    public static Liveness start(
            PeerTransport transport,
            ReplicatedLog log,
            MemberEpochView members,
            LivenessCommands announcer,
            LeaseTiming lease,
            Timers timers,
            Executor loop,
            Executor notifier) {
        Liveness liveness = new Liveness(transport, log, members, announcer, lease, timers, loop, notifier);
        liveness.started = true;
        loop.execute(liveness::runPeriodicCheck);
        return liveness;
    }

    /** Runs all periodic work from one timer, because each timer wakes the node. */
    private void runPeriodicCheck() {
        if (closed) {
            return;
        }
        long now = timers.nanos();
        if (now - round >= 0) {
            pingInterval = serving && members.isIdle() ? lease.ping().multipliedBy(IDLE_PING_FACTOR) : lease.ping();
            pings.round(pingInterval);
            reportIfCutOff(now);
            // Report this node's applied index in every ping round, because a member that has just joined has not asked
            // for such reports yet.
            reportApplied();
            pingRoundTasks.forEach(task -> task.accept(pingInterval));
            round = now + pingInterval.toNanos();
        }
        evaluate();
        long pause = pause(now);
        nextCheckNanos = now + pause;
        tick = timers.after(Duration.ofNanos(pause), () -> loop.execute(this::runPeriodicCheck));
    }

    /** A node that can send but not receive is never silent, so the leader would not fail its sessions over by itself. */
    private void reportIfCutOff(long now) {
        if (ownEpoch == NONE
                && lastEpoch != NONE
                && now - lastQuorum >= lease.lease().plus(lease.margin()).toNanos()) {
            pings.reportCutOff(lastEpoch);
        }
    }

    /**
     * Returns the time until the next check: the next ping round, or the expiry of this node's or a member's lease. A
     * node that is not serving checks more often.
     */
    private long pause(long now) {
        long pause = serving() ? pingInterval.toNanos() : lease.lease().toNanos() / CHECKS_PER_LEASE;
        long[] remaining = {round - now, lastQuorum + lease.lease().toNanos() - now, lostMembers.nextDeadline() - now};
        for (long left : remaining) {
            pause = left > 0 ? Math.min(pause, left) : pause;
        }
        return pause;
    }

    private void requestReports(long index) {
        position.requestReports(index);
    }

    private void scheduleEvaluation() {
        loop.execute(this::reevaluate);
    }

    private void reevaluate() {
        waiting.check();
        if (started && !closed) {
            evaluate();
        }
    }

    /**
     * Re-evaluates the liveness state after a ping response, but only if the response can matter: this node is not
     * serving, or a caller is waiting for members to apply an entry. The evaluation is skipped otherwise, because it
     * wakes a thread.
     */
    private void onPingResponse() {
        if (!serving() || !waiting.isEmpty()) {
            loop.execute(this::reevaluate);
        }
    }

    private void logChanged(LogStatus status) {
        long before = applied.getAndAccumulate(status.appliedIndex(), Math::max);
        if (status.leading() != knownToLead) {
            knownToLead = status.leading();
            loop.execute(this::reevaluate);
        }
        if (status.appliedIndex() > before
                && (position.hasPendingReports() || !waiting.isEmpty())
                && reportScheduled.compareAndSet(false, true)) {
            loop.execute(this::reportApplied);
        }
    }

    /**
     * Reports the applied index to other members, but only while this node is serving. No member waits for a node that
     * is not serving, and a node that has just started would otherwise report while it replays thousands of entries.
     */
    private void reportApplied() {
        reportScheduled.set(false);
        if (!serving) {
            waiting.check();
            return;
        }
        position.report();
        waiting.check();
    }

    private void onIndexReported() {
        slowMembers.update();
        waiting.check();
    }

    private void evaluate() {
        LogStatus status = log.status();
        long now = timers.nanos();
        if (isOnlyMember(status)) {
            lastQuorum = now; // A sole member always has quorum, and no other node could declare it lost.
        }
        if (isPaused(now) && now - lastEvaluated > lease.lease().toNanos() / PAUSE_LEASE_DIVISOR) {
            lastPaused = now;
            renewer.recordPause(lastEvaluated, now);
        }
        lastEvaluated = now;
        if (now - lastQuorum < lease.lease().toNanos()) {
            renewer.recordLease(status, lastQuorum);
        } else {
            // The time during which this node was paused or had no quorum must not count as silence of the other
            // members.
            lostMembers.stopLeading();
            if (serving && hasEpoch() && renewer.mayWait(status, lastQuorum, now)) {
                long epoch = ownEpoch;
                renewer.attempt(status, epoch, () -> renew(epoch, now));
                return;
            }
            // The leader may have declared this node lost in a log entry that has not arrived yet, so this node must
            // start a new epoch before it serves again.
            endEpoch(
                    renewer.wasMostlyPaused() ? NodeDownReason.STOOD_STILL : NodeDownReason.CUT_OFF,
                    Duration.ofNanos(now - lastQuorum));
            serve(false);
        }
        // Keep the latest known time of quorum contact. Just after this node becomes leader, the log's status reports 0
        // (no contact), and the time from before the election must remain in effect.
        heardQuorum |= status.lastQuorumContact() != 0;
        lastQuorum = Math.max(lastQuorum, status.lastQuorumContact());
        boolean running = hasEpoch();
        boolean quorum =
                !withdrawn && heardQuorum && now - lastQuorum < lease.lease().toNanos() && (running || votes(status));
        if (quorum && !running) {
            announce();
        }
        serve(quorum && running);
        lostMembers.check(quorum && status.leading(), lastQuorum, now);
        reportLeaseDecision();
    }

    private boolean hasEpoch() {
        long epoch = ownEpoch;
        return epoch != NONE && !members.ended(transport.self(), epoch);
    }

    private void endEpoch(NodeDownReason reason, Duration silence) {
        if (ownEpoch != NONE) {
            fence = new Fence(ownEpoch, reason, silence);
        }
        ownEpoch = NONE;
        gaps++;
    }

    private void renew(long epoch, long sinceNanos) {
        if (ownEpoch == epoch
                && hasEpoch()
                && timers.nanos() - sinceNanos < lease.lease().toNanos()) {
            LOG.warn(
                    "this process was paused, and had no quorum for {} ms; it keeps its streams, because it was not"
                            + " declared lost",
                    (timers.nanos() - lastQuorum) / 1_000_000);
            lastQuorum = Math.max(lastQuorum, sinceNanos);
        }
        reevaluate();
    }

    private void reportLeaseDecision() {
        if (!awaitingDecision.isEmpty()) {
            List<CompletableFuture<Void>> decided = List.copyOf(awaitingDecision);
            awaitingDecision.clear();
            notifier.execute(() -> decided.forEach(each -> each.complete(null)));
        }
    }

    /**
     * Adds or removes a reason to stay out of service although this node may have a quorum. The first reason fences the
     * node. Runs on the control executor.
     */
    void withdraw(NodeDownReason reason, boolean on) {
        if (on ? withdrawalReasons.add(reason) : withdrawalReasons.remove(reason)) {
            if (!withdrawn) {
                endEpoch(reason, Duration.ZERO);
                withdrawnSince = timers.nanos();
            }
            withdrawn = !withdrawalReasons.isEmpty();
            reevaluate();
        }
    }

    /** Returns the epoch that this node has given up, once the others may take over its sessions, and otherwise 0. */
    long withdrawnEpoch() {
        return withdrawn && timers.nanos() - withdrawnSince >= WITHDRAWAL_DELAY.toNanos()
                ? Math.max(lastEpoch, members.epoch(transport.self()))
                : NONE;
    }

    /** Tells all members the {@link #withdrawnEpoch}. The caller repeats this regularly, on the control executor. */
    void announceWithdrawal() {
        if (withdrawnEpoch() != NONE) {
            pings.leave(withdrawnEpoch());
        }
    }

    /** Records that a member has given up an epoch, so that the leader declares it lost at once. */
    void recordWithdrawal(NodeId member, long epoch) {
        pings.recordLeave(member, epoch);
    }

    /** Passes the ping interval to {@code task} in every ping round, on the control executor. */
    void onPingRound(Consumer<Duration> task) {
        pingRoundTasks.add(task);
    }

    LeaseTiming timing() {
        return lease;
    }

    /** Returns whether this node has given up its clients because of a stalled disk, a stuck thread or a broken link. */
    public boolean isWithdrawn() {
        return withdrawn;
    }

    /** Returns whether this node is the only member and therefore always has quorum. */
    private boolean isOnlyMember(LogStatus status) {
        return status.members().size() == 1 && status.members().get(0).id().equals(transport.self());
    }

    private boolean votes(LogStatus status) {
        return status.members().stream()
                .anyMatch(member -> member.voting() && member.id().equals(transport.self()));
    }

    private void announce() {
        if (announcing) {
            return;
        }
        announcing = true;
        long before = gaps;
        // Announce the new epoch on the executor that notifies listeners. The listeners that close the client streams
        // of the previous epoch are already queued there, so they finish first.
        CompletableFuture.completedFuture(announcer)
                .thenComposeAsync(LivenessCommands::announce, notifier)
                .whenComplete((epoch, failure) -> loop.execute(() -> {
                    announcing = false;
                    lastEpoch = failure == null ? epoch : lastEpoch;
                    if (failure == null && before == gaps) {
                        ownEpoch = epoch;
                        reevaluate();
                    } else if (failure != null) {
                        LOG.debug("announcing this node failed, trying again", failure);
                    }
                }));
    }

    private void serve(boolean mayServeClients) {
        if (serving == mayServeClients) {
            return;
        }
        serving = mayServeClients;
        if (mayServeClients) {
            fence = null;
            LOG.info("serving: this node has a quorum, run={}", ownEpoch);
            reportApplied();
        } else if (!closed && !withdrawn) {
            boolean silent = timers.nanos() - lastQuorum >= lease.lease().toNanos();
            LOG.warn(
                    "fenced: {}; closing streams and refusing logins until this node regains quorum and "
                            + "starts a new epoch",
                    silent
                            ? "no contact with a quorum for " + lease.lease().toMillis() + " ms"
                            : "its epoch has ended");
        }
        List<Consumer<Boolean>> current = List.copyOf(listeners);
        notifier.execute(() -> current.forEach(listener -> listener.accept(mayServeClients)));
    }

    private boolean isAppliedEverywhere(long index, @Nullable NodeId owner, Predicate<NodeId> evenIfSlow) {
        long now = timers.nanos();
        for (NodeId member : members.members()) {
            if (lacks(member, index)
                    && (member.equals(owner)
                            || (reachable(member, now) && !slowMembers.isSlow(member))
                            || evenIfSlow.test(member))) {
                return false;
            }
        }
        return true;
    }

    private boolean lacks(NodeId member, long index) {
        return !member.equals(transport.self())
                && pings.applied(member) < index
                && !members.isWitness(member)
                && mayServe(member);
    }

    /** Returns whether the member might still serve: it was not declared lost, and its process has not exited. */
    private boolean mayServe(NodeId member) {
        return !pings.gone(member) && !members.ended(member, members.epoch(member));
    }

    private boolean reachable(NodeId member, long now) {
        long lastContact = pings.lastHeard(member);
        long maxSilence = Math.min(pingInterval.toNanos() * 3, lease.lease().toNanos() * 2 / 5);
        return lastContact != 0 && now - lastContact < maxSilence;
    }

    /**
     * Completes when every reachable member has applied the entry at {@code index}, or after a bounded wait. It does not
     * wait for {@linkplain SlowMemberTracker slow members}.
     */
    public CompletionStage<Void> awaitAppliedEverywhere(long index) {
        return awaitAppliedEverywhere(index, member -> false);
    }

    /** Like {@link #awaitAppliedEverywhere(long)}, but also waits for the slow or silent members that match {@code evenIfSlow}. */
    public CompletionStage<Void> awaitAppliedEverywhere(long index, Predicate<NodeId> evenIfSlow) {
        timeMembers(index);
        return waiting.await(index, () -> isAppliedEverywhere(index, null, evenIfSlow), lease.lease());
    }

    /**
     * Like {@link #awaitAppliedEverywhere(long, Predicate)}, but a required member that still answers keeps its clients, so the wait
     * for it has no limit.
     */
    public CompletionStage<Void> awaitAppliedBy(long index, Predicate<NodeId> isRequired) {
        return awaitAppliedEverywhere(index, isRequired)
                .thenCompose(waited -> members.members().stream()
                                .anyMatch(member -> isServingWithout(index, member) && isRequired.test(member))
                        ? awaitAppliedBy(index, isRequired)
                        : CompletableFuture.completedFuture(null));
    }

    private void timeMembers(long index) {
        slowMembers.update();
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self()) && mayServe(member)) {
                slowMembers.time(member, index);
                if (slowMembers.isSlow(member)) {
                    waiting.request(index); // Only a report can show that the member has caught up.
                }
            }
        }
    }

    /**
     * Like {@link #awaitAppliedEverywhere(long)}, but also waits for {@code owner} if that node is unreachable. The
     * entry takes a JID or component away from {@code owner}, which may keep using it until it has applied the entry,
     * is declared lost, or its lease expires. An owner that still answers keeps its lease, so the wait for it has no limit.
     */
    public CompletionStage<Void> awaitAppliedEverywhere(long index, NodeId owner) {
        timeMembers(index);
        return waiting.await(
                        index,
                        () -> isAppliedEverywhere(index, owner, member -> false),
                        lease.lease().plus(lease.margin()))
                .thenCompose(waited -> isServingWithout(index, owner)
                        ? awaitAppliedEverywhere(index, owner)
                        : CompletableFuture.completedFuture(null));
    }

    private boolean isServingWithout(long index, NodeId member) {
        return !closed
                && lacks(member, index)
                && members.members().contains(member)
                && reachable(member, timers.nanos());
    }

    /**
     * Returns whether this node may serve. This is false immediately after the process was paused for longer than the
     * lease.
     */
    public boolean serving() {
        return serving && timers.nanos() - lastQuorum < lease.lease().toNanos();
    }

    public LeaseState leaseState() {
        return serving() ? LeaseState.VALID : serving && hasEpoch() ? LeaseState.IN_DOUBT : LeaseState.ENDED;
    }

    public boolean isLeaseInDoubt() {
        return leaseState() == LeaseState.IN_DOUBT;
    }

    /** Completes on the notifier when the lease is valid, or after the listeners have learned that this node is fenced. */
    public CompletionStage<Void> awaitLeaseDecision() {
        CompletableFuture<Void> decided = new CompletableFuture<>();
        loop.execute(() -> {
            awaitingDecision.add(decided);
            if (closed) {
                reportLeaseDecision();
            } else if (awaitingDecision.size() == 1) {
                evaluate();
            }
        });
        return decided;
    }

    /** Returns this node's current epoch, which its bus frames carry, or 0 if its lease has ended. */
    public long epoch() {
        return leaseState() == LeaseState.ENDED ? NONE : ownEpoch;
    }

    /** Returns the index that a member is known to have applied. */
    public long appliedBy(NodeId member) {
        return pings.applied(member);
    }

    /** Returns the shortest recent round-trip time to a member, or null if none was measured. */
    public @Nullable Duration roundTrip(NodeId member) {
        return pings.roundTrips().of(member);
    }

    /** Returns the time since the last contact with a member, or null if there was none. */
    public @Nullable Duration sinceHeard(NodeId member) {
        long lastContact = pings.lastHeard(member);
        return lastContact == 0 ? null : Duration.ofNanos(Math.max(0, timers.nanos() - lastContact));
    }

    /**
     * Returns whether a member counts as up, which means that it was heard from recently and its process has not
     * exited.
     *
     * <p>While this node is serving, "recently" means within the lease. Otherwise it means within
     * {@link #PINGS_TO_BE_UP} ping intervals, which is shorter. Without the shorter limit, a node that has just fenced
     * itself could report that there is no quorum although all members are up.
     */
    public boolean up(NodeId member) {
        long lastContact = pings.lastHeard(member);
        long withinNanos = serving ? lease.lease().toNanos() : lease.ping().toNanos() * PINGS_TO_BE_UP;
        return lastContact != 0 && timers.nanos() - lastContact < withinNanos && !pings.gone(member);
    }

    /** Returns whether a member was heard from within the lease, and has neither exited nor ended its epoch itself. */
    boolean isRunning(NodeId member) {
        Duration since = sinceHeard(member);
        return since != null && since.compareTo(lease.lease()) < 0 && !pings.gone(member);
    }

    /**
     * Returns the details of the quorum loss that fenced this node. Returns null if the node is serving or stopped
     * serving for another reason.
     */
    public @Nullable Fence fence() {
        return fence;
    }

    private boolean isPaused(long now) {
        return lastEvaluated != 0 && now - nextCheckNanos > lease.lease().toNanos() / PAUSE_LEASE_DIVISOR;
    }

    /**
     * Returns whether, within the last lease time, this process was paused for long enough to lose leadership.
     * Thread-safe.
     */
    public boolean wasPaused() {
        long now = timers.nanos();
        return isPaused(now)
                || (lastPaused != 0 && now - lastPaused < lease.lease().toNanos());
    }

    /** Returns why another member's epoch ended, as far as this node can tell. */
    public NodeDownReason downReason(NodeId member, long epoch) {
        return pings.hasLeft(member, epoch)
                ? NodeDownReason.STOPPED
                : pings.lastGone(member) != 0 ? NodeDownReason.KILLED : NodeDownReason.SILENT;
    }

    /**
     * Passes the current value of {@link #serving} to {@code listener}, and then every change in order. The listener
     * runs on the notifier executor.
     */
    public ListenerRegistration onServing(Consumer<Boolean> listener) {
        loop.execute(() -> {
            listeners.add(listener);
            boolean now = serving;
            notifier.execute(() -> listener.accept(now));
        });
        return () -> loop.execute(() -> listeners.remove(listener));
    }

    /** Stops failure detection. This node no longer serves. */
    @Override
    public void close() {
        closed = true;
        changes.close();
        refusals.close();
        loop.execute(() -> {
            if (tick != null) {
                tick.cancel();
            }
            serve(false);
            reportLeaseDecision();
            if (ownEpoch != NONE) {
                pings.leave(ownEpoch);
            }
        });
    }
}
