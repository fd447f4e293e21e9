package org.trestle.cluster.api;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The services that a running cluster member offers to the rest of the node. Thread-safe. */
public interface Cluster {
    /**
     * The feature level (cluster protocol version) that adds three behaviors to standby nodes, which store replicas of
     * other nodes' sessions. A standby announces that it accepts replicas. It keeps the sessions that await resumption
     * when it starts a new epoch. It also answers repeated requests for the same session.
     */
    int LEVEL_DURABLE_STANDBY = 4;

    /**
     * The first feature level (cluster protocol version) at which all members run the store, apply the same quotas to
     * the replicated state, and can transfer sessions to another node. Archives, uploads, push, federation and LDAP
     * depend on it.
     */
    int LEVEL_STORE_AND_QUOTAS = 5;

    /**
     * The first feature level (cluster protocol version) at which all members can verify their stored data against each
     * other, and tell an account from an earlier account of the same name.
     */
    int LEVEL_VERIFIED_DATA = 6;

    /**
     * The first feature level (cluster protocol version) at which all members commit a change only if what it has read
     * still holds. The other frames and row encodings of release 1.2.0 depend on it too.
     */
    int LEVEL_READ_CONDITIONS = 8;

    /**
     * The first feature level (cluster protocol version) at which all members hand over calls in a defined order. The
     * other frames and row encodings of release 1.4.0 depend on it too.
     */
    int LEVEL_ORDERED_HANDOVER = 10;

    /** The first feature level at which all members understand the frames and row encodings of release 1.7.0. */
    int LEVEL_DIRECT_BRIDGES = 13;

    /** The first feature level at which all members understand the frames and row encodings of release 1.8.0. */
    int LEVEL_AGREED_CALLS = 14;

    /** The feature level that this release supports. */
    int CURRENT_LEVEL = LEVEL_AGREED_CALLS;

    /**
     * The feature level of the previous release, which is the oldest one that forms a cluster with this one. A node serves
     * only at this level or a higher one.
     */
    int OLDEST_LEVEL = LEVEL_DIRECT_BRIDGES;

    /** The version of the previous release, for operator messages. */
    String PREVIOUS_RELEASE = "1.7.0";

    NodeId self();

    Tables tables();

    ClusterSessionDirectory directory();

    NodeBus bus();

    NodeRpc rpc();

    /** Builds the whole status, for commands and reports. Code that handles stanzas uses {@link #members}. */
    ClusterStatus status();

    /**
     * Returns the members, and which of them are up. They are those that {@link #status} would report at this moment, also
     * within a listener. A node returns the same object until something in it changes, without a lock or an allocation.
     */
    default MemberView members() {
        ClusterStatus status = status();
        return new MemberView(status.self(), status.peers());
    }

    /** Returns the time since the last contact with a member: zero for this node, and null if there was none. */
    default @Nullable Duration sinceHeard(NodeId member) {
        for (ClusterStatus.Peer peer : status().peers()) {
            if (peer.id().equals(member)) {
                return peer.lastHeard();
            }
        }
        return null;
    }

    /** Reports the current state to {@code listener} before returning, and every cluster event afterwards. */
    default ListenerRegistration observe(ClusterListener listener) {
        return () -> {};
    }

    /** Returns the assignment of the standby that takes over this node's sessions if the node is lost. */
    default StandbyAssignment standbys() {
        return StandbyAssignment.NONE;
    }

    /** Returns the sites of the members. */
    default Sites sites() {
        return new Sites(tables());
    }

    /** Returns whether a takeover or a forced recovery has fenced this node. {@link ClusterStatus#notice} then has the remedy. */
    default boolean isSuperseded() {
        return false;
    }

    /** Returns the members from before a takeover that have not rejoined, and may still return with their files. */
    default List<SiteRecovery.FormerMember> formerMembers() {
        return List.of();
    }

    /**
     * Returns the highest feature level that all members have supported at the same time. Each release that extends the
     * cluster protocol adds one. The result can be below {@link #OLDEST_LEVEL} until this node first serves.
     */
    default int level() {
        return CURRENT_LEVEL;
    }

    /** Returns the feature level that a member has recorded for its release, or 0 if it has recorded none. */
    default int levelOf(NodeId member) {
        return level();
    }

