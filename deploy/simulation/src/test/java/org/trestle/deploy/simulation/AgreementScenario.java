package org.trestle.deploy.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.deploy.simulation.cluster.Layout;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.loader.Patches;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.AgreementWorkload;
import org.trestle.deploy.simulation.workload.History;
import org.trestle.deploy.simulation.workload.RoomBridge;
import org.trestle.deploy.simulation.workload.Workload;

/**
 * One seed in which a direct bridge hosts a call while nodes fail, and while the bridge stays away or loses its memory.
 *
 * <p>Soon after each episode, every user, the cluster and the bridge must agree on whether that user is in the call. No fault of the
 * nodes may end the call, and a call must end when its bridge has stayed away.
 */
final class AgreementScenario {
    private static final int EPISODES = 2;
    private static final Duration RECOVERY = Duration.ofMinutes(5);

    /** A client repeats an unanswered join within 6 s, and speaks as often. */
    private static final Duration SOON = Duration.ofSeconds(20);

    private enum Episode {
        NODE_FAULT,
        RESTART_OF_ITS_NODE,
        NO_QUORUM,
        /** A new process connects before the previous one ends. */
        ROLLING_DEPLOYMENT,
        /** The bridge restarts together with its node. */
        REBOOT,
        /** The bridge loses its node, and returns with its memory after the grace period. */
        LATE_RETURN
    }

    /** The entry point inside the simulation's class loader. */
    public static final class Runner implements Simulator {
        @Override
        public Outcome run(long seed, String defect, @Nullable Consumer<String> trace) {
            World world = World.begin(seed, trace, defect);
            Patches.reset();
            List<String> injected = new ArrayList<>();
            try {
                new AgreementScenario(world, injected).run(seed);
            } catch (RuntimeException failure) {
                world.fail("the scenario", failure);
            }
            return new Outcome(seed, List.copyOf(world.problems()), injected, Map.of(), injected.size(), world.nanos());
        }
    }

    private final World world;
    private final List<String> injected;
    private final SimCluster cluster;
    private final Faults faults;
    private final AgreementWorkload workload;

    private AgreementScenario(World world, List<String> injected) {
        this.world = world;
        this.injected = injected;
        History history = new History(world);
        cluster = new SimCluster(world, "trestle.test", "node", Layout.unlabeled(3));
        Workload none = new Workload(world, history, cluster, null, false, Workload.Bridge.NONE);
        faults = new Faults(world, history, cluster, none, injected);
        RoomBridge.Reconnection reconnection = world.any(List.of(RoomBridge.Reconnection.values()));
        RoomBridge.SelfPing selfPing = world.any(List.of(RoomBridge.SelfPing.values()));
        injected.addAll(List.of(reconnection.name(), selfPing.name()));
        workload = new AgreementWorkload(world, cluster, reconnection, selfPing);
    }

    /** The seed selects the first episode, so that a few seeds cover all. */
    private void run(long seed) {
        Patches.enableDefects();
        List<Episode> all = List.of(Episode.values());
        for (int i = 0; i < EPISODES && world.problems().isEmpty(); i++) {
            Episode episode = i == 0 ? all.get((int) (seed % all.size())) : world.any(all);
            workload.change(true);
            world.timers().advance(world.between(8_000, 12_000));
            workload.change(world.chance(50));
            workload.takeRemovals();
            injected.add(episode.name());
            world.trace(() -> "the episode " + episode + " begins");
            boolean mustContinue = run(episode, workload.nodeOfBridge(), i == 0);
            await(
                    "everybody returns",
                    () -> faults.areOver()
                            && cluster.members().stream().allMatch(SimNode::isReady)
                            && workload.isEverybodyServed());
            workload.change(false);
            world.timers().advance(SOON);
            workload.disagreements().forEach(each -> world.fail("AgreementRule: " + each));
            if (mustContinue && workload.takeRemovals() > 0) {
                world.fail("ContinuityRule: " + episode + " has removed participants");
            }
        }
    }

    /** Returns whether the call must continue. */
    private boolean run(Episode episode, SimNode ofBridge, boolean isFirst) {
        switch (episode) {
            case NODE_FAULT -> faults.beginSingleFault();
            case RESTART_OF_ITS_NODE -> restart(ofBridge);
            case NO_QUORUM -> {
                List<Runnable> repairs = new ArrayList<>();
                for (SimNode node : cluster.nodes()) {
                    cluster.nodes()
                            .forEach(other -> repairs.add(cluster.fabric().block(node.id(), other.id())));
                }
                world.timers().advance(world.between(20_000, 70_000));
                repairs.forEach(Runnable::run);
            }
            case ROLLING_DEPLOYMENT -> {
                Runnable endPrevious = workload.startProgram();
                world.timers().advance(world.between(100, 5_000));
                endPrevious.run();
                return false;
            }
            case REBOOT -> {
                ofBridge.cutPower();
                workload.cutOffBridge(true);
                world.timers().advance(world.between(5_000, 30_000));
                ofBridge.restart();
                workload.startProgram().run();
                return false;
            }
            case LATE_RETURN -> {
                ofBridge.cutPower();
                workload.cutOffBridge(true);
                world.timers().advance(world.between(5_000, 8_000));
                ofBridge.restart();
                // Twice the length of this outage, and of one in the previous episode, is added to the grace period.
                Duration limit = CallBridges.DEFAULT_GRACE_PERIOD.plusSeconds(isFirst ? 45 : 200);
                if (!world.timers().advanceUntil(() -> !workload.isAnybodyInside(), limit)) {
                    world.fail("GraceRule: a user is still in the call after the grace period");
                }
                world.timers().advance(world.between(0, 10_000));
                workload.cutOffBridge(false);
                return false;
            }
        }
        return true;
    }

    private void restart(SimNode node) {
        boolean[] hasStopped = {false};
        if (world.chance(50)) {
            node.stop(() -> hasStopped[0] = true);
            await("the node stops", () -> hasStopped[0]);
        } else {
            node.kill();
        }
        world.timers().advance(world.between(5_000, 100_000));
        node.restart();
    }

    private void await(String goal, BooleanSupplier condition) {
        if (!world.timers().advanceUntil(condition, RECOVERY)) {
            world.fail("this did not happen in time: " + goal);
        }
    }
}
