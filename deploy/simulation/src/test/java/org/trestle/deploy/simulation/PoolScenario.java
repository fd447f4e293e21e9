package org.trestle.deploy.simulation;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.cluster.api.Tables;
import org.trestle.deploy.simulation.cluster.Layout;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.loader.Patches;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.CallHabits;
import org.trestle.deploy.simulation.workload.History;
import org.trestle.deploy.simulation.workload.ModelProgram;
import org.trestle.deploy.simulation.workload.PoolInstanceModel;
import org.trestle.deploy.simulation.workload.PoolWorkload;
import org.trestle.deploy.simulation.workload.ProgramHabits;
import org.trestle.deploy.simulation.workload.RoomServiceModel.NewRooms;
import org.trestle.deploy.simulation.workload.Workload;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.placement.CallPlacementStore;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;

/**
 * One seed in which the instances of a pool, with the habits of real programs, carry calls while they and the nodes fail.
 *
 * <p>A call must be on one instance, an answer must reach the instance that has asked, and a former owner must not be heard. The calls of a
 * failed instance continue or end in time, and the others lose, repeat and delay nothing. A join that was confirmed in the last 250 ms before
 * its machine failed need not continue. Programs with {@code CallHabits} must behave together like a single healthy instance.
 */
final class PoolScenario {
    private static final int EPISODES = 2;
    private static final Duration RECOVERY_TIME = Duration.ofMinutes(10);

    /** No instance is replaced in a node's first 15 s of service. */
    private static final Duration CALM = Duration.ofSeconds(16);

    private static final Duration COMMIT_TIME = Duration.ofMillis(250);
    private static final Duration EXIT_TIME = Duration.ofSeconds(3);
    private static final Duration LOSS_TIME = Duration.ofSeconds(12);
    private static final Duration HANG_TIME = Duration.ofSeconds(22);

    private enum Episode {
        NODE_FAULT,
        CRASH,
        HANG,
        POWER_LOSS,

        /** The instance shares its machine with a node. */
        MACHINE_FAILURE,

        /** The instance keeps running without a network, and returns with the calls in its memory. */
        PARTITION,

        /** All instances lose the cluster, and return within a few seconds of each other. */
        COMMON_OUTAGE,
        DRAIN,
        MOVE,

        /** The users stay in their calls for longer than a placement outlasts its participants. */
        LONG_CALLS,

        /** The rooms stay empty for longer than that. */
        IDLE_ADDRESSES,

        /** The instance answers pings, but refuses or ignores the joins of new calls. */
        BROKEN_PROGRAM,

        /** All kinds of fault overlap, so that only the recovery is checked. */
        OVERLAPPING_FAULTS
    }

    /** The entry point inside the simulation's class loader. */
    public static final class Runner implements Simulator {
        private final List<ProgramHabits> habits = ProgramHabits.all();

        @Override
        public Outcome run(long seed, String defect, @Nullable Consumer<String> trace) {
            try (World world = World.begin(seed, trace, defect)) {
                Patches.reset();
                List<String> injected = new ArrayList<>();
                int events = 0;
                try {
                    // A slow program needs much simulated time, so it gets fewer seeds.
                    boolean isSlow = world.chance(10);
                    ProgramHabits chosen = world.any(habits.stream()
                            .filter(each -> isSlow == each.perStanza().toSeconds() > 0)
                            .toList());
                    events = new PoolScenario(world, chosen, injected).run();
                } catch (RuntimeException failure) {
                    world.fail("the scenario", failure);
                }
                return new Outcome(seed, List.copyOf(world.problems()), injected, Map.of(), events, world.nanos());
            }
        }
    }

    private final World world;
    private final ProgramHabits habits;
    private final CallHabits callHabits;
    private final List<String> injected;
    private final SimCluster cluster;
    private final Faults faults;
    private final PoolWorkload workload;
    private final boolean hasHandover;