    /**
     * Returns whether a member has stopped serving according to the log, and has not begun a new epoch. Its process may
     * answer nevertheless. The result is current only while this node is {@link #serving}.
     */
    default boolean hasEpochEnded(NodeId member) {
        return false;
    }

    /** Returns a fingerprint of the local replicated state for comparison with other nodes. Scans the whole state. */
    StateFingerprint fingerprint();

    /** Returns false from the moment the node fences itself until it regains quorum. Costs one volatile read. */
    boolean serving();

    /**
     * Returns whether the tables and the directory hold the cluster's state, however outdated. Otherwise they are unknown,
     * and no reader may take them for empty. A starting node loads its disk before anything can read it, so this is false only
     * while the node waits for its cluster, joins or leaves one, or cannot tell from its disk that anything was committed.
     */
    default boolean isLoaded() {
        return !isForming();
    }

    /**
     * Returns whether this node has served in its present cluster since it started. Until then, its state may be of any
     * age, so it must neither judge a client's credentials nor pass that state on.
     */
    default boolean hasServed() {
        return !isForming();
    }

    /**
     * Completes with everything that this node's disk holds, for a backup. It needs no quorum, but fails with
     * {@link ClusterUnavailableException} if the disk does not hold the cluster's state.
     */
    default CompletionStage<StateOnDisk> stateOnDisk() {
        return CompletableFuture.completedFuture(StateOnDisk.of(tables().image()));
    }

    /** Completes with the end of this node's log. It needs no quorum. */
    default CompletionStage<LogEnd> logEnd() {
        ClusterStatus status = status();
        return CompletableFuture.completedFuture(new LogEnd(status.term(), status.commitIndex()));
    }

    /**
     * Returns whether this node still has to create or join the cluster of its configured peers. Until then it lacks the
     * cluster's accounts and keys, and must not judge credentials. This ends when the node {@linkplain #onServing serves}.
     */
    default boolean isForming() {
        return false;
    }

    /** Returns whether the configuration lists the nodes of the cluster, which then join it by themselves. */
    default boolean hasConfiguredPeers() {
        return false;
    }

    /**
     * Returns whether this node's lease is valid according to the clock. Unlike {@link #serving}, the result is also
     * false if the process was paused for longer than its lease and has not fenced itself yet. After such a pause,
     * other nodes may already have taken over this node's sessions.
     */
    default boolean hasValidLease() {
        return serving();
    }

    /** Like {@link #hasValidLease}, but also tells whether an expired lease may still be renewed. */
    default LeaseState leaseState() {
        return hasValidLease() ? LeaseState.VALID : LeaseState.ENDED;
    }

    /** Completes on any thread when the lease is no longer {@linkplain LeaseState#IN_DOUBT in doubt}. */
    default CompletionStage<Void> awaitLeaseDecision() {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Sets whether this node takes its sessions back when it recovers from fencing, which is the default. Otherwise its
     * standby gets them. A node that is about to stop must not take them back, because they would end with it.
     */
    default void keepSessionsAfterFencing(boolean keep) {}

    /** Returns how long this node's latest flushes of the log took, or null if it has no log on disk. */
    default @Nullable FlushTimes flushTimes() {
        return null;
    }

    /**
     * Completes with whether this node may deliver stanzas that its unresponsive standby lacks. It may not while only the
     * link between them is broken: this node could be the one to give up its sessions, whose replicas must then be complete.
     */
    default CompletionStage<Boolean> mayContinueWithout(NodeId standby) {
        return CompletableFuture.completedFuture(true);
    }

    /** Returns whether this node hears the member, but the probes of their link fail. Does not block. */
    default boolean isLinkImpaired(NodeId member) {
        return false;
    }

    /** Returns whether this node has given up its clients because of a stalled disk or a broken link. Does not block. */
    default boolean isWithdrawn() {
        return false;
    }

    /**
     * Transfers leadership and avoids becoming leader while {@code on} is true, for a node that is about to stop.
     * Completes when another node has been asked to start an election.
     */
    default CompletionStage<Void> avoidLeadership(boolean on) {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Registers a listener that receives {@code true} when the node starts serving clients, and {@code false} when it
     * has had no quorum for the lease time or leaves the cluster. The listener is called first with the current value
     * and then for each change, in order. It runs on an event loop and must not block.
     */
    ListenerRegistration onServing(Consumer<Boolean> listener);
}
