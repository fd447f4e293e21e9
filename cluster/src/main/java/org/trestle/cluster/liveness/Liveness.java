package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Ending;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.time.Timers;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Judges whether this node may serve, and, on the leader, which members are lost.
 *
 * <p>A node serves while it has heard from a quorum within the lease and its announced epoch is not over. The leader
 * declares a member lost when it was silent for lease and margin, or at once when its process has ended or has taken
 * leave. All decisions are made on the control executor. Listeners and waiting callers are notified on a second executor, so their
 * work cannot delay a decision. Queries are thread-safe.
 */
public final class Liveness implements AutoCloseable {
    /** To a node that serves nobody, a member that missed this many pings is not up. */
    private static final int PINGS_TO_BE_UP = 3;

    /** Members are asked so much more rarely while nobody is served. */
    private static final int REST = 2;

    private static final int LOOKS_IN_A_LEASE = 20;

    /** A process that comes to its next look by this part of a lease too late has stood still. */
    private static final int STILL = 8;

    private static final Logger LOG = LoggerFactory.getLogger(Liveness.class);
    private static final long NONE = 0;

    private final PeerTransport transport;
    private final ReplicatedLog log;
    private final MemberView members;
    private final LivenessCommands announcer;
    private final Lease lease;
    private final Timers timers;
    private final Executor loop;
    private final Executor notifier;
    private final Pings pings;
    private final AppliedNews position;
    private final EverywhereQueue waiting;
    private final List<Consumer<Boolean>> listeners = new ArrayList<>();
    private final Map<NodeId, Epoch> epochs = new HashMap<>();
    private final Map<NodeId, Long> declaring = new HashMap<>();
    private final AtomicBoolean telling = new AtomicBoolean();
    private final AtomicLong applied = new AtomicLong();
    private final Subscription changes;
    private final Subscription refusals;
    private volatile boolean serving;
    private volatile boolean started;
    private volatile boolean closed;
    private volatile long ownEpoch = NONE;
    private volatile long lastQuorum;
    private volatile boolean knownToLead;
    private boolean announcing;
    private boolean heardQuorum;
    private long gaps;
    private volatile long judged;
    /** When it is to judge again, at the latest. */
    private volatile long next;

    private volatile long stood;
    private volatile @Nullable Fence fence;
    private long leadingSince;
    private boolean leading;
    private Timers.@Nullable Timer tick;
    /** From one time that members are asked to the next. */
    private volatile Duration between;
    /** When members are asked again. */
    private long round;
    /** When the next member is lost unless it is heard before. */
    private long overdue;

    /**
     * An epoch of another member, and when this node, as leader, first saw it: older silence does not count against it.
     */
    private record Epoch(long number, long since) {}

    /**
     * This node heard no quorum for the lease, which ended its epoch.
     *
     * @param why whether it heard nothing, or stood still itself
     * @param silence since it last heard a quorum
     */
    public record Fence(long epoch, Ending why, Duration silence) {}

    private Liveness(
            PeerTransport transport,
            ReplicatedLog log,
            MemberView members,
            LivenessCommands announcer,
            Lease lease,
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
        // Handlers can be called as soon as they are registered, so the queue that they notify must exist first.
        waiting = new EverywhereQueue(timers, lease.ping().dividedBy(4), this::isEverywhere, this::want, notifier);
        pings = new Pings(transport, members, timers, lease.ping(), applied::get, this::newsLater, this::answered);
        position = new AppliedNews(transport, members, pings, applied::get, loop, this::learned);
        applied.set(log.status().appliedIndex());
        lastQuorum = timers.nanos();
        between = lease.ping();
        round = lastQuorum;
        next = lastQuorum;
        changes = log.onChange(this::logChanged);
        refusals = transport.onRefused(node -> {
            pings.refused(node);
            loop.execute(this::news);
        });
    }

    /**
     * Begins to ping, to judge, and to announce this node's epoch. Both executors must run one task at a time, in order.
     *
     * @param loop makes the decisions
     * @param notifier calls the listeners and completes the stages of {@link #everywhere}
     */
    public static Liveness start(
            PeerTransport transport,
            ReplicatedLog log,
            MemberView members,
            LivenessCommands announcer,
            Lease lease,
            Timers timers,
            Executor loop,
            Executor notifier) {
        Liveness liveness = new Liveness(transport, log, members, announcer, lease, timers, loop, notifier);
        liveness.started = true;
        loop.execute(liveness::keepLooking);
        return liveness;
    }

    /** One timer for all that is done now and then: each wakes the node. */
    private void keepLooking() {
        if (closed) {
            return;
        }
        long now = timers.nanos();
        if (now - round >= 0) {
            between = serving && members.isAtRest() ? lease.ping().multipliedBy(REST) : lease.ping();
            pings.round(between);
            tellApplied(); // a new member may have come, who has not asked yet
            round = now + between.toNanos();
        }
        judge();
        long pause = pause(now);
        next = now + pause;
        tick = timers.after(Duration.ofNanos(pause), () -> loop.execute(this::keepLooking));
    }

