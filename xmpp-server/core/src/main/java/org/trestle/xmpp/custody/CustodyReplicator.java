package org.trestle.xmpp.custody;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StandbyAssignment.Standby;
import org.trestle.xmpp.custody.CustodyUpdate.Answer;
import org.trestle.xmpp.custody.CustodyUpdate.Kind;
import org.trestle.xmpp.custody.CustodyUpdate.Source;

/**
 * Keeps the replica of this node's owed stanzas current on its standby, with one request in flight. Unlike the replication of sessions,
 * it never continues without a standby that does not answer. Thread-safe.
 */
@SuppressWarnings("EnumOrdinal") // The ordinals of CustodyUpdate.Answer are part of the protocol between nodes.
final class CustodyReplicator {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(250);
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(30);
    private static final int MAX_SETTLED_PER_UPDATE = 32_768;

    private final Cluster cluster;
    private final Timers timers;
    private final long instance;
    private final ListenerRegistration subscription;
    private final Object lock = new Object();
    private final Map<UUID, OwedStanza> all = new LinkedHashMap<>();
    private final Map<UUID, OwedStanza> unsent = new LinkedHashMap<>();
    private final Set<UUID> settled = new LinkedHashSet<>();

    /** The earlier standbys that still have a replica, and would report it as complete. */
    private final Set<Standby> formers = new LinkedHashSet<>();

    /** The earlier standbys that are being asked to discard their replicas. */
    private final Set<Standby> discarding = new LinkedHashSet<>();

    /** The tasks that wait for the next complete update, and those that only wait for the {@link #formers}. */
    private final List<Runnable> awaitingUpdate = new ArrayList<>();

    private final List<Runnable> awaitingFormers = new ArrayList<>();
    private volatile @Nullable Standby chosen;
    private @Nullable Standby standby;

    /** This node's epoch, or 0 unless it has served in it. */
    private long epoch;

    private long serial;
    private long knownLoss;

    /** Counts the full transfers, so that the answer to an earlier one is ignored. */
    private int transfers;

    private boolean isFirstUpdate;
    private boolean isComplete;
    private long reportedLoss = CustodyUpdate.INCOMPLETE;
    private boolean isSending;
    private boolean isScheduled;
    private boolean isClosed;

    CustodyReplicator(Cluster cluster, Timers timers, long instance, long knownLoss) {
        this.cluster = cluster;
        this.timers = timers;
        this.instance = instance;
        this.knownLoss = knownLoss;
        this.subscription = cluster.standbys().onStandbyChange(next -> {
            chosen = next;
            schedule();
        });
    }

    /** Returns the epoch in which this node's owed stanzas are complete here, or 0 if there is none. */
    long epoch() {
        synchronized (lock) {
            return epoch;
        }
    }

    /** Adds a stanza, or replaces its record. */
    void put(OwedStanza stanza) {
        synchronized (lock) {
            all.put(stanza.id(), stanza);
            unsent.put(stanza.id(), stanza);
            settled.remove(stanza.id());
        }
        schedule();
    }

    void remove(UUID id) {
        synchronized (lock) {
            unsent.remove(id);
            if (all.remove(id) != null && standby != null) {
                settled.add(id);
            }
        }
        schedule();
    }

    /** Runs a task on any thread when the standby has the stanzas so far, or when the cluster has no standby for this node. */
    void whenReplicated(Runnable task) {
        boolean mustWait;
        synchronized (lock) {
            mustWait = !isCurrent();
            if (mustWait) {
                awaitingUpdate.add(task);
            }
        }
        if (mustWait) {
            schedule();
        } else {
            task.run();
        }
    }

    private boolean isCurrent() {
        return isComplete && unsent.isEmpty() && formers.isEmpty() && Objects.equals(standby, chosen);
    }

    /** Returns whether this node has a standby that lacks an owed stanza. */
    boolean isBehind() {
        synchronized (lock) {
            return standby != null && !unsent.isEmpty();
        }
    }

