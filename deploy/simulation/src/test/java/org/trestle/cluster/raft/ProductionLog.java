package org.trestle.cluster.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.trestle.base.time.Timers;
import org.trestle.cluster.liveness.LeaseTiming;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.log.StateMachine;
import org.trestle.cluster.transport.SuspendableTransport;
import org.trestle.deploy.simulation.cluster.NodeLog;
import org.trestle.deploy.simulation.loader.Patches;
import org.trestle.deploy.simulation.runtime.SimHost;
import org.trestle.deploy.simulation.runtime.SimTransport;
import org.trestle.deploy.simulation.runtime.World;

/** The engine that a real node runs, with its default timeouts and real files, in a simulated process. */
public final class ProductionLog implements NodeLog {
    // Atomix allocates its buffers by these sizes, so they are smaller than in production.
    private static final int SEGMENT_BYTES = 1 << 20;
    private static final int ENTRY_BYTES = 96 << 10;

    private final World world;
    private final SimHost host;
    private final SimTransport transport;
    private final HostedLogDisk disk;
    private AtomixLog log;

    public ProductionLog(World world, SimHost host, SimTransport transport) {
        this.world = world;
        this.host = host;
        this.transport = transport;
        disk = new HostedLogDisk(world, host);
    }

    @Override
    public ReplicatedLog open(Start start, StateMachine state, BooleanSupplier isSuspended, Timers timers) {
        AtomixLogFactory.Options options = new AtomixLogFactory.Options(
                SEGMENT_BYTES,
                ENTRY_BYTES,
                Duration.ofSeconds(90),
                reason -> world.fail(host.name() + " halts: " + reason),
                () -> Long.MAX_VALUE,
                () -> disk);
        Path directory = world.directory().resolve(host.name());
        LogTuning tuning = LogTuning.LAN.forLease(LeaseTiming.LAN.lease());
        SuspendableTransport raft = new SuspendableTransport(transport, isSuspended);
        CompletableFuture<ReplicatedLog> opened = new AtomixLogFactory(options)
                .open(transport.self(), directory, start, raft, state, tuning, timers)
                .toCompletableFuture();
        host.raft().runUntil(opened::isDone);
        log = (AtomixLog) opened.join();
        world.onClose(() -> abandon(false));
        return log;
    }

    @Override
    public void delayDisk(Duration delay) {
        disk.delay(delay);
        host.applier().overload(delay);
    }

    @Override
    public void stallDisk(Duration time) {
        disk.stall(time);
    }

    @Override
    public void holdCommands(Duration time) {
        world.timers().after(time, Patches.loseCommandsOf(host));
    }

    @Override
    public void abandon(boolean hasLostPower) {
        if (disk.isClosed()) {
            return;
        }
        if (hasLostPower) {
            disk.loseUnflushedEntries();
        }
        CompletableFuture<Void> closed = new CompletableFuture<>();
        host.worker().runNow(() -> log.finish(closed));
        closed.join();
    }
}
