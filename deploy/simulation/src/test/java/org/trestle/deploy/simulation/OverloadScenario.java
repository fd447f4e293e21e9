package org.trestle.deploy.simulation;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.cluster.Layout;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.loader.Patches;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.OverloadWorkload;
import org.trestle.deploy.simulation.workload.RoomSender;

/**
 * Offers three nodes three times what their log commits. With an odd seed, users and a gateway flood rooms with messages.
 * With an even one, users flood them with presence, beside a call bridge.
 */
public final class OverloadScenario implements Simulator {
    private static final int OVERLOAD_SECONDS = 7;
    private static final int MAX_QUIET_WAIT_MILLIS = 1_000;

    @Override
    public Outcome run(long seed, String defect, @Nullable Consumer<String> trace) {
        World world = World.begin(seed, trace, defect);
        Patches.reset();
        try {
            run(world, seed % 2 == 1);
        } catch (RuntimeException failure) {
            world.fail("the scenario", failure);
        }
        return new Outcome(seed, List.copyOf(world.problems()), List.of(), Map.of(), 0, world.nanos());
    }

    private static void run(World world, boolean withMessages) {
        SimCluster cluster = new SimCluster(world, "trestle.test", "node", Layout.unlabeled(3));
        OverloadWorkload workload = new OverloadWorkload(
                world, cluster, withMessages, withMessages ? RoomSender::sendMessage : RoomSender::sendPresence);
        int failures = cluster.failures().size();
        int peak = workload.measurePeak();
        int throughput = workload.offer(3 * peak, OVERLOAD_SECONDS);
        if (withMessages && cluster.nodes().stream().noneMatch(SimNode::reportsOverload)) {
            world.fail("no node reports the overload");
        }
        workload.drainBacklog();
        long quietMillis = workload.quiet().stream()
                .mapToLong(RoomSender::longestWaitMillis)
                .max()
                .orElseThrow();
        String measured = throughput + " of " + peak + " stanzas/s; a quiet sender waited " + quietMillis + " ms";
        System.out.println("measured: " + measured);
        if (throughput <= 0.8 * peak || quietMillis > MAX_QUIET_WAIT_MILLIS) {
            world.fail(measured);
        }
        workload.all()
                .filter(sender -> !sender.hasStayed())
                .forEach(sender -> world.fail(sender + " has left its node"));
        if (cluster.failures().size() != failures) {
            world.fail("a node was fenced");
        }
        world.timers().advance(Duration.ofSeconds(12));
        if (cluster.nodes().stream().anyMatch(SimNode::reportsOverload)) {
            world.fail("a node still reports an overload");
        }
    }
}