    /** Records that this node has taken over the stanzas of all nodes that were lost up to this log index. */
    void onLoss(long index) {
        synchronized (lock) {
            knownLoss = index;
        }
        schedule();
    }

    /**
     * Called when this node's epoch has ended, upon which its standby takes its stanzas over.
     *
     * @return the stanzas that the standby has, if it is still up according to the log
     */
    List<UUID> onEpochEnded() {
        synchronized (lock) {
            boolean isUp = standby != null
                    && cluster.standbys().epochOf(standby.node()) == standby.epoch()
                    && cluster.standbys().acceptsReplicas(standby.node());
            List<UUID> replicated = all.keySet().stream()
                    .filter(id -> isUp && isComplete && !unsent.containsKey(id))
                    .toList();
            epoch = 0;
            formers.clear();
            discarding.clear();
            standby = null;
            startTransfer();
            return replicated;
        }
    }

    /** Makes {@link #advance} run on an event loop. Callers may hold locks, and the changes of one loop iteration share a request. */
    void schedule() {
        synchronized (lock) {
            if (isScheduled) {
                return;
            }
            isScheduled = true;
        }
        try {
            cluster.bus().loop().execute(this::advance);
        } catch (RejectedExecutionException stopped) {
            return; // The node is shutting down, and acknowledges nothing more.
        }
    }

    private void advance() {
        List<Runnable> due = new ArrayList<>();
        synchronized (lock) {
            isScheduled = false;
            if (epoch == 0 && cluster.serving()) {
                epoch = cluster.standbys().epochOf(cluster.self());
            }
            if (isClosed || epoch == 0) {
                return;
            }
            followChoice();
            if (standby == null) {
                unsent.clear();
                awaitingFormers.addAll(awaitingUpdate);
                awaitingUpdate.clear();
            }
            // Without a next standby, the former one's replica is better than none until this node acknowledges more.
            if (standby == null ? !awaitingFormers.isEmpty() || all.isEmpty() : isComplete) {
                formers.stream().filter(discarding::add).forEach(former -> due.add(() -> discardOn(former)));
            }
            if (formers.stream().noneMatch(this::isInSameEpoch)) {
                due.addAll(awaitingFormers);
                awaitingFormers.clear();
            }
            Standby to = standby;
            if (to != null && !isSending && hasNews()) {
                due.add(nextUpdate(to));
            }
        }
        due.forEach(Runnable::run);
    }

    private void followChoice() {
        Standby next = chosen;
        if (Objects.equals(next, standby)) {
            return;
        }
        if (standby != null) {
            formers.add(standby);
        }
        if (next != null) {
            formers.removeIf(former -> former.node().equals(next.node()));
            discarding.removeIf(former -> former.node().equals(next.node()));
        }
        standby = next;
        startTransfer();
    }

    private void startTransfer() {
        transfers++;
        isFirstUpdate = true;
        isComplete = false;
        isSending = false;
        settled.clear();
        unsent.clear();
        unsent.putAll(all);
        awaitingUpdate.addAll(0, awaitingFormers);
        awaitingFormers.clear();
    }

    /** A standby stops reporting its replicas as complete when its epoch ends. */
    private boolean isInSameEpoch(Standby former) {
        return cluster.standbys().epochOf(former.node()) == former.epoch();
    }

    private boolean hasNews() {
        return !isComplete
                || reportedLoss != knownLoss
                || !unsent.isEmpty()
                || !settled.isEmpty()
                || !awaitingUpdate.isEmpty();
    }