    /**
     * Until the next look: until members are asked again, or until this node's lease or a member's is over if nothing is heard
     * before. A node that does not serve yet looks more often.
     */
    private long pause(long now) {
        long pause = serving ? between.toNanos() : lease.lease().toNanos() / LOOKS_IN_A_LEASE;
        for (long left : new long[] {round - now, lastQuorum + lease.lease().toNanos() - now, overdue - now}) {
            pause = left > 0 ? Math.min(pause, left) : pause;
        }
        return pause;
    }

    private void want(long index) {
        position.want(index);
    }

    private void newsLater() {
        loop.execute(this::news);
    }

    private void news() {
        waiting.check();
        if (started && !closed) {
            judge();
        }
    }

    /** That all is well is no news, unless somebody waits for it: each task wakes the node. */
    private void answered() {
        if (!serving || !waiting.isEmpty()) {
            loop.execute(this::news);
        }
    }

    private void logChanged(LogStatus status) {
        long before = applied.getAndAccumulate(status.appliedIndex(), Math::max);
        if (status.leading() != knownToLead) {
            knownToLead = status.leading();
            loop.execute(this::news);
        }
        if (status.appliedIndex() > before
                && (position.owes() || !waiting.isEmpty())
                && telling.compareAndSet(false, true)) {
            loop.execute(this::tellApplied);
        }
    }

    /** Nobody waits for a node that does not serve: after a start it applies thousands of old entries, and says so at their end. */
    private void tellApplied() {
        telling.set(false);
        if (!serving) {
            waiting.check();
            return;
        }
        position.tell();
        waiting.check();
    }

    private void learned() {
        waiting.check();
    }

    private void judge() {
        LogStatus status = log.status();
        long now = timers.nanos();
        if (alone(status)) {
            lastQuorum = now; // nobody else can have declared it lost
        }
        // After a gap (the process was stopped, or the quorum was away) this node may have been declared lost in an
        // entry that has not arrived yet: it begins a new epoch before it serves again.
        if (now - lastQuorum >= lease.lease().toNanos()) {
            if (ownEpoch != NONE) {
                boolean still = judged != 0 && now - judged > lease.lease().toNanos() / 2;
                fence = new Fence(
                        ownEpoch, still ? Ending.STOOD_STILL : Ending.CUT_OFF, Duration.ofNanos(now - lastQuorum));
            }
            ownEpoch = NONE;
            gaps++;
            leading = false; // its own silence must not count against the others
            serve(false);
        }
        if (standsStill(now)) {
            stood = now;
        }
        judged = now;
        // A node that has just won an election has heard no quorum as leader yet: what it heard before counts on.
        heardQuorum |= status.quorumHeard() != 0;
        lastQuorum = Math.max(lastQuorum, status.quorumHeard());
        boolean running = ownEpoch != NONE && !members.ended(transport.self(), ownEpoch);
        boolean quorum = heardQuorum && now - lastQuorum < lease.lease().toNanos() && (running || votes(status));
        if (quorum && !running) {
            announce();
        }
        serve(quorum && running);
        lead(quorum && status.leading(), now);
    }

    /** Whether this node is the whole cluster, so that it is the quorum at any time. */
    private boolean alone(LogStatus status) {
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
        // The listeners must have ended the streams of the previous epoch before the next one begins.
        CompletableFuture.completedFuture(announcer)
                .thenComposeAsync(LivenessCommands::announce, notifier)
                .whenComplete((epoch, failure) -> loop.execute(() -> {
                    announcing = false;
                    if (failure == null && before == gaps) {
                        ownEpoch = epoch;
                        news();
                    } else if (failure != null) {
                        LOG.debug("announcing this node failed, trying again", failure);
                    }
                }));
    }

    private void serve(boolean may) {
        if (serving == may) {
            return;
        }
        serving = may;
        if (may) {
            fence = null;
            LOG.info("serving: this node has a quorum, run={}", ownEpoch);
            tellApplied();
        } else if (!closed) {
            boolean silent = timers.nanos() - lastQuorum >= lease.lease().toNanos();
            LOG.warn(
                    "fenced: {}; streams are closed and logins refused until this node has a quorum and a new run",
                    silent ? "no word from a quorum for " + lease.lease().toMillis() + " ms" : "this run is over");
        }
        List<Consumer<Boolean>> current = List.copyOf(listeners);
        notifier.execute(() -> current.forEach(listener -> listener.accept(may)));
    }

    private void lead(boolean leads, long now) {
        overdue = now + lease.lease().toNanos();
        if (!leads) {
            leading = false;
            return;
        }
        if (!leading) {
            leading = true;
            leadingSince = now;
            epochs.clear();
            declaring.clear();
            pings.round(lease.ping());
        }
        for (NodeId member : members.members()) {
            long epoch = members.epoch(member);
            if (!member.equals(transport.self()) && epoch != NONE && !members.ended(member, epoch)) {
                judge(member, epoch, now);
            }
        }
    }

