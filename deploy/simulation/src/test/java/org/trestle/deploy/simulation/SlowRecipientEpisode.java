package org.trestle.deploy.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.trestle.cluster.api.NodeId;
import org.trestle.deploy.simulation.Faults.Kind;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.LivenessRule;
import org.trestle.deploy.simulation.workload.SlowRecipient;
import org.trestle.deploy.simulation.workload.SlowRecipientWorkload;
import org.trestle.deploy.simulation.workload.Workload;

/**
 * The episode of {@link Theme#SLOW_RECIPIENT}. It measures the senders while the recipient is healthy, and again while it is slow
 * and nothing else fails. In half of the seeds, it then disturbs a sender whose stanzas still wait.
 */
final class SlowRecipientEpisode {
    /** Advances the time until a condition holds, and fails the run if that takes too long. */
    interface Waiter {
        void await(String goal, BooleanSupplier condition, Supplier<List<String>> obstacles);
    }

    private enum Disturbance {
        MOVE,
        /** The sender stays offline for some seconds. */
        LOST_CONNECTION,
        END_OF_SESSION,
        FAULT_OF_NODE,
        FAULT_OF_STANDBY;

        boolean isFault() {
            return this == FAULT_OF_NODE || this == FAULT_OF_STANDBY;
        }
    }

    /** The faults that take their node's memory away, or move its senders, and that involve no other node. */
    private static final List<Kind> LOSSES_OF_NODE = List.of(Kind.CRASH, Kind.POWER_LOSS, Kind.DRAIN, Kind.UPGRADE);

    private static final Duration CONTROL_TIME = Duration.ofMillis(1_200);
    private static final Duration STANDBY_TIME = Duration.ofMillis(250);

    /** Two outages that are less than a second apart would be a double failure. */
    private static final Duration TIME_BETWEEN_FAULTS = Duration.ofMillis(1_500);

    /** This exceeds the 1 MiB that a journal or a connector's link keeps without an acknowledgement. */
    private static final int BEYOND_WINDOW_BYTES = 1_200 << 10;

    /** This exceeds the 7 MiB that may wait for one connection. */
    private static final int BEYOND_BOUND_BYTES = 10 << 20;

    /** A user of another server may fill only a quarter of a component's queue. */
    private static final int BEYOND_REMOTE_BOUND_BYTES = 3 << 20;

    /** Those bytes use up the other server's rate limit for this long, whoever their recipient is. */
    private static final Duration RATE_LIMIT_RECOVERY = Duration.ofSeconds(10);

    private final World world;
    private final SimCluster cluster;
    private final SlowRecipient.Kind kind;
    private final SlowRecipientWorkload traffic;
    private final SlowRecipient slow;
    private final Faults faults;
    private final List<String> injected;
    private final Waiter waiter;

    SlowRecipientEpisode(
            World world,
            SimCluster cluster,
            SlowRecipient.Kind kind,
            SlowRecipientWorkload traffic,
            Faults faults,
            List<String> injected,
            Waiter waiter) {
        this.world = world;
        this.cluster = cluster;
        this.kind = kind;
        this.traffic = traffic;
        this.slow = traffic.recipient();
        this.faults = faults;
        this.injected = injected;
        this.waiter = waiter;
    }