    private PoolScenario(World world, ProgramHabits habits, List<String> injected) {
        this.world = world;
        this.habits = habits;
        this.injected = injected;
        History history = new History(world);
        cluster = new SimCluster(world, "trestle.test", "node", Layout.unlabeled(3));
        faults = new Faults(
                world,
                history,
                cluster,
                new Workload(world, history, cluster, null, false, Workload.Bridge.NONE),
                injected);
        hasHandover = world.chance(70);
        injected.add(habits + (hasHandover ? " with" : " without") + " the handover");
        commit(tables -> new ReplicatedCallBridgeStore(tables, new SecureRandom()).setPool(PoolWorkload.NAME, true));
        commit(tables ->
                new ReplicatedCallBridgeStore(tables, new SecureRandom()).setHandover(PoolWorkload.NAME, hasHandover));
        // Further kinds of calls would exceed the rate of a slow program.
        callHabits = isFast() ? CallHabits.any(world) : CallHabits.ONLY_JOINS;
        injected.add(callHabits.toString());
        workload = new PoolWorkload(world, cluster, habits, callHabits, world.chance(70) ? 3 : 2);
    }

    private void commit(Function<Tables, CompletionStage<?>> change) {
        SimNode node = world.any(cluster.nodes());
        CompletableFuture<?> done = CompletableFuture.completedFuture(null)
                .thenComposeAsync(
                        start -> change.apply(node.member().tables()),
                        node.host().worker());
        await("a command completes", RECOVERY_TIME, done::isDone);
        world.timers().advance(Duration.ofMillis(200));
    }

    private int run() {
        Patches.enableDefects();
        awaitRest();
        if (callHabits.storage() != CallHabits.Storage.NONE) {
            workload.rooms().createRooms();
            workload.members().createRooms();
        }
        for (int i = 0; i < EPISODES && world.problems().isEmpty(); i++) {
            workload.joinTogether();
            workload.letUsersComeAndGo(true);
            world.timers().advance(CALM);
            if (i == 0) {
                checkThatNoInstanceIsBlamed();
            }
            Episode episode = world.any(Stream.of(Episode.values())
                    .filter(each -> isFast() || each != Episode.BROKEN_PROGRAM)
                    .toList());
            injected.add(episode.name());
            world.trace(() -> "the episode " + episode + " begins");
            run(episode, world.any(workload.instances()));
            awaitRest();
            workload.members().checkThatRoomsOpen();
        }
        // The rooms and lines must also work after the last episode.
        workload.letUsersComeAndGo(true);
        world.timers().advance(Duration.ofSeconds(8));
        awaitRest();
        return workload.events();
    }

    private boolean isFast() {
        return habits.perStanza().toSeconds() == 0;
    }

    private void run(Episode episode, PoolInstanceModel victim) {
        ModelProgram program = victim.program();
        switch (episode) {
            case NODE_FAULT -> {
                world.after(0, 1_000, workload::joinTogether);
                faults.beginSingleFault();
                await("the fault is over", RECOVERY_TIME, faults::areOver);
            }
            case CRASH -> fail(victim, victim::crash, EXIT_TIME.plus(habits.start()), true);
            // Nothing reveals the hang of a program that ignores pings.
            case HANG -> fail(victim, program::hang, habits.answersPings() ? HANG_TIME : null, true);
            case POWER_LOSS -> fail(victim, program::losePower, LOSS_TIME, true);
            case PARTITION -> fail(victim, () -> program.cutOffFrom(cluster.nodes()), LOSS_TIME, true);
            case MACHINE_FAILURE -> {
                SimNode node = world.any(cluster.nodes());
                fail(
                        victim,
                        () -> {
                            program.losePower();
                            node.cutPower();
                        },
                        LOSS_TIME,
                        false);
                node.restart();
            }
            case COMMON_OUTAGE -> {
                workload.instances().forEach(each -> each.program().cutOffFrom(cluster.nodes()));
                world.timers().advance(world.between(5_000, 15_000));
                workload.instances()
                        .forEach(each ->
                                world.after(0, 3_000, () -> each.program().cutOffFrom(List.of())));
                world.timers().advance(Duration.ofSeconds(3));
            }
            case DRAIN -> drain(victim);
            case MOVE -> move(victim);
            case LONG_CALLS -> {
                workload.letUsersComeAndGo(false);
                world.timers().advance(Duration.ofSeconds(37));
                workload.joinTogether();
            }
            case IDLE_ADDRESSES -> {
                workload.letUsersComeAndGo(false);
                workload.leaveAll();
                world.timers().advance(world.between(35_000, 80_000));
            }
            case BROKEN_PROGRAM -> {
                workload.letUsersComeAndGo(false);
                awaitRest();
                victim.rooms().setNewRooms(world.chance(50) ? NewRooms.REFUSED : NewRooms.IGNORED);
                workload.rooms().beginNewCalls();
                victim.rooms().setNewRooms(NewRooms.CREATED);
            }
            case OVERLAPPING_FAULTS -> overlapFaults();
        }
    }

