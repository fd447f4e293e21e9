package org.trestle.runtime.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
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
 * removed. The operation's commits are bound to that epoch, so it cannot continue without the lock. The lock is not
 * reentrant.
 */
public final class DestructiveOperationLock {

    private static final Logger LOG = LoggerFactory.getLogger(DestructiveOperationLock.class);
    private static final String TABLE = LatestStoreWritePosition.TABLE;
    private static final String KEY = "lock";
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

    /** The version of the row that this node has written, and the epoch in which it did. */
    private record Claim(long version, long epoch) {}

    private DestructiveOperationLock() {}

    /**
     * Runs an operation while this node holds the lock. Waits a few seconds for another holder, and then refuses the
     * command. Requires a quorum. Blocks.
     *
     * @param command the command's name, which is shown to an operator whose command is refused
     */
    public static <T> T run(Cluster cluster, String command, Operation<T> operation)
            throws ConsoleException, IOException {
        // The claim is bound too, so that the lock and the operation have the same epoch.
        ListenerRegistration binding = cluster.tables().bindToEpoch(cluster.self());
        Claim claim = null;
        try {
            claim = acquire(cluster, command);
            return operation.run();
        } catch (ConsoleException failure) {
            if (claim != null
                    && failure.getCause() instanceof ClusterUnavailableException
                    && epoch(cluster, cluster.self()) != claim.epoch()) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        "\"" + command
                                + "\" has stopped, because this node was out of contact with the cluster, which has ended its lock. Repeat the command",
                        failure);
            }
            throw failure;
        } finally {
            binding.close();
            if (claim != null) {
                release(cluster, claim.version());
            }
        }
    }

    /**
     * Fails if the calling operation has lost its lock. An operation calls this after a long check, before a destructive
     * step that is not a commit of its own thread. Blocks.
     */
    public static void requireHeld(Cluster cluster) throws ConsoleException {
        Await.done(cluster.tables().commit(Change.of().build()), Await.CHANGE_TIMEOUT);
    }

    /** Returns whether an operation holds the lock, according to this node's state. Does not block. */
    public static boolean isHeld(Cluster cluster) {
        Row row = cluster.tables().get(TABLE, KEY);
        return row != null && nameIfRunning(cluster, Holder.decode(row)) != null;
    }

    private static Claim acquire(Cluster cluster, String command) throws ConsoleException {
        long deadline = System.nanoTime() + MAX_WAIT.toNanos();
        while (true) {
            Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
            Row row = cluster.tables().get(TABLE, KEY);
            Holder holder = row == null ? null : Holder.decode(row);
            String node = holder == null ? null : nameIfRunning(cluster, holder);
            if (holder == null || node == null) {
                long epoch = epoch(cluster, cluster.self());
                byte[] claim = new Holder(cluster.self(), epoch, command).encode();
                Change change = Change.of()
                        .put(TABLE, KEY, claim, row == null ? Change.ABSENT : row.version())
                        .build();
                boolean applied = Await.done(cluster.tables().commit(change), Await.CHANGE_TIMEOUT)
                        .applied();
                Row claimed = cluster.tables().get(TABLE, KEY);
                if (applied && claimed != null) {
                    return new Claim(claimed.version(), epoch);
                }
            } else if (System.nanoTime() - deadline > 0) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        "\"" + holder.command() + "\" is running on " + node + ". Nothing was changed; repeat the"
                                + " command when it has ended, or restart that node if it is not running");
            } else {
                Await.done(
                        new CompletableFuture<Boolean>().completeOnTimeout(true, POLL_MILLIS, TimeUnit.MILLISECONDS),
                        Await.CHANGE_TIMEOUT);
            }
        }
    }

    /** Returns the name of the holder's node, or null if the lock has expired. */
    private static @Nullable String nameIfRunning(Cluster cluster, Holder holder) {
        return cluster.status().peers().stream()
                .filter(peer -> peer.id().equals(holder.node()) && epoch(cluster, peer.id()) == holder.epoch())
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
                                .commit(Change.of().delete(TABLE, KEY, version).build()),
                        Await.CHANGE_TIMEOUT);
                return;
            } catch (ConsoleException failure) {
                LOG.warn("cannot release the lock for destructive operations: {}", failure.getMessage());
            }
        }
    }
}
