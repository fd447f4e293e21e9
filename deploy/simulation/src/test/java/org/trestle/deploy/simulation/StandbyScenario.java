package org.trestle.deploy.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.SystemTimers;
import org.trestle.bridge.connector.SimulatedConnector;
import org.trestle.deploy.simulation.cluster.Engine;
import org.trestle.deploy.simulation.cluster.Layout;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.loader.Patches;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.ModelProgram;
import org.trestle.deploy.simulation.workload.ProgramHabits;
import org.trestle.deploy.simulation.workload.ProgramHabits.Waiting;
import org.trestle.deploy.simulation.workload.StandbyWorkload;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;

/**
 * One combination of a program's habits and a fault, with two instances behind real connectors. The seed is the index of the combination.
 * The bounds are those that {@code reference/connector.md} states.
 */
final class StandbyScenario {
    private static final Duration LONG_TIME = Duration.ofMinutes(10);

    /** The time for the lease's commits, and for the user's next message. */
    private static final Duration TAKEOVER_TIME = Duration.ofSeconds(3);

    /** A program may get this many pings before the user's message, and the user sends one message per four stanzas. */
    private static final int STANZAS_UNTIL_REPLY = 8;

    enum Fault {
        CRASH,
        CRASH_WITH_HUNG_STANDBY,
        POWER_LOSS,
        HANG,
        SWITCH,
        SWITCH_TO_HUNG_STANDBY,
        SWITCH_TO_EXITED_STANDBY,
        /** No fault: the active program gets 30 messages at once. */
        BACKLOG,
        /** No fault: the standby waits for three times as long as an active stream would, and then takes over. */
        LONG_WAIT,
        /** The only program starts for the first time while no node is reachable. */
        FIRST_START_IN_OUTAGE,
        /** Both programs do so. */
        FIRST_START_OF_PAIR_IN_OUTAGE,
        /** The only program restarts while no node is reachable. */
        RESTART_IN_OUTAGE;

        boolean isStartInOutage() {
            return this == FIRST_START_IN_OUTAGE || this == FIRST_START_OF_PAIR_IN_OUTAGE || this == RESTART_IN_OUTAGE;
        }
    }

    record Combination(ProgramHabits habits, Fault fault) {
        static List<Combination> all() {
            List<Combination> all = new ArrayList<>();
            for (ProgramHabits habits : ProgramHabits.all()) {
                for (Fault fault : Fault.values()) {
                    // In these cases, no instance is left, or the hang cannot be noticed. A single instance fails too.
                    boolean isHopeless = (fault == Fault.HANG && !habits.answersPings())
                            || ((fault == Fault.CRASH_WITH_HUNG_STANDBY || fault == Fault.RESTART_IN_OUTAGE)
                                    && habits.returnDelay() == null
                                    && habits.waiting() != Waiting.CANNOT_WAIT);
                    // A program's speed does not affect its wait.
                    boolean isRedundant = fault == Fault.LONG_WAIT
                            && (!habits.start().isZero() || habits.perStanza().toSeconds() > 0);
                    if (!isHopeless && !isRedundant) {
                        all.add(new Combination(habits, fault));
                    }
                }
            }
            return all;
        }
    }

    /** The entry point inside the simulation's class loader. */
    public static final class Runner implements Simulator {
        private final List<Combination> combinations = Combination.all();

        @Override
        public Outcome run(long seed, String defect, @Nullable Consumer<String> trace) {
            Combination combination = combinations.get((int) (seed % combinations.size()));
            try (World world = World.begin(seed, trace, defect)) {
                Patches.reset();
                world.trace(combination::toString);
                try {
                    new StandbyScenario(world, combination.habits).run(combination.fault);
                } catch (RuntimeException failure) {
                    world.fail("the scenario", failure);
                }
                return new Outcome(
                        seed,
                        List.copyOf(world.problems()),
                        List.of(combination.toString()),
                        Map.of(),
                        1,
                        world.nanos());
            }
        }
    }

    private final World world;
    private final ProgramHabits habits;
    private final SimCluster cluster;
    private final StandbyWorkload workload;

    private StandbyScenario(World world, ProgramHabits habits) {
        this.world = world;
        this.habits = habits;
        cluster = new SimCluster(world, "trestle.test", "node", Layout.unlabeled(3), Engine.STAND_IN);
        workload = new StandbyWorkload(world, cluster, habits);
    }

