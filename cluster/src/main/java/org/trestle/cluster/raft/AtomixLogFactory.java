package org.trestle.cluster.raft;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.LatencyHistogram;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.log.StateMachine;
import org.trestle.cluster.transport.PeerTransport;

/**
 * The replicated log implemented with Atomix Raft 3.1. Entries and votes are on disk before they are acknowledged,
 * records and snapshots have checksums, and snapshots replace old entries about every ten seconds.
 */
public final class AtomixLogFactory implements ReplicatedLogFactory {
    private final Options options;

    /** Creates the engine with the production options. */
    public AtomixLogFactory(MeterRegistry metrics) {
        Timer flushes = LatencyHistogram.timer("cluster.flush.duration", metrics);
        options = new Options(
                8 << 20,
                640 << 10,
                Duration.ofSeconds(90),
                ProcessHalter.PROCESS,
                null,
                () -> new SystemLogDisk(nanos -> flushes.record(nanos, TimeUnit.NANOSECONDS)));
    }

    AtomixLogFactory(Options options) {
        this.options = options;
    }

    /**
     * Options that tests override.
     *
     * @param segmentBytes the size of one log segment file
     * @param entryBytes the maximum size of one entry
     * @param session how long a partitioned node keeps its Raft session
     * @param halt stops the process
     * @param usableSpace supplies the free disk space in bytes; if null, the file system is asked
     * @param disks creates the disk of each log
     */
    record Options(
            int segmentBytes,
            int entryBytes,
            Duration session,
            ProcessHalter halt,
            @Nullable LongSupplier usableSpace,
            Supplier<LogDisk> disks) {}

    @Override
    public CompletionStage<ReplicatedLog> open(
            NodeId self,
            Path directory,
            Start start,
            PeerTransport transport,
            StateMachine stateMachine,
            LogTuning tuning,
            Timers timers) {
        try {
            LogDirectory opened = LogDirectory.open(directory, self, start, options.entryBytes());
            AtomixLog log = new AtomixLog(
                    new AtomixLog.Settings(self, opened, transport, stateMachine, tuning, timers, options));
            return log.start(start).thenApply(done -> log);
        } catch (LogException unusable) {
            return CompletableFuture.failedFuture(unusable);
        }
    }
}
