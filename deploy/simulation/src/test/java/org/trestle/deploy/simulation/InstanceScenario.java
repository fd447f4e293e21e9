package org.trestle.deploy.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.deploy.simulation.cluster.Layout;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.loader.Patches;
import org.trestle.deploy.simulation.runtime.SimLoop;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.AbsentGatewayWorkload;
import org.trestle.deploy.simulation.workload.ConnectorHost;
import org.trestle.deploy.simulation.workload.History;
import org.trestle.deploy.simulation.workload.InstanceWorkload;
import org.trestle.deploy.simulation.workload.Workload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.turn.probe.RelayProbeResult.Outcome;
import org.trestle.xmpp.lease.ConnectorLeases;

/**
 * One seed in which two instances of a call bridge compete for its lease, while their hosts and the nodes fail.
 *
 * <p>Two instances must never both exchange stanzas, no message may arrive after one of its sender's successor, and every request gets an
 * answer or an error. One fault of a node must not change the active instance.
 */
final class InstanceScenario {
    private static final int EPISODES = 3;
    private static final int TAKEOVER_MILLIS = 10_000;

    /** The holder's 15 s on a clock that may be slow, and the standby's login. */
    private static final int TAKEOVER_AFTER_OUTAGE_MILLIS = 19_000;

    private static final int HANG_MILLIS = 20_000;
    private static final int HANDOVER_MILLIS = 1_000;
    private static final int RECOVERY_MILLIS = 90_000;

    /** A healthy cluster has acknowledged a connector's stanza after this time, even if its recipient is absent. */
    private static final Duration ACKNOWLEDGEMENT_TIME = Duration.ofSeconds(1);

    /** A node lets no standby take over in its first 15 s of service. */
    private static final Duration CALM = Duration.ofSeconds(16);

    private enum Episode {
        NODE_FAULT,
        /** No node serves for 20 s. Only a component's session also outlasts a restart of all nodes. */
        CLUSTER_OUTAGE,
        HOST_FAILURE,
        /** The active instance shares its machine with a node. */
        MACHINE_FAILURE,
        /** That machine loses its network, and returns with the stanzas that its node could not pass on. */
        MACHINE_PARTITION,
        /** Both hosts lose the cluster, and the standby returns first. */
        COMMON_OUTAGE,
        PROGRAM_HANG,
        PROGRAM_EXIT,
        SWITCH_OVER,
        /** The operator switches while the active instance's acknowledged messages wait for a gateway. A node may fail afterwards. */
        SWITCH_WITH_WAITING_STANZAS,
        /** All kinds of fault overlap, so that only the safety and the recovery are checked. */
        OVERLAPPING_FAULTS
    }

