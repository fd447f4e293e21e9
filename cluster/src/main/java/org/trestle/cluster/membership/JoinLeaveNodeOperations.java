package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.log.CatchUpMonitor;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.takeover.StaleStateGuard;

/**
 * The operations that the membership procedures need from the local node. A membership is the node's ID, key, log and
 * member list in one cluster; joining or leaving starts a new one.
 */
public interface JoinLeaveNodeOperations {

    /** Returns the data directory. Its subdirectory {@code cluster} holds the current membership. */
    Path data();

    /** Returns the node ID of the current membership. */
    NodeId self();

    /** Returns the CA fingerprint of the current membership. */
    String caFingerprint();

    String name();

    NodeAddress cluster();

    NodeAddress client();

    /** Makes this node advertise its cluster port at this address, instead of the one that its host suggests. May block. */
    void advertise(NodeAddress address) throws IOException;

    /** Sets the notice that the status has while this node {@linkplain ClusterStatus#awaitsCluster awaits its cluster}. */
    void waitingReason(String reason);

    ClusterStatus status();

    Tables tables();

    /** Asks the other members whether one runs below {@link org.trestle.cluster.api.Cluster#OLDEST_LEVEL}. Blocks. */
    boolean hasMemberBelowOldestLevel() throws IOException;

    /** Returns the names of all non-empty tables. */
    Set<String> tableNames();

    /**
     * Returns the starting position of the record sequence that this node will use if it leaves the cluster. Records
     * are bulk data that is stored outside the replicated state. Returns null if no record has been committed yet. May
     * block.
     */
    default @Nullable LatestStoreWritePosition forkRecords() throws IOException {
        return null;
    }

    /** See {@link org.trestle.cluster.api.CommittedStoreWriteSink#superseded}. May block. */
    void supersedeRecords() throws IOException;

    /** Returns the log of the current membership. Its methods fail while no membership is open. */
    ReplicatedLog log();

    Timers timers();

    SecureRandom random();

    /** Returns the executor for file I/O. It runs one task at a time, and tasks may block. */
    Executor files();

    /** Sends an RPC to another member, authenticated as a member. */
    CompletionStage<byte[]> callMember(NodeId member, String subject, byte[] body);

    /** Removes a node from the replicated state and releases everything that it owns. */
    CompletionStage<Void> forget(NodeId node);

    /** Completes when this node accepts connections, or fails if it does not within {@code timeout}. */
    CompletionStage<Void> awaitServing(Duration timeout);

    /** Like {@link #awaitServing(Duration)}, but the time in which the node catches up with the log does not count. */
    CompletionStage<Void> awaitServing(Duration timeout, Consumer<String> progress);

    CatchUpMonitor catchUp(Consumer<String> progress);

    /**
     * Fences this node, stops its participation in the current cluster, and discards the in-memory state. Succeeds if
     * the node is already stopped.
     */
    CompletionStage<Void> stop();

    /**
     * Stops this node's participation in the cluster and then applies every entry of its local log, including entries
     * that it does not know to be committed. {@link #tables} returns the resulting state until {@link #stop} is called.
     * The log itself is not modified.
     */
    CompletionStage<Void> recoverFromLocalLog(Consumer<String> progress);

    /** Starts this node as a cluster member, with the identity and log stored in {@code data/cluster}. */
    CompletionStage<Void> start(ReplicatedLogFactory.Start startMode);

    /** Returns whether this node has a quorum and an epoch, even if it {@linkplain #refuseClients refuses clients}. */
    boolean hasValidLease();

    /** Sets whether this node stays out of service although it has a quorum, because its tables are incomplete. */
    void refuseClients(boolean on);

    /** Returns the guard of the current membership, or null while none is open. */
    @Nullable
    StaleStateGuard staleStateGuard();

    /** Returns the other members in the current Raft configuration. */
    Collection<NodeId> others();

    /**
     * Sets a message about this node's membership that the operator sees in every cluster status. Null clears the
     * message.
     */
    void notice(@Nullable String text);
}
