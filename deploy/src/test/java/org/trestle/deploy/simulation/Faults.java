package org.trestle.deploy.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.trestle.cluster.api.DiskCondition;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimLoop;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.History;
import org.trestle.deploy.simulation.workload.Workload;

/** Injects the faults. An episode has one fault, or a second one that begins during the failover from the first. */
final class Faults {
    enum Kind {
        CRASH,
        POWER_LOSS,
        PAUSE,
        ISOLATION,
        ONE_WAY_PARTITION,
        BROKEN_LINK,
        SLOW_DISK,
        STALLED_DISK,
        FAILED_DISK,
        TIMED_OUT_COMMITS,
        BUSY_LOOPS,
        CLOCK_STEP,
        DRAIN,
        UPGRADE,
        QUORUM_LOSS;

        /** Returns whether the fault takes its node out of service, or keeps it from answering another node. */
        boolean isOutage() {
            return !Set.of(SLOW_DISK, TIMED_OUT_COMMITS, BUSY_LOOPS, CLOCK_STEP).contains(this);
        }
    }

    record Outage(String node, Kind kind, long fromMicros, long toMicros) {
        /** Returns whether the outage was not planned. */
        boolean isFailure() {
            return kind != Kind.DRAIN && kind != Kind.UPGRADE;
        }

        boolean isCrash() {
            return kind == Kind.CRASH || kind == Kind.POWER_LOSS || kind == Kind.FAILED_DISK;
        }

        boolean overlaps(long from, long to) {
            return fromMicros <= to && toMicros >= from;
        }
    }

    /** The lease, with an allowance for the drift of the clocks and for the time that the node takes to fence itself. */
    private static final String FENCED_AFTER_MILLIS = "2100";

    private final World world;
    private final History history;
    private final SimCluster cluster;
    private final Workload workload;
    private final List<String> injected;
    private final Set<SimNode> affected = new HashSet<>();
    private final Set<SimNode> stopping = new HashSet<>();
    private final List<Outage> outages = new ArrayList<>();
    private int pending;

    Faults(World world, History history, SimCluster cluster, Workload workload, List<String> injected) {
        this.world = world;
        this.history = history;
        this.cluster = cluster;
        this.workload = workload;
        this.injected = injected;
        cluster.onLost((node, index) -> {
            world.trace(() -> "entry " + index + " declares " + node + " lost");
            if (!stopping.contains(node)) {
                history.record("operator", node, EventType.FAILS);
            }
            workload.burst(world.chance(50) ? 5 : 60);
        });
    }

    List<Outage> outages() {
        return outages;
    }

    boolean areOver() {
        return pending == 0;
    }

    void beginEpisode(Theme theme) {
        SimNode first = world.any(cluster.nodes());
        if (theme == Theme.NEW_LOGIN) {
            first = workload.focusOnForgetfulClient();
        } else {
            workload.focusOn(theme == Theme.LAGGING_NODE ? world.any(cluster.nodes()) : first);
        }
        if (world.chance(15)) {
            workload.delayReconnection(world.chance(70) ? 4_000 : 14_000);
        }
        schedule(first, world.any(theme.firstFaults()), 0);
        if (theme == Theme.ANYTHING && world.chance(45)) {
            schedule(world.any(cluster.nodes()), world.any(theme.firstFaults()), world.chance(50) ? 100 : 3_500);
        }
        if (theme == Theme.OVERLOAD) {
            for (int i = 0; i < 10; i++) {
                world.after(200, 1_000, () -> workload.burst(60));
            }
        }
        if (theme == Theme.CRASH_UNDER_LOAD) {
            cluster.nodes().forEach(node -> overload(node, 4_000, () -> {}));
        } else if (world.chance(30)) {
            overload(world.any(cluster.nodes()), 5_000, () -> {});
        }
        int minBreaks = theme == Theme.NEW_LOGIN || theme == Theme.LAGGING_NODE ? 2 : 0;
        for (int breaks = minBreaks + world.random().nextInt(3); breaks > 0; breaks--) {
            pending++;
            world.after(0, 2_500, () -> {
                workload.burst(40);
                world.after(0, 40, () -> {
                    workload.breakConnection();
                    pending--;
                });
            });
        }
    }

    private void schedule(SimNode node, Kind kind, int withinMillis) {
        if (!affected.add(node)) {
            return;
        }
        pending++;

        world.after(0, withinMillis, () -> {
            workload.burst(150);
            world.after(20, 170, () -> {
                workload.burst(world.chance(50) ? 20 : 500);
                begin(kind, node);
            });
        });
    }