    private List<PoolWorkload.Stay> staysOn(PoolInstanceModel instance) {
        return workload.present().stream()
                .filter(each -> each.confirmedBy().equals(instance.stream()))
                .toList();
    }

    /** @param limit when the instance's calls must have continued or ended; null if the fault cannot be noticed */
    private void fail(PoolInstanceModel victim, Runnable fault, @Nullable Duration limit, boolean areNodesHealthy) {
        workload.letUsersComeAndGo(false);
        victim.setFailed();
        workload.limitDelay(areNodesHealthy && isFast() ? Duration.ofMillis(500) : null);
        // A confirmation is lost if the instance and its node fail before it is committed. That user must join again.
        List<PoolWorkload.Stay> stays = staysOn(victim).stream()
                .filter(each -> areNodesHealthy || world.nanos() - each.confirmedNanos() > COMMIT_TIME.toNanos())
                .toList();
        String stream = victim.stream();
        fault.run();
        if (limit != null && isFast()) {
            awaitOutcome(
                    stays, stream, areNodesHealthy ? limit : remainingAfterElection(stays, stream, limit), hasHandover);
        }
        workload.letUsersComeAndGo(true);
        world.timers().advance(world.between(0, 8_000));
        workload.limitDelay(null);
        victim.program().recover();
    }

    /**
     * Returns the time that is left for the calls of a failed machine. If the election takes so long that a surviving node fences itself,
     * the cluster has an outage, and the time begins again when the survivors serve.
     */
    private Duration remainingAfterElection(List<PoolWorkload.Stay> stays, String former, Duration limit) {
        List<SimNode> survivors =
                cluster.nodes().stream().filter(SimNode::isReady).toList();
        BooleanSupplier isServing =
                () -> survivors.stream().allMatch(each -> each.member().serving());
        world.timers().advanceUntil(() -> haveLeft(stays, former) || !isServing.getAsBoolean(), limit);
        if (isServing.getAsBoolean()) {
            return Duration.ZERO;
        }
        injected.add("an election that fences the survivors");
        await("the surviving nodes serve again", RECOVERY_TIME, isServing);
        return limit;
    }

    private static boolean haveLeft(List<PoolWorkload.Stay> stays, String former) {
        return stays.stream()
                .allMatch(each ->
                        !each.confirmedBy().equals(former) || !each.removal().isEmpty());
    }

    private void awaitOutcome(List<PoolWorkload.Stay> stays, String former, Duration limit, boolean continues) {
        await("ContinuityRule: " + stays + " leave " + former, limit, () -> haveLeft(stays, former));
        for (PoolWorkload.Stay stay : stays) {
            if (continues ? !stay.removal().isEmpty() : !stay.removal().contains("<reason>")) {
                world.fail("ContinuityRule: " + stay + " has got "
                        + (stay.removal().isEmpty() ? "no removal" : stay.removal()));
            }
        }
    }

    private void setDrain(PoolInstanceModel instance, Drain drain) {
        workload.onDrain();
        commit(tables -> new BridgeDrains(tables).set(PoolWorkload.NAME, instance.name(), drain));
    }

    private boolean hasPlacement(PoolInstanceModel instance) {
        return new CallPlacementStore(cluster.nodes().get(0).member().tables())
                .all(workload.address()).stream()
                        .anyMatch(each -> each.instance().name().equals(instance.name()));
    }

    /** The users of the other instances must notice nothing of the drain and the restart. */
    private void drain(PoolInstanceModel victim) {
        setDrain(victim, Drain.KEEPS_CALLS);
        world.timers().advance(world.between(0, 5_000));
        workload.letUsersComeAndGo(false);
        if (workload.phones().hasCallOn(victim) && !hasPlacement(victim)) {
            world.fail("DrainRule: " + victim.stream() + " counts as drained during a phone call");
        }
        workload.leaveAll();
        await("DrainRule: the calls end", Duration.ofSeconds(isFast() ? 6 : 60), () -> !hasPlacement(victim));
        world.timers().advance(habits.perStanza().multipliedBy(20));
        int joins = victim.joins();
        workload.joinTogether();
        workload.letUsersComeAndGo(true);
        victim.setDisturbed(true);
        victim.crash();
        victim.program().recover();
        world.timers().advance(habits.start().plusSeconds(8));
        if (victim.joins() != joins || hasPlacement(victim)) {
            world.fail("DrainRule: " + victim.stream() + " has got a call");
        }
        setDrain(victim, Drain.NONE);
    }