    /** The entry point inside the simulation's class loader. */
    public static final class Runner implements Simulator {
        @Override
        public Outcome run(long seed, String defect, @Nullable Consumer<String> trace) {
            World world = World.begin(seed, trace, defect);
            Patches.reset();
            List<String> injected = new ArrayList<>();
            try {
                new InstanceScenario(world, injected).run();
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
    private final InstanceWorkload workload;
    private final boolean isComponent;

    /** Null until an episode needs it. */
    private @Nullable AbsentGatewayWorkload gatewayTraffic;

    private InstanceScenario(World world, List<String> injected) {
        this.world = world;
        this.injected = injected;
        History history = new History(world);
        cluster = new SimCluster(world, "trestle.test", "node", Layout.unlabeled(world.chance(20) ? 5 : 3));
        faults = new Faults(
                world,
                history,
                cluster,
                new Workload(world, history, cluster, null, false, Workload.Bridge.NONE),
                injected);
        isComponent = world.chance(50);
        injected.add(isComponent ? "COMPONENT" : "ACCOUNT");
        workload = new InstanceWorkload(world, cluster, isComponent);
    }

    private void run() {
        Patches.enableDefects();
        workload.instances().get(0).start();
        if (world.chance(30)) {
            outageWithoutStandby(awaitActive());
        }
        workload.instances().get(1).start();
        for (int i = 0; i < EPISODES && world.problems().isEmpty(); i++) {
            world.timers().advance(CALM.plus(world.between(0, 5_000)));
            Episode episode = world.any(List.of(Episode.values()));
            injected.add(episode.name());
            world.trace(() -> "the episode " + episode + " begins");
            run(episode, awaitActive());
            awaitActive();
            awaitAnswers();
        }
    }

    private void awaitAnswers() {
        long now = world.nanos();
        if (!world.timers()
                .advanceUntil(() -> workload.unanswered(now).isEmpty(), Duration.ofMillis(RECOVERY_MILLIS))) {
            world.fail("AnsweredRequestRule: neither an answer nor an error for " + workload.unanswered(now));
        }
    }

    private void partitionMachine(ConnectorHost active, ConnectorHost standby) {
        SimNode shared = active.sendingNode(cluster.nodes());
        List<SimNode> others =
                cluster.nodes().stream().filter(each -> each != shared).toList();
        List<Runnable> repairs = new ArrayList<>();
        for (SimNode other : others) {
            repairs.add(cluster.fabric().block(shared.id(), other.id()));
            repairs.add(cluster.fabric().block(other.id(), shared.id()));
        }
        active.cutOffFrom(others);
        standby.cutOffFrom(List.of(shared));
        awaitTakeoverDuringElection(standby, others);
        world.timers().advance(world.between(0, 15_000));
        repairs.forEach(Runnable::run);
        workload.instances().forEach(host -> host.cutOffFrom(List.of()));
    }

    private void run(Episode episode, ConnectorHost active) {
        ConnectorHost standby =
                workload.instances().get(1 - workload.instances().indexOf(active));
        // A service account's program may be pausing for a second between its logins.
        int retryMillis = isComponent ? 0 : 1_000;
        int seen = workload.presence().size();
        switch (episode) {
            case NODE_FAULT, CLUSTER_OUTAGE -> {
                ConnectorHost.Term term = active.term();
                if (episode == Episode.NODE_FAULT) {
                    faults.beginSingleFault();
                } else {
                    interruptCluster(isComponent && world.chance(50));
                }
                if (awaitActive().term() != term) {
                    world.fail("StableInstanceRule: a node's fault has ended " + term);
                }
            }
            case HOST_FAILURE -> {
                Runnable repair = disable(active);
                awaitTakeover(standby, TAKEOVER_MILLIS, seen);
                repair.run();
            }
            case MACHINE_FAILURE -> {
                SimNode node = world.any(cluster.nodes());
                Runnable repair = disable(active);
                node.cutPower();
                awaitTakeoverDuringElection(
                        standby,
                        cluster.nodes().stream().filter(each -> each != node).toList());
                repair.run();
                node.restart();
            }
            case MACHINE_PARTITION -> partitionMachine(active, standby);
            case COMMON_OUTAGE -> interruptBoth(active, standby);
            case PROGRAM_HANG -> {
                active.hang(true);
                awaitTakeover(standby, HANG_MILLIS, seen);
                active.hang(false);
            }
            case PROGRAM_EXIT -> {
                active.restartProgram();
                awaitTakeover(standby, HANDOVER_MILLIS + retryMillis, seen);
            }
            case SWITCH_OVER -> {
                switchTo(standby);
                awaitTakeover(standby, HANDOVER_MILLIS + retryMillis, seen);
            }
            case SWITCH_WITH_WAITING_STANZAS ->
                switchWithWaitingStanzas(active, standby, HANDOVER_MILLIS + retryMillis);
            case OVERLAPPING_FAULTS -> overlapFaults();
        }
    }

    private void switchWithWaitingStanzas(ConnectorHost active, ConnectorHost standby, int takeoverMillis) {
        if (gatewayTraffic == null) {
            gatewayTraffic = new AbsentGatewayWorkload(world, cluster, workload.instances());
        }
        AbsentGatewayWorkload traffic = gatewayTraffic;
        await(
                "the gateway is connected",
                RECOVERY_MILLIS,
                () -> traffic.gateway().term() != null);
        ConnectorHost.Term former = active.term();
        long begin = world.nanos();
        traffic.gateway().cutOffFrom(cluster.nodes());
        traffic.start();
        world.timers().advance(world.between(1_500, 6_000));
        long acknowledged = world.nanos() - ACKNOWLEDGEMENT_TIME.toNanos();
        int seen = workload.presence().size();
        switchTo(standby);
        awaitTakeover(standby, takeoverMillis, seen);
        world.timers().advance(world.between(300, 2_000));
        if (world.chance(50)) {
            faults.beginSingleFault();
            world.timers().advance(world.between(0, 4_000));
        }
        traffic.stop();
        traffic.gateway().cutOffFrom(List.of());
        if (!world.timers()
                .advanceUntil(
                        () -> traffic.undelivered(former, begin, acknowledged).isEmpty(),
                        Duration.ofMillis(RECOVERY_MILLIS))) {
            world.fail("NoLossRule: the gateway lacks the messages " + traffic.undelivered(former, begin, acknowledged)
                    + " of " + former);
        }
    }

    private void interruptBoth(ConnectorHost active, ConnectorHost standby) {
        ConnectorHost.Term term = active.term();
        workload.instances().forEach(host -> host.cutOffFrom(cluster.nodes()));
        world.timers().advance(world.between(7_000, 18_000));
        standby.cutOffFrom(List.of());
        world.timers().advance(world.between(0, 4_000));
        active.cutOffFrom(List.of());
        if (awaitActive().term() != term) {
            world.fail("StableInstanceRule: an outage of both hosts has ended " + term);
        }
    }

    private void interruptCluster(boolean cutsPower) {
        List<Runnable> repairs = new ArrayList<>();
        for (SimNode node : cluster.nodes()) {
            if (cutsPower) {
                node.cutPower();
                repairs.add(node::restart);
            } else {
                cluster.nodes().forEach(other -> repairs.add(cluster.fabric().block(node.id(), other.id())));
            }
        }
        world.timers().advance(Duration.ofSeconds(20));
        repairs.forEach(Runnable::run);
    }

    private void outageWithoutStandby(ConnectorHost only) {
        boolean expires = world.chance(30);
        injected.add(expires ? "LONG_OUTAGE" : "SHORT_OUTAGE");
        world.timers().advance(Duration.ofSeconds(1));
        ConnectorHost.Term term = only.term();
        long begin = world.nanos();
        Runnable repair = disable(only);
        world.timers().advance(expires ? world.between(38_000, 45_000) : world.between(3_000, 20_000));
        long end = world.nanos();
        repair.run();
        if ((awaitActive().term() != term) != expires
                || workload.presence().contains(Presence.Type.UNAVAILABLE) != expires) {
            world.fail("OneLifetimeRule: " + only.term() + " follows " + term + ", and the user has seen "
                    + workload.presence());
        }
        await(
                "the messages of the outage arrive",
                TAKEOVER_MILLIS,
                () -> expires || workload.undelivered(begin, end).isEmpty());
    }

    /** Pauses a host or cuts it off, and returns the repair. */
    private Runnable disable(ConnectorHost host) {
        if (world.chance(50)) {
            host.pause(true);
            return () -> host.pause(false);
        }
        host.cutOffFrom(cluster.nodes());
        return () -> host.cutOffFrom(List.of());
    }

    private void overlapFaults() {
        world.after(0, 12_000, () -> faults.beginEpisode(Theme.ANYTHING));
        for (int i = 0; i < 8; i++) {
            ConnectorHost host = world.any(workload.instances());
            world.after(0, 15_000, () -> {
                switch (world.random().nextInt(5)) {
                    case 0 -> host.restartProgram();
                    case 1 -> switchTo(host);
                    case 2 ->
                        host.cutOffFrom(cluster.nodes().stream()
                                .filter(node -> world.chance(60))
                                .toList());
                    default -> world.after(500, 12_000, disable(host));
                }
            });
        }
        world.timers().advance(Duration.ofSeconds(28));
        workload.instances().forEach(host -> host.cutOffFrom(List.of()));
    }

    private void switchTo(ConnectorHost host) {
        SimNode node = world.any(cluster.nodes());
        SimLoop worker = node.host().worker();
        Timers timers = node.clock().on(worker);
        worker.execute(() -> new ConnectorLeases(node.member(), timers)
                .switchTo(workload.address(), host.name(), timers.now().plusSeconds(10)));
    }

    /** An election that takes so long that a surviving node fences itself is an outage, after which the holder has 15 s to return. */
    private void awaitTakeoverDuringElection(ConnectorHost standby, List<SimNode> survivors) {
        BooleanSupplier isServing =
                () -> survivors.stream().allMatch(each -> each.member().serving());
        await("the standby takes over", TAKEOVER_MILLIS, () -> standby.term() != null || !isServing.getAsBoolean());
        if (standby.term() == null && world.problems().isEmpty()) {
            injected.add("an election that fences the survivors");
            await("the surviving nodes serve again", TAKEOVER_MILLIS, isServing);
            await(
                    "the standby takes over after the outage",
                    TAKEOVER_AFTER_OUTAGE_MILLIS,
                    () -> standby.term() != null);
        }
    }

    private void awaitTakeover(ConnectorHost standby, int millis, int seenPresence) {
        await("the standby takes over", millis, () -> standby.term() != null);
        await(
                "the user sees one instance leave and the other come",
                TAKEOVER_MILLIS,
                () -> workload.presence().stream()
                        .skip(seenPresence)
                        .toList()
                        .equals(List.of(Presence.Type.UNAVAILABLE, Presence.Type.AVAILABLE)));
    }

    /** Waits until the cluster is whole, one instance works, and the other knows that it is not active. */
    private ConnectorHost awaitActive() {
        await(
                "the cluster recovers",
                RECOVERY_MILLIS,
                () -> faults.areOver() && cluster.members().stream().allMatch(SimNode::isReady));
        long since = world.nanos();
        await(
                "exactly one instance is active",
                RECOVERY_MILLIS,
                () -> active().size() == 1 && workload.hasWorkedSince(active().get(0), since));
        return active().get(0);
    }

    private List<ConnectorHost> active() {
        return workload.instances().stream().filter(each -> each.term() != null).toList();
    }

    private void await(String goal, int millis, BooleanSupplier condition) {
        if (!world.timers().advanceUntil(condition, Duration.ofMillis(millis))) {
            world.fail("timed out after " + millis + " ms until " + goal);
        }
    }
}
