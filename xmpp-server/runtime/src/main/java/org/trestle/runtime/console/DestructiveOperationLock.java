package org.trestle.runtime.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Lets only one destructive operation run in the cluster at a time, so that two operations cannot each rely on data
 * that the other one deletes. The lock is a replicated row that is written conditionally, so the Raft log decides
 * between concurrent commands. It expires with its holder's epoch, that is, when that node restarts, is fenced or is
 * removed. The operation's commits are bound to that epoch, so it cannot continue without the lock. Before a
 * step that is not such a commit, the operation {@linkplain #pin pins} the lock. An operation may run others on its own thread.
 */
public final class DestructiveOperationLock {

    private static final Logger LOG = LoggerFactory.getLogger(DestructiveOperationLock.class);
    private static final String TABLE = LatestStoreWritePosition.TABLE;
    private static final String KEY = "lock";

    /** The lock is pinned while this row has the same value as the lock's row. */
    private static final String PIN_KEY = "lock-pin";

    /** The operations of this process. Only it can tell whether the holder of a pinned lock is still running. */
    private static final Set<Holder> RUNNING = ConcurrentHashMap.newKeySet();

    /** The node for which the current thread holds the lock. */
    private static final ThreadLocal<@Nullable NodeId> HELD = new ThreadLocal<>();

    private static final Duration MAX_WAIT = Duration.ofSeconds(10);
    private static final long POLL_MILLIS = 100;
    private static final int RELEASE_ATTEMPTS = 3;

    /** The check and the operation that run under the lock. */
    @FunctionalInterface
    public interface Operation<T> {
        T run() throws ConsoleException, IOException;
    }

    private record Holder(NodeId node, long epoch, String command) {

        static Holder decode(Row row) {
            String[] fields = new String(row.value(), UTF_8).split(" ", 3);
            return new Holder(new NodeId(fields[0]), Long.parseLong(fields[1]), fields[2]);
        }

        byte[] encode() {
            return (node.value() + " " + epoch + " " + command).getBytes(UTF_8);
        }
    }

    /** The version of the row that this node has written, and its content. */
    private record Claim(long version, Holder holder) {}

    private DestructiveOperationLock() {}

    /**
     * Runs an operation while this node holds the lock. Waits a few seconds for another holder, and then refuses the
     * command. Requires a quorum. Blocks.
     *
     * @param command the command's name, which is shown to an operator whose command is refused
     */
    public static <T> T run(Cluster cluster, String command, Operation<T> operation)
            throws ConsoleException, IOException {
        return run(cluster, command, null, operation);
    }

    /**
     * Runs an operation that removes a member. If that member has failed while it had pinned the lock, its removal is the only
     * operation that may proceed.
     */
    public static <T> T run(Cluster cluster, String command, @Nullable NodeId removed, Operation<T> operation)
            throws ConsoleException, IOException {
        return run(cluster, command, removed, MAX_WAIT, operation);
    }

    /** Runs an operation that automation starts on all nodes at once, and that therefore waits longer for its turn. */
    public static <T> T runInTurn(Cluster cluster, String command, Duration maxWait, Operation<T> operation)
            throws ConsoleException, IOException {
        return run(cluster, command, null, maxWait, operation);
    }

    private static <T> T run(
            Cluster cluster, String command, @Nullable NodeId removed, Duration maxWait, Operation<T> operation)
            throws ConsoleException, IOException {
        NodeId outer = HELD.get();
        if (cluster.self().equals(outer)) {
            return operation.run();
        }
        // The claim is bound too, so that the lock and the operation have the same epoch.
        ListenerRegistration binding = cluster.tables().bindToEpoch(cluster.self());
        Claim claim = null;
        try {
            claim = acquire(cluster, command, removed, maxWait);
            HELD.set(cluster.self());
            RUNNING.add(claim.holder());
            return operation.run();
        } catch (ConsoleException failure) {
            if (claim != null
                    && failure.getCause() instanceof ClusterUnavailableException
                    && epoch(cluster, cluster.self()) != claim.holder().epoch()) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        "\"" + command
                                + "\" has stopped, because this node was out of contact with the cluster, which has ended its lock. Repeat the command",
                        failure);
            }
            throw failure;
        } finally {
            HELD.set(outer);
            binding.close();
            if (claim != null) {
                RUNNING.remove(claim.holder());
                release(cluster, claim.version());
            }
        }
    }

    /**
     * Fails if the calling operation has lost its lock, and otherwise keeps the lock from expiring. An operation calls this
     * before a destructive step that is not a commit of its own thread. A mere check would not suffice, because the node could
     * pause after it, and act when another operation already relies on the data. Blocks.
     */
    public static void pin(Cluster cluster) throws ConsoleException {
        // The row is another operation's, or absent, only if the epoch has ended, in which case the commit fails.
        Row lock = cluster.tables().get(TABLE, KEY);
        Change.Builder pin = lock == null ? Change.of() : Change.of().put(TABLE, PIN_KEY, lock.value());
        Await.done(cluster.tables().commit(pin.build()), Await.CHANGE_TIMEOUT);
    }

    /** Releases a lock that this node had pinned when it stopped or lost its quorum. Call it when the node starts serving. */
    public static void releaseAbandoned(Cluster cluster) {
        Row pin = cluster.tables().get(TABLE, PIN_KEY);
        Holder holder = pin == null ? null : Holder.decode(pin);
        if (pin != null && holder != null && holder.node().equals(cluster.self()) && !RUNNING.contains(holder)) {
            cluster.tables()
                    .commit(Change.of().delete(TABLE, PIN_KEY, pin.version()).build())
                    .whenComplete((outcome, failure) -> {
                        if (failure != null) {
                            LOG.warn("cannot release the lock for destructive operations: {}", failure.getMessage());
                        }
                    });
        }
    }

    /** Returns whether an operation holds the lock, according to this node's state. Does not block. */
    public static boolean isHeld(Cluster cluster) {
        Row row = cluster.tables().get(TABLE, KEY);
        return row != null && nameIfRunning(cluster, Holder.decode(row), null) != null;
    }

    private static Claim acquire(Cluster cluster, String command, @Nullable NodeId removed, Duration maxWait)
            throws ConsoleException {
        long deadline = System.nanoTime() + maxWait.toNanos();
        while (true) {
            Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
            Row row = cluster.tables().get(TABLE, KEY);
            Holder holder = row == null ? null : Holder.decode(row);
            Row pin = cluster.tables().get(TABLE, PIN_KEY);
            String node = holder == null
                    ? null
                    : nameIfRunning(cluster, holder, holder.node().equals(removed) ? null : pin);
            if (holder == null || node == null) {
                Holder claim = new Holder(cluster.self(), epoch(cluster, cluster.self()), command);
                Change change = Change.of()
                        .put(TABLE, KEY, claim.encode(), row == null ? Change.ABSENT : row.version())
                        .delete(TABLE, PIN_KEY, pin == null ? Change.ABSENT : pin.version())
                        .build();
                boolean applied = Await.done(cluster.tables().commit(change), Await.CHANGE_TIMEOUT)
                        .applied();
                Row claimed = cluster.tables().get(TABLE, KEY);
                if (applied && claimed != null) {
                    return new Claim(claimed.version(), claim);
                }
            } else if (System.nanoTime() - deadline > 0) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        "\"" + holder.command() + "\" is running on " + node + ". Nothing was changed; repeat the"
                                + " command when it has ended, or restart that node if it is not running"
                                + (pin == null
                                        ? ""
                                        : ". If that node is lost for good, run \"xmpp cluster remove " + holder.node()
                                                + "\""));
            } else {
                Await.done(
                        new CompletableFuture<Boolean>().completeOnTimeout(true, POLL_MILLIS, TimeUnit.MILLISECONDS),
                        Await.CHANGE_TIMEOUT);
            }
        }
    }

    /** Returns the name of the holder's node, or null if the lock has expired. */
    private static @Nullable String nameIfRunning(Cluster cluster, Holder holder, @Nullable Row pin) {
        boolean pinned = pin != null && Holder.decode(pin).equals(holder);
        return cluster.status().peers().stream()
                .filter(peer ->
                        peer.id().equals(holder.node()) && (pinned || epoch(cluster, peer.id()) == holder.epoch()))
                .map(ClusterStatus.Peer::name)
                .findFirst()
                .orElse(null);
    }

    /** Returns a member's current epoch, or 0 if it is not serving. */
    private static long epoch(Cluster cluster, NodeId member) {
        AtomicLong current = new AtomicLong();
        cluster.observe(new ClusterListener() {
                    @Override
                    public void nodeUp(NodeId node, String name, long epoch) {
                        if (node.equals(member)) {
                            current.set(epoch);
                        }
                    }
                })
                .close();
        return current.get();
    }

    private static void release(Cluster cluster, long version) {
        for (int attempt = 1; attempt <= RELEASE_ATTEMPTS; attempt++) {
            // The row is absent if the operation has moved this node to another cluster.
            Row row = cluster.tables().get(TABLE, KEY);
            if (row == null || row.version() != version) {
                return;
            }
            try {
                Await.done(
                        cluster.tables()
                                .commit(Change.of()
                                        .delete(TABLE, KEY, version)
                                        .delete(TABLE, PIN_KEY)
                                        .build()),
                        Await.CHANGE_TIMEOUT);
                return;
            } catch (ConsoleException failure) {
                LOG.warn("cannot release the lock for destructive operations: {}", failure.getMessage());
            }
        }
    }
}