    private void run(Fault fault) {
        Patches.enableDefects();
        ModelProgram active = workload.startInstance("first");
        if (fault.isStartInOutage()) {
            startInOutage(fault, active);
            return;
        }
        awaitCurrentReply();
        // The same crash without a standby shows what a pair must not exceed.
        Duration single = LONG_TIME;
        boolean returns = habits.returnDelay() != null || habits.waiting() == Waiting.CANNOT_WAIT;
        if (returns && (fault == Fault.CRASH || fault == Fault.CRASH_WITH_HUNG_STANDBY)) {
            single = outageAfter(active::crash, LONG_TIME);
            awaitCurrentReply();
        }
        ModelProgram standby = workload.startInstance("second");
        world.timers().advance(world.between(16_000, 26_000));
        // The connector tries once whether a program that cannot wait is quiet.
        if (active.brokenStreams() > 0
                || standby.brokenStreams() > (habits.waiting() == Waiting.LEAVES_OR_TALKS ? 1 : 0)) {
            world.fail("HarmlessStandbyRule: a stream has ended without a fault");
        }

        long begin = world.nanos();
        world.trace(() -> fault + " begins");
        inject(fault, active, standby, single.plus(TAKEOVER_TIME).plus(stanzaTime()));
        long end = world.nanos();
        awaitCurrentReply();
        String session = holder();
        world.timers().advance(Duration.ofSeconds(45));
        awaitCurrentReply();
        if (!session.equals(holder())) {
            world.fail("StableInstanceRule: the lease has moved again after the recovery");
        }
        if (habits.answersPings()
                && fault != Fault.POWER_LOSS
                && fault != Fault.LONG_WAIT
                && !workload.unanswered(begin, end).isEmpty()) {
            world.fail("AnsweredMessageRule: neither a reply nor an error for " + workload.unanswered(begin, end));
        }
    }

    private void startInOutage(Fault fault, ModelProgram first) {
        List<ModelProgram> programs = fault == Fault.FIRST_START_OF_PAIR_IN_OUTAGE
                ? List.of(first, workload.startInstance("second"))
                : List.of(first);
        if (fault == Fault.RESTART_IN_OUTAGE) {
            awaitCurrentReply();
            first.crash();
            world.timers().advance(Duration.ofMillis(500));
        }
        programs.forEach(each -> each.cutOffFrom(cluster.nodes()));
        world.timers().advance(world.between(26_000, 40_000));
        Duration newStream =
                habits.waiting() == Waiting.GOES_DEAF ? SimulatedConnector.TIMEOUTS.start() : Duration.ZERO;
        outageAfter(
                () -> programs.forEach(each -> each.cutOffFrom(List.of())),
                bound().plusSeconds(10).plus(newStream).plus(stanzaTime()));
        world.timers().advance(Duration.ofSeconds(45));
        expectNoInterruption(() -> world.timers().advance(Duration.ofSeconds(45)));
        if (programs.size() == 1 && habits.waiting() == Waiting.FOREVER && first.brokenStreams() > 0) {
            world.fail("HarmlessStandbyRule: the stream of a program that has waited patiently was ended");
        }
    }

    private void inject(Fault fault, ModelProgram active, ModelProgram standby, Duration single) {
        switch (fault) {
            case CRASH -> outageAfter(active::crash, single.compareTo(bound()) < 0 ? single : bound());
            case CRASH_WITH_HUNG_STANDBY -> {
                standby.hang();
                outageAfter(active::crash, single);
            }
            case POWER_LOSS -> outageAfter(active::losePower, bound().plusSeconds(10));
            case HANG ->
                outageAfter(
                        active::hang, bound().plusSeconds(17).plus(stanzaTime().multipliedBy(2)));
            case SWITCH -> {
                boolean isControlled = habits.waiting() == Waiting.CANNOT_WAIT;
                Duration stopTime = isControlled ? world.between(0, 14_000) : Duration.ZERO;
                String former = holder();
                active.stopsWithin(stopTime);
                requestSwitch(LONG_TIME);
                await("the standby replies", bound().plus(stanzaTime()).plus(stopTime), () -> {
                    boolean overlaps = isControlled && active.isEnabled() && !holder().equals(former);
                    if (overlaps) {
                        world.fail("SingleProgramRule: the lease has ended while its controlled program still runs");
                    }
                    return overlaps || lastReplier().equals(standby.name());
                });
            }
            case SWITCH_TO_HUNG_STANDBY -> refuseSwitch(standby::hang);
            case SWITCH_TO_EXITED_STANDBY -> refuseSwitch(standby::breakDown);
            case LONG_WAIT -> {
                expectNoInterruption(() -> world.timers().advance(Duration.ofMinutes(3)));
                if (standby.brokenStreams() > (habits.waiting() == Waiting.LEAVES_OR_TALKS ? 1 : 0)
                        || standby.isOnline() != (habits.waiting() == Waiting.LEAVES)
                                && habits.waiting() != Waiting.LEAVES_OR_TALKS) {
                    world.fail("HarmlessStandbyRule: the standby was interrupted, or has not settled");
                }
                outageAfter(active::losePower, bound().plusSeconds(10));
            }
            case FIRST_START_IN_OUTAGE, FIRST_START_OF_PAIR_IN_OUTAGE, RESTART_IN_OUTAGE ->
                throw new IllegalArgumentException(fault + " needs no running pair");
            case BACKLOG ->
                expectNoInterruption(() -> {
                    for (int i = 0; i < 30; i++) {
                        workload.send();
                    }
                    world.timers().advance(Duration.ofSeconds(1));
                });
        }
    }