    /** Returns the task that sends the next update. */
    private Runnable nextUpdate(Standby to) {
        List<OwedStanza> added = new ArrayList<>();
        long bytes = 0;
        for (OwedStanza each : unsent.values()) {
            if (bytes >= OwedStanza.MAX_BATCH_BYTES) {
                break;
            }
            added.add(each);
            bytes += each.footprint();
        }
        boolean hasAll = added.size() == unsent.size();
        CustodyUpdate update = new CustodyUpdate(
                source(),
                ++serial,
                isFirstUpdate ? Kind.FIRST : Kind.NEXT,
                hasAll ? knownLoss : CustodyUpdate.INCOMPLETE,
                added,
                settled.stream().limit(MAX_SETTLED_PER_UPDATE).toList(),
                to.epoch());
        int transfer = transfers;
        int coveredTasks = hasAll ? awaitingUpdate.size() : 0;
        isSending = true;
        return () -> send(to.node(), update).thenAccept(answer -> onAnswer(transfer, update, coveredTasks, answer));
    }

    private Source source() {
        return new Source(cluster.self(), epoch, instance);
    }

    private CompletionStage<Answer> send(NodeId to, CustodyUpdate update) {
        return cluster.rpc()
                .call(to, CustodyUpdate.SUBJECT, update.encode())
                .handle((answer, failure) -> failure == null ? Answer.values()[answer[0]] : Answer.RETRY);
    }

    private void onAnswer(int transfer, CustodyUpdate update, int coveredTasks, Answer answer) {
        synchronized (lock) {
            if (transfer != transfers) {
                return;
            }
            switch (answer) {
                case APPLIED -> onApplied(update, coveredTasks);
                case START_AGAIN -> startTransfer();
                case RETRY -> timers.after(RETRY_PAUSE, () -> endPause(transfer));
            }
        }
        schedule();
    }

    private void onApplied(CustodyUpdate update, int coveredTasks) {
        isSending = false;
        isFirstUpdate = false;
        update.added().forEach(each -> unsent.remove(each.id(), each));
        update.settled().forEach(settled::remove);
        if (update.knownLoss() != CustodyUpdate.INCOMPLETE) {
            isComplete = true;
            reportedLoss = update.knownLoss();
        }
        List<Runnable> covered = awaitingUpdate.subList(0, coveredTasks);
        awaitingFormers.addAll(covered);
        covered.clear();
    }

    private void endPause(int transfer) {
        synchronized (lock) {
            isSending &= transfer != transfers;
        }
        schedule();
    }

    /** Asks until the former standby has answered, or is down. A node that is declared lost discards its replicas by itself. */
    private void discardOn(Standby former) {
        CustodyUpdate request;
        synchronized (lock) {
            if (isClosed || !discarding.contains(former)) {
                return;
            }
            request = ending(Kind.DISCARD);
        }
        CompletionStage<Answer> answered = cluster.standbys().epochOf(former.node()) == 0
                ? CompletableFuture.completedFuture(Answer.APPLIED)
                : send(former.node(), request);
        answered.thenAccept(answer -> {
            if (answer != Answer.APPLIED) {
                timers.after(Retry.PAUSE, () -> discardOn(former));
                return;
            }
            synchronized (lock) {
                if (discarding.remove(former)) {
                    formers.remove(former);
                }
            }
            schedule();
        });
    }

    private CustodyUpdate ending(Kind kind) {
        return new CustodyUpdate(
                source(), ++serial, kind, CustodyUpdate.INCOMPLETE, List.of(), List.of(), CustodyUpdate.ANY_EPOCH);
    }

    /** Stops the replication, and lets the standby take the stanzas over although this node's epoch continues. */
    void close() {
        subscription.close();
        List<Standby> holders = new ArrayList<>();
        CustodyUpdate request;
        synchronized (lock) {
            isClosed = true;
            holders.addAll(formers);
            if (standby != null) {
                holders.add(standby);
            }
            request = ending(Kind.TAKE_OVER);
        }
        // If a holder stays unreachable, it or this node is declared lost, which has the same effect.
        holders.forEach(holder -> Retry.within(
                timers,
                Retry.PAUSE,
                HANDOVER_TIMEOUT,
                () -> cluster.rpc().call(holder.node(), CustodyUpdate.SUBJECT, request.encode()),
                failure -> true));
    }
}