    private void begin(Kind kind, SimNode node) {
        injected.add(kind.name());
        if (kind == Kind.ISOLATION) {
            history.record("operator", node, EventType.BEGINS, kind.name(), FENCED_AFTER_MILLIS);
        } else {
            history.record("operator", node, EventType.BEGINS, kind.name());
        }
        long beginMicros = world.nanos() / 1_000;
        Runnable end = () -> {
            if (kind.isOutage()) {
                outages.add(new Outage(node.toString(), kind, beginMicros, world.nanos() / 1_000));
            }
            history.record("operator", node, EventType.ENDS, kind.name());
            workload.burst(world.chance(50) ? 20 : 500);
            affected.remove(node);
            pending--;
        };
        int millis = world.chance(35)
                ? world.random().nextInt(100, 2_400)
                : world.random().nextInt(2_400, 6_500);
        List<SimNode> others =
                cluster.nodes().stream().filter(other -> other != node).toList();
        switch (kind) {
            case CRASH -> crash(node, node::kill, millis, end);
            case POWER_LOSS -> crash(node, node::cutPower, millis, end);
            case PAUSE -> {
                node.host().pause(true);
                later(millis, () -> node.host().pause(false), end);
            }
            case ISOLATION -> partition(List.of(node), others, true, millis, end);
            case ONE_WAY_PARTITION -> {
                boolean isMute = world.chance(50);
                partition(isMute ? List.of(node) : others, isMute ? others : List.of(node), false, millis, end);
            }
            case BROKEN_LINK -> partition(List.of(node), List.of(world.any(others)), true, millis, end);
            case QUORUM_LOSS -> partition(cluster.nodes(), cluster.nodes(), false, millis, end);
            case SLOW_DISK -> {
                node.transport().delayDisk(world.between(10, 200));
                later(millis, () -> node.transport().delayDisk(Duration.ZERO), end);
            }
            case STALLED_DISK -> stallDisk(node, millis, end);
            case FAILED_DISK -> {
                // A node whose log cannot be written halts.
                node.transport().delayDisk(Duration.ofMillis(250));
                world.after(0, 200, () -> crash(node, node::kill, millis, end));
            }
            case TIMED_OUT_COMMITS -> {
                Duration delay = world.between(4_500, 7_000);
                node.host().control().execute(() -> node.member().log().hold(delay));
                later((int) delay.toMillis(), () -> {}, end);
            }
            case BUSY_LOOPS -> overload(node, millis, end);
            case CLOCK_STEP -> {
                node.host().stepWallClock(world.between(-30_000, 30_000));
                later(100, () -> {}, end);
            }
            case DRAIN -> {
                node.drain(true);
                later(millis, () -> node.drain(false), end);
            }
            case UPGRADE -> {
                stopping.add(node);
                node.level(0);
                node.stop(() -> world.after(100, 1_000, () -> {
                    stopping.remove(node);
                    node.restart();
                    end.run();
                }));
            }
        }
    }

    private void later(int millis, Runnable repair, Runnable end) {
        world.after(millis, millis, () -> {
            repair.run();
            end.run();
        });
    }

    private void crash(SimNode node, Runnable failure, int millis, Runnable end) {
        failure.run();
        history.record("operator", node, EventType.FAILS);
        later(millis, node::restart, end);
    }

    private void partition(List<SimNode> from, List<SimNode> to, boolean bothWays, int millis, Runnable end) {
        List<Runnable> repairs = new ArrayList<>();
        for (SimNode sender : from) {
            for (SimNode receiver : to) {
                repairs.add(cluster.fabric().block(sender.id(), receiver.id()));
                if (bothWays) {
                    repairs.add(cluster.fabric().block(receiver.id(), sender.id()));
                }
            }
        }
        Runnable heal = () -> {
            if (world.chance(50)) {
                cluster.nodes().forEach(node -> node.transport().resetConnections());
            }
            repairs.forEach(Runnable::run);
        };
        later(millis, heal, end);
    }

    private void stallDisk(SimNode node, int millis, Runnable end) {
        node.transport().delayDisk(Duration.ofMillis(millis));
        node.host().control().execute(() -> node.member().log().hold(Duration.ofMillis(millis)));
        for (int at = 1_000; at < millis; at += 500) {
            world.after(at, at, () -> node.member().diskCondition(DiskCondition.STALLED));
        }
        Runnable repair = () -> {
            node.transport().delayDisk(Duration.ZERO);
            node.member().diskCondition(DiskCondition.HEALTHY);
        };
        later(millis, repair, end);
    }

    private void overload(SimNode node, int millis, Runnable end) {
        List<SimLoop> loops = node.host().loops();
        loops.forEach(loop -> loop.overload(world.between(0, 40)));
        later(millis, () -> loops.forEach(loop -> loop.overload(Duration.ZERO)), end);
    }
}
