package org.trestle.deploy.simulation.cluster;

import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.trestle.base.time.Timers;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.log.StateMachine;
import org.trestle.cluster.sim.MemoryEngine;
import org.trestle.cluster.sim.OrderedLog;
import org.trestle.cluster.transport.SuspendableTransport;
import org.trestle.deploy.simulation.runtime.SimHost;
import org.trestle.deploy.simulation.runtime.SimTransport;
import org.trestle.deploy.simulation.runtime.World;

/** The log of {@link Engine#STAND_IN}. It has no disk, so a slow disk delays its messages instead. */
final class StandInLog implements NodeLog {
    /** The engine retries a command indefinitely, and {@link OrderedLog} applies the timeout. */
    private static final LogTuning TUNING = new LogTuning(
            LogTuning.LAN.election(),
            LogTuning.LAN.heartbeatInterval(),
            Duration.ofMillis(250),
            Duration.ofHours(1),
            1 << 26);

    private final World world;
    private final MemoryEngine engine;
    private final SimHost host;
    private final SimTransport transport;
    private final boolean isWitness;
    private OrderedLog log;
    private boolean isPassingLeadership;

    StandInLog(World world, MemoryEngine engine, SimNode node) {
        this.world = world;
        this.engine = engine;
        host = node.host();
        transport = node.transport();
        isWitness = node.placement().witness();
    }

    @Override
    public ReplicatedLog open(Start start, StateMachine state, BooleanSupplier isSuspended, Timers timers) {
        SuspendableTransport raft = new SuspendableTransport(transport.standIn(), isSuspended);
        ReplicatedLog opened = engine.open(transport.self(), Path.of(host.name()), start, raft, state, TUNING, timers)
                .toCompletableFuture()
                .join();
        log = new OrderedLog(opened, timers, host.control(), LogTuning.LAN.submit());
        if (isWitness) {
            log.onChange(status -> passLeadershipOn());
        }
        return log;
    }

    /** A witness leads only until another member has its newest entries, as with Atomix. */
    private void passLeadershipOn() {
        if (!isPassingLeadership && log.status().leading()) {
            isPassingLeadership = true;
            host.control()
                    .execute(() -> log.transferLeadership().whenComplete((done, failure) -> {
                        isPassingLeadership = false;
                        passLeadershipOn();
                    }));
        }
    }

    @Override
    public void delayDisk(Duration delay) {
        transport.delayStandIn(delay);
    }

    @Override
    public void stallDisk(Duration time) {
        delayDisk(time);
        holdCommands(time);
        world.timers().after(time, () -> delayDisk(Duration.ZERO));
    }

    @Override
    public void holdCommands(Duration time) {
        host.control().execute(() -> log.hold(time));
    }
}
