package org.trestle.cluster.sim;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.log.StateMachine;
import org.trestle.cluster.transport.PeerTransport;

/**
 * A small Raft implementation without disks or threads. It has terms, elections with pre-vote, replication, snapshots,
 * and single-member changes. It uses only the given transport and timers, so a test controls it through them.
 * Persistent state is kept here by directory and outlives the simulated process.
 *
 * <p>All calls for one log, including those from its transport and timers, must come from one thread.
 */
public final class MemoryEngine implements ReplicatedLogFactory {
    private final Map<Path, MemoryDisk> disks = new HashMap<>();
    private final Random random;
    private int compactAfter = 64;
    private long processes;

    public MemoryEngine(long seed) {
        random = new Random(seed);
    }

    /** Sets the number of entries after which a node takes a snapshot. */
    public void compactAfter(int entries) {
        compactAfter = entries;
    }

    /** Deletes the persistent state of the directory, as if the operator had wiped it. */
    public void wipe(Path directory) {
        disks.remove(directory);
    }

    @Override
    public CompletionStage<ReplicatedLog> open(
            NodeId self,
            Path directory,
            Start start,
            PeerTransport transport,
            StateMachine machine,
            LogTuning tuning,
            Timers timers) {
        MemoryDisk disk = disks.get(directory);
        if (disk == null) {
            if (start == Start.RESUME) {
                return CompletableFuture.failedFuture(new LogException("there is no log in " + directory));
            }
            disk = new MemoryDisk();
            disks.put(directory, disk);
        }
        MemoryLog log = new MemoryLog(
                new MemoryLog.Setting(self, disk, transport, machine, tuning, timers, compactAfter),
                new Random(random.nextLong()),
                processes++);
        log.start(start);
        return CompletableFuture.completedFuture(log);
    }
}