    /** Returns how long a standby may need to serve, once it is invited. */
    private Duration bound() {
        Duration returnDelay = habits.returnDelay() == null ? Duration.ZERO : habits.returnDelay();
        Duration arrival = switch (habits.waiting()) {
            // While a standby starts, a restarted instance may get the lease and begin its own start.
            case FOREVER, STAYS_OFFLINE -> habits.start().compareTo(returnDelay) < 0 ? Duration.ZERO : returnDelay;
            case LEAVES, LEAVES_OR_TALKS -> returnDelay;
            case GOES_DEAF ->
                SimulatedConnector.TIMEOUTS
                        .start()
                        .dividedBy(answersAtOnce() ? 10 : 1)
                        .plus(returnDelay);
            case CANNOT_WAIT -> Duration.ofSeconds(2);
        };
        return TAKEOVER_TIME.plus(arrival).plus(habits.start()).plus(stanzaTime());
    }

    private boolean answersAtOnce() {
        return habits.start().plus(habits.perStanza()).toSeconds() == 0;
    }

    private Duration stanzaTime() {
        return habits.perStanza().multipliedBy(STANZAS_UNTIL_REPLY);
    }

    private void refuseSwitch(Runnable disableStandby) {
        expectNoInterruption(() -> {
            disableStandby.run();
            requestSwitch(Duration.ofSeconds(30));
            world.timers().advance(Duration.ofSeconds(35));
        });
    }

    private void expectNoInterruption(Runnable event) {
        String session = holder();
        int errors = workload.errors();
        event.run();
        awaitCurrentReply();
        if (!session.equals(holder()) || workload.errors() != errors) {
            world.fail("HarmlessStandbyRule: the healthy instance was interrupted");
        }
    }

    /** Returns the time until a message that is sent after the fault gets a reply. */
    private Duration outageAfter(Runnable fault, Duration limit) {
        long begin = world.nanos();
        fault.run();
        awaitReplyToMessageAfter(begin, limit);
        return Duration.ofNanos(world.nanos() - begin);
    }

    private void awaitCurrentReply() {
        awaitReplyToMessageAfter(world.nanos(), LONG_TIME);
    }

    private void awaitReplyToMessageAfter(long nanos, Duration limit) {
        List<StandbyWorkload.Reply> replies = workload.replies();
        await(
                "an instance replies",
                limit,
                () -> !replies.isEmpty() && replies.get(replies.size() - 1).sentNanos() > nanos);
    }

    private String lastReplier() {
        return workload.replies().get(workload.replies().size() - 1).instance();
    }

    private void requestSwitch(Duration timeout) {
        SimNode node = world.any(cluster.nodes());
        SystemTimers timers = new SystemTimers(node.host().worker());
        node.host()
                .worker()
                .execute(() -> new ConnectorLeases(node.member(), timers)
                        .switchTo(workload.address(), "", timers.now().plus(timeout)));
    }

    private String holder() {
        Lease.Holder holder = new ConnectorLeases(cluster.nodes().get(0).member(), world.timers())
                .of(workload.address())
                .holder();
        return holder == null ? "" : holder.session();
    }

    private void await(String goal, Duration limit, BooleanSupplier condition) {
        if (world.problems().isEmpty() && !world.timers().advanceUntil(condition, limit)) {
            world.fail("ServiceTimeRule: timed out after " + limit.toMillis() + " ms until " + goal);
        }
    }
}