    /** Advances the time until the recipient is healthy again. */
    void run() {
        injected.add(kind.name());
        List<Disturbance> plan = plan();
        String sender = plan.contains(Disturbance.END_OF_SESSION) ? Workload.FORGETFUL : world.any(traffic.senders());
        if (plan.contains(Disturbance.END_OF_SESSION) && plan.stream().anyMatch(Disturbance::isFault)) {
            traffic.planToLosePresenceOf(sender);
        }
        boolean exceedsBound =
                (kind == SlowRecipient.Kind.STOPPED_GATEWAY || kind == SlowRecipient.Kind.STOPPED_CONNECTOR)
                        && world.chance(15);
        if (exceedsBound) {
            traffic.planToExceedBound();
        }
        measureControl();
        int windowMillis = windowMillis();
        slow.begin();
        traffic.submitBatch(windowMillis + 4_000 + 12_000 * plan.size());
        world.timers().advance(world.between(100, 1_000));
        Runnable restart = kind.isAsleep() ? killNodeOfRecipient() : () -> {};
        if (exceedsBound) {
            injected.add("BEYOND_BOUND");
            exceedBound(sender);
        }
        judge(sender, windowMillis);
        restart.run();
        disturb(sender, plan);
        slow.recover();
        world.timers().advance(world.between(0, 1_000));
        traffic.stop();
    }

    private List<Disturbance> plan() {
        List<Disturbance> plan = new ArrayList<>();
        // The stanzas for a gateway that stays away for long are returned, so none waits.
        if (kind == SlowRecipient.Kind.LONG_ABSENT_GATEWAY || world.chance(40)) {
            return plan;
        }
        if (traffic.senders().contains(Workload.FORGETFUL) && world.chance(35)) {
            plan.add(Disturbance.END_OF_SESSION);
        } else {
            plan.add(anyDisturbance());
        }
        while (plan.size() < 3 && world.chance(40)) {
            plan.add(anyDisturbance());
        }
        return plan;
    }

    private Disturbance anyDisturbance() {
        return world.chance(50)
                ? Disturbance.FAULT_OF_NODE
                : world.any(List.of(Disturbance.MOVE, Disturbance.LOST_CONNECTION, Disturbance.FAULT_OF_STANDBY));
    }

    private int windowMillis() {
        return switch (kind) {
            case LONG_ABSENT_GATEWAY -> 12_000;
            case ABSENT_GATEWAY -> 2_500;
            // The standby adopts a session after 10 s.
            case SLEEPING_PHONE, OWN_SLEEPING_DEVICE -> world.chance(20) ? 11_000 : 2_500;
            // A connector leaves a node that has not acknowledged a stanza for 6 s.
            default -> world.chance(30) ? 7_500 : 2_500;
        };
    }

    private void measureControl() {
        LivenessRule rule = traffic.rule();
        awaitStandbys(cluster.nodes());
        waiter.await("the links to the other server work", traffic.probeLinks(), List::of);
        rule.beginControl();
        traffic.start();
        world.timers().advance(CONTROL_TIME);
        rule.stopMeasuring();
        waiter.await("the control of LivenessRule ends", () -> rule.pending().isEmpty(), rule::pending);
    }

    /** Waits until the cluster has recovered from that, apart from the sleeping session. The result restarts the node. */
    private Runnable killNodeOfRecipient() {
        SimNode node = slow.node();
        Runnable restart = faults.crashUntilRestart(node);
        waiter.await(node + " is declared lost", () -> faults.isLost(node), List::of);
        world.timers().advance(STANDBY_TIME);
        awaitStandbys(cluster.nodes().stream().filter(each -> each != node).toList());
        waiter.await("the senders are connected", traffic::areSendersConnected, List::of);
        waiter.await("the links to the other server work", traffic.probeLinks(), List::of);
        return restart;
    }

    private void awaitStandbys(List<SimNode> nodes) {
        waiter.await(
                nodes + " have a standby",
                () -> nodes.stream()
                        .allMatch(node -> node.isReady() && node.hasValidLease() && node.hasStandbyFor(STANDBY_TIME)),
                List::of);
    }

