package org.trestle.cluster.log;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.loop.WatchedThread;
import org.trestle.cluster.api.FlushTimes;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;

/** One node's access to the replicated log. Thread-safe. */
public interface ReplicatedLog {

    /**
     * Commits one command. Completes with the state machine's result after a quorum has the command on disk and this
     * node has applied it. A command takes effect at most once, despite internal retries. Fails with
     * {@link org.trestle.cluster.api.ClusterUnavailableException}.
     */
    CompletionStage<byte[]> submit(byte[] command);

    /**
     * Like {@link #submit}, but the command overtakes this node's queued commands and is not refused when the queue is full. It is
     * meant for the few commands that failover depends on.
     */
    default CompletionStage<byte[]> submitUrgent(byte[] command) {
        return submit(command);
    }

    /**
     * Runs {@code submitting} and combines the commands that this task submits into one batch where possible. Commands
     * from other threads may be delayed until the task returns.
     */
    default void batch(Runnable submitting) {
        submitting.run();
    }

    /** Asks that the commands submitted so far do not wait for further ones to fill their batch. */
    default void expedite() {}

    /** Completes with a locally applied index that covers everything committed anywhere before the call. */
    CompletionStage<Long> barrier();

    /**
     * Applies the snapshot and the entries that this node knows to be committed, and completes afterwards. It needs no quorum.
     * After a power failure, that knowledge may lack the entries that the kernel's write-back delay covers.
     */
    default CompletionStage<Void> load() {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Applies the rest of this node's log, committed or not, to a copy of the state, and completes with that copy. It needs no
     * quorum, and changes neither the log nor the real state.
     *
     * @param copyState copies the state; no command is applied meanwhile
     */
    default <M extends StateMachine> CompletionStage<M> applyWholeLog(Supplier<M> copyState) {
        return CompletableFuture.completedFuture(copyState.get());
    }

    LogStatus status();

    /** Returns {@link LogStatus#members}. A node's log returns the same list until they change, and allocates nothing. */
    default List<LogStatus.Member> members() {
        return status().members();
    }

    /**
     * Registers a listener for every change of leader, term or membership, and for every applied batch. It must not
     * block.
     */
    ListenerRegistration onChange(Consumer<LogStatus> listener);

    /**
     * Adds this node, which was opened for joining, to the cluster of {@code seeds}. Completes when it is a voter.
     * Idempotent.
     */
    CompletionStage<Void> join(java.util.Collection<NodeId> seeds);

    /** Removes this node or another member from the configuration. Completes when that is committed. Idempotent. */
    CompletionStage<Void> remove(NodeId member);

    /**
     * If this node is the leader, transfers leadership to an up-to-date member. Completes when it is no longer the
     * leader.
     */
    CompletionStage<Void> transferLeadership();

    /** Makes a leader whose disk is blocked give up leadership without that disk, if a quorum of the other members can flush. */
    default void resignIfOthersCanFlush() {}

    /**
     * Sets whether this node avoids being the leader. If {@code on} is true, the node transfers leadership now, and
     * becomes leader again only if no other node can.
     */
    default CompletionStage<Void> avoidLeadership(boolean on) {
        return on ? transferLeadership() : CompletableFuture.completedFuture(null);
    }

    /**
     * Sets whether this node is unfit to lead. It then declines a transfer of leadership and lets others win elections, whatever
     * {@link #avoidLeadership} has set.
     */
    default void setImpaired(boolean on) {}

    /** Tells the log where its members are. Until then, it treats them as {@linkplain MemberTopology#FLAT equal}. */
    default void setTopology(MemberTopology topology) {}

    /** Completes with the position of the last entry in this node's log. It needs no quorum. */
    default CompletionStage<LastEntry> lastEntry() {
        LogStatus status = status();
        return CompletableFuture.completedFuture(new LastEntry(status.term(), status.commitIndex()));
    }

    /** Completes with the time at which a leader created the last entry in this node's log, if that is known. It needs no quorum. */
    default CompletionStage<Optional<Instant>> lastEntryTime() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /** Returns how far this node has got in receiving and applying the log. */
    default CatchUpProgress catchUpProgress() {
        return CatchUpProgress.NONE;
    }

    /**
     * Returns the last command that a snapshot has replaced for lack of space, although {@link MemberTopology#mayDiscard} did
     * not allow it. The result is 0 if that has not happened since the log was opened.
     */
    default long discardedEarly() {
        return 0;
    }

    /**
     * Returns the members that have committed other entries than this node, which only a restored disk can cause. The
     * log replicates nothing to or from them. Listeners are notified when the set changes.
     */
    default Map<NodeId, Divergence> divergences() {
        return Map.of();
    }

    /** Returns whether the member is one of the {@link #divergences}. It is cheap enough for every message. */
    default boolean hasDiverged(NodeId member) {
        return false;
    }

    /** Returns the threads that block when the log's disk stalls. */
    default List<Thread> diskThreads() {
        return List.of();
    }

    /** Returns the threads that append and apply entries, for a watchdog. */
    default List<WatchedThread> watchedThreads() {
        return List.of();
    }

    /** Returns how long the latest flushes took, or null if the log has no disk. */
    default @Nullable FlushTimes flushTimes() {
        return null;
    }

    /** Stops the log. All acknowledged entries are on disk afterwards. */
    CompletionStage<Void> close();
}