    /** The calls may move straight back. No message is lost either way, because the owners are alive. */
    private void move(PoolInstanceModel victim) {
        if (!hasHandover) {
            drain(victim);
            return;
        }
        workload.letUsersComeAndGo(false);
        for (PoolInstanceModel each : world.chance(50) ? List.of(victim) : workload.instances()) {
            List<PoolWorkload.Stay> stays = staysOn(each);
            each.setDisturbed(true);
            setDrain(each, Drain.MOVES_CALLS);
            if (isFast()) {
                awaitOutcome(stays, each.stream(), Duration.ofSeconds(7), true);
                await(
                        "MoveRule: " + stays + " lose no message",
                        EXIT_TIME,
                        () -> stays.stream().allMatch(PoolWorkload.Stay::hasAllAnswers));
            }
            world.timers().advance(world.between(0, 4_000));
            setDrain(each, Drain.NONE);
        }
    }

    private void overlapFaults() {
        workload.instances().forEach(PoolInstanceModel::setFailed);
        world.after(0, 12_000, () -> faults.beginEpisode(Theme.ANYTHING));
        for (int i = 0; i < 5; i++) {
            PoolInstanceModel instance = world.any(workload.instances());
            world.after(0, 15_000, () -> {
                switch (world.random().nextInt(4)) {
                    case 0 -> instance.crash();
                    case 1 -> instance.program().hang();
                    case 2 -> instance.program().losePower();
                    default ->
                        instance.program()
                                .cutOffFrom(cluster.nodes().stream()
                                        .filter(node -> world.chance(60))
                                        .toList());
                }
                world.after(500, 12_000, instance.program()::recover);
            });
        }
        world.timers().advance(Duration.ofSeconds(28));
    }

    /** Before the first episode, only wrong passwords and bans have caused refusals. */
    private void checkThatNoInstanceIsBlamed() {
        Pools pools = pools();
        for (PoolInstance instance : pools.instances(workload.address())) {
            if (workload.rooms().visitors().anyMatch(each -> pools.health().hasFailed(instance.session(), each))) {
                world.fail("OutlierRule: a correct refusal counts against " + instance.name());
            }
        }
    }

    private Pools pools() {
        SimNode node = cluster.nodes().get(0);
        return new Pools(
                node.member(), new ConnectorLeases(node.member(), world.timers()), domain -> true, world.timers());
    }

    private boolean areInstancesActive() {
        Pools pools = pools();
        return workload.instances().stream().allMatch(PoolInstanceModel::isWorking)
                && pools.instances(workload.address()).stream()
                                .filter(PoolInstance::isReady)
                                .count()
                        == workload.instances().size();
    }

    /** Waits until everything has recovered, and checks that the instances and the users agree. */
    private void awaitRest() {
        await(
                "the cluster recovers",
                RECOVERY_TIME,
                () -> faults.areOver() && cluster.members().stream().allMatch(SimNode::isReady));
        long deadline = world.nanos() + RECOVERY_TIME.toNanos();
        int calmSeconds = 0;
        while (calmSeconds < (isFast() ? 3 : 20) && world.problems().isEmpty()) {
            workload.instances()
                    .forEach(each -> each.program().recover()); // The operator starts the programs that have exited.
            world.timers().advance(Duration.ofSeconds(1));
            boolean isWhole = areInstancesActive() && workload.areUsersOnline();
            if (isWhole) {
                workload.talk(false);
            }
            String disagreement = isWhole ? workload.disagreement() : "not all instances and users are online";
            calmSeconds = disagreement.isEmpty() ? calmSeconds + 1 : 0;
            if (world.nanos() > deadline) {
                world.fail(disagreement);
            }
        }
        workload.settle();
        workload.talk(true);
    }

    private void await(String goal, Duration limit, BooleanSupplier condition) {
        if (world.problems().isEmpty() && !world.timers().advanceUntil(condition, limit)) {
            world.fail("timed out after " + limit.toMillis() + " ms until " + goal);
        }
    }
}