    private void judge(NodeId member, long epoch, long now) {
        Epoch seen = epochs.get(member);
        if (seen == null || seen.number() != epoch) {
            seen = new Epoch(epoch, now);
            epochs.put(member, seen);
        }
        long silent = now - Math.max(Math.max(pings.lastHeard(member), leadingSince), seen.since());
        boolean left = pings.hasLeft(member, epoch);
        boolean gone = left || pings.lastGone(member) > seen.since();
        long patience = lease.lease().plus(lease.margin()).toNanos();
        if (!gone && silent < patience) {
            overdue = now + Math.min(overdue - now, patience - silent);
            return;
        }
        if (Long.valueOf(epoch).equals(declaring.get(member))) {
            return;
        }
        declaring.put(member, epoch);
        LOG.warn(
                "node={} is lost: {}",
                member,
                left ? "it has stopped" : gone ? "its process has ended" : "silent for " + silent / 1_000_000 + " ms");
        announcer
                .declareLost(member, epoch)
                .whenComplete((done, failure) -> loop.execute(() -> {
                    if (failure != null) {
                        declaring.remove(member);
                    }
                }));
    }

    private boolean isEverywhere(long index, @Nullable NodeId owner) {
        long now = timers.nanos();
        for (NodeId member : members.members()) {
            if (!member.equals(transport.self())
                    && (member.equals(owner) ? mayServe(member) : reachable(member, now))
                    && pings.applied(member) < index) {
                return false;
            }
        }
        return true;
    }

    /** Whether it may serve, as far as is known: it was not declared lost, and its process has not ended. */
    private boolean mayServe(NodeId member) {
        return !pings.gone(member) && !members.ended(member, members.epoch(member));
    }

    private boolean reachable(NodeId member, long now) {
        long heard = pings.lastHeard(member);
        long most = Math.min(between.toNanos() * 3, lease.lease().toNanos() * 2 / 5);
        return heard != 0 && now - heard < most && mayServe(member);
    }

    /** Completes when every member that can be reached has applied the entry at {@code index}, or after a bounded wait. */
    public CompletionStage<Void> everywhere(long index) {
        return waiting.await(index, null, lease.lease());
    }

    /**
     * The same for an entry that takes something from {@code owner}: that one may go on with it until it has applied the entry, is
     * declared lost, or has heard no quorum for its lease, whether it can be reached or not.
     */
    public CompletionStage<Void> everywhere(long index, NodeId owner) {
        return waiting.await(index, owner, lease.lease().plus(lease.margin()));
    }

    /** Whether this node may serve: also false at once after the process was stopped for longer than the lease. */
    public boolean serving() {
        return serving && timers.nanos() - lastQuorum < lease.lease().toNanos();
    }

    /** This node's present epoch, which its bus frames carry; 0 before the first announcement. */
    public long epoch() {
        return ownEpoch;
    }

    /** How long ago a member was heard, or null when never. */
    public @Nullable Duration sinceHeard(NodeId member) {
        long heard = pings.lastHeard(member);
        return heard == 0 ? null : Duration.ofNanos(Math.max(0, timers.nanos() - heard));
    }

    /**
     * Whether a member was heard within the lease and its address is not dead. A node that has fenced itself, which it may
     * do before the lease is over, asks for a younger word: else it would say that all are up and that it has no quorum.
     */
    public boolean up(NodeId member) {
        Duration since = sinceHeard(member);
        Duration within = serving ? lease.lease() : lease.ping().multipliedBy(PINGS_TO_BE_UP);
        return since != null && since.compareTo(within) < 0 && !pings.gone(member);
    }

    /** How this node lost its quorum; null while it serves, and when its epoch ended for another reason. */
    public @Nullable Fence fence() {
        return fence;
    }

    private boolean standsStill(long now) {
        return judged != 0 && now - next > lease.lease().toNanos() / STILL;
    }

    /** Whether this process has stood still within the last lease, for longer than leaders may. Any thread. */
    public boolean stoodStill() {
        long now = timers.nanos();
        return standsStill(now) || (stood != 0 && now - stood < lease.lease().toNanos());
    }

    /** Why an epoch of another member ended, as far as this node can see. */
    public Ending ending(NodeId member, long epoch) {
        return pings.hasLeft(member, epoch)
                ? Ending.STOPPED
                : pings.lastGone(member) != 0 ? Ending.KILLED : Ending.SILENT;
    }

    /** Reports the current value of {@link #serving} and then every change, in order, on the notifier. */
    public Subscription onServing(Consumer<Boolean> listener) {
        loop.execute(() -> {
            listeners.add(listener);
            boolean now = serving;
            notifier.execute(() -> listener.accept(now));
        });
        return () -> loop.execute(() -> listeners.remove(listener));
    }

    /** Stops judging; this node serves no more. */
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
            if (ownEpoch != NONE) {
                pings.leave(ownEpoch);
            }
        });
    }
}