    private void judge(String sender, int windowMillis) {
        if (!world.problems().isEmpty()) {
            return;
        }
        traffic.beginWindow();
        // The history does not follow the stanzas for a second device.
        if (kind != SlowRecipient.Kind.OWN_SLEEPING_DEVICE && world.chance(15)) {
            injected.add("BEYOND_WINDOW");
            // The other server has no such window, and its user would exceed its quarter of the queue.
            traffic.sendLargeMessages(sender, BEYOND_WINDOW_BYTES / (sender.equals(Workload.REMOTE_USER) ? 2 : 1));
        }
        world.timers().advance(Duration.ofMillis(windowMillis));
        traffic.rule().stopMeasuring();
        waiter.await("LivenessRule is decided", traffic.rule()::isDecided, traffic.rule()::pending);
        traffic.endWindow();
    }

    private void exceedBound(String sender) {
        boolean isRemote = sender.equals(Workload.REMOTE_USER);
        int bytes = isRemote ? BEYOND_REMOTE_BOUND_BYTES : BEYOND_BOUND_BYTES;
        world.timers().advanceUntil(traffic.sendLargeMessages(sender, bytes), Duration.ofSeconds(10));
        if (isRemote) {
            world.timers().advance(RATE_LIMIT_RECOVERY);
        }
    }

    private void disturb(String sender, List<Disturbance> plan) {
        boolean isRecovering = kind.isAsleep();
        SimNode node = traffic.nodeOf(sender);
        Disturbance previous = null;
        for (Disturbance next : plan) {
            if (isRecovering && next.isFault()) {
                awaitRecovery();
            }
            waiter.await("the senders are connected", traffic::areSendersConnected, List::of);
            if (!slow.isSlow() || !world.problems().isEmpty()) {
                return;
            }
            // The stanzas of an ended session stay on its node.
            node = previous == Disturbance.END_OF_SESSION ? node : traffic.nodeOf(sender);
            injected.add(next + "_" + sender);
            world.trace(() -> "the next disturbance is " + next + " of " + sender);
            switch (next) {
                case MOVE -> traffic.breakConnectionOf(sender, 0);
                case LOST_CONNECTION ->
                    traffic.breakConnectionOf(sender, world.random().nextInt(1_000, 5_000));
                case END_OF_SESSION -> traffic.endSession();
                case FAULT_OF_NODE -> fail(node);
                case FAULT_OF_STANDBY -> fail(standbyOf(node));
            }
            world.timers().advance(world.between(300, 1_500));
            waiter.await("the faults end", faults::areOver, List::of);
            isRecovering |= next.isFault();
            previous = next;
        }
    }

    private void awaitRecovery() {
        waiter.await("all members serve", () -> cluster.members().stream().allMatch(SimNode::isReady), List::of);
        waiter.await("the senders are connected", traffic::areSendersConnected, List::of);
        world.timers().advance(TIME_BETWEEN_FAULTS);
        awaitStandbys(cluster.nodes());
    }

    private SimNode standbyOf(SimNode node) {
        NodeId standby = node.member().standbys().standbyOf(node.id());
        return cluster.nodes().stream()
                .filter(each -> each.id().equals(standby))
                .findFirst()
                .orElseThrow();
    }

    /** A session that waits on a standby has no replica, so a fault of that node would be the second one of a failover. */
    private void fail(SimNode node) {
        waiter.await("the sleeping session is adopted", () -> !node.toString().equals(slow.waitingOn()), List::of);
        waiter.await("the adopted session has a replica", () -> !kind.isAsleep() || !hasJustAdopted(node), List::of);
        if (slow.waitingOn() != null || world.chance(50)) {
            faults.beginSingleFault(node, world.any(LOSSES_OF_NODE));
        } else {
            boolean isOfSite = cluster.layout().hasSites() && world.chance(40);
            faults.beginSingleFault(node, world.any(isOfSite ? Kind.OF_SITE : Kind.WITHOUT_SITES));
        }
    }

    private boolean hasJustAdopted(SimNode node) {
        long sinceMicros = world.nanos() / 1_000 - Incidents.REPLICATION_MICROS;
        return cluster.moves().stream()
                .anyMatch(
                        move -> move.wasWaiting() && move.to().equals(node.toString()) && move.micros() > sinceMicros);
    }
}
