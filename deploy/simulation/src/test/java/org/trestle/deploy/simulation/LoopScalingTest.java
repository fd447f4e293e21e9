package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.simulation.cluster.Layout;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.loader.Patches;
import org.trestle.deploy.simulation.runtime.SimLoop;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.deploy.simulation.workload.SteadyWorkload;

/**
 * Counts the hand-offs between threads and the frames between nodes for each kind of stanza, with 2 and with 16 event loops.
 * Every loop has a session, so the counts rise if a barrier visits idle loops, or if the active sessions are spread out.
 */
@Tag("slow")
@Tag("selection")
class LoopScalingTest {
    private static final double MAX_RATIO = 1.25;
    private static final int STANZAS = 200;

    /** The counts of a single run vary by a fifth with its seed. */
    private static final int RUNS = 3;

    /**
     * Limits with two loops. Unlike those of {@code MessageCostTest}, they include acknowledgements and the effect of
     * batching. One more hand-off or frame for every second stanza exceeds them.
     */
    private static final Map<String, Long> MAX_COUNTS = Map.of(
            "frames for ARCHIVED_MESSAGE", 1120L,
            "frames for DIRECT_MESSAGE", 1160L,
            "hand-offs for ROOM_MESSAGE", 1400L,
            "hand-offs for ROOM_PRESENCE", 1800L,
            "hand-offs for ARCHIVED_MESSAGE", 640L,
            "hand-offs for DIRECT_MESSAGE", 480L,
            "hand-offs for BROADCAST_PRESENCE", 1040L,
            "hand-offs for BRIDGE_REQUEST", 680L);

    private static final int ROOM_SIZE = 10;
    private static final Duration INTERVAL = Duration.ofSeconds(1).dividedBy(300);

    @Test
    void sixteenLoopsCostNoMorePerStanzaThanTwo() throws ReflectiveOperationException {
        assertEquals(
                List.of(), Simulator.load(Comparison.class).run(1, "", null).problems());
    }

    /** The entry point inside the simulation's class loader. */
    public static final class Comparison implements Simulator {
        @Override
        public Outcome run(long seed, String defect, @Nullable Consumer<String> trace) {
            List<String> problems = new ArrayList<>();
            IntFunction<World> worlds = run -> World.begin(seed + run, trace, defect);
            Map<String, Long> withTwo = average(worlds, 2, problems);
            average(worlds, 16, problems).forEach((subject, count) -> {
                long base = withTwo.get(subject);
                String measured = subject + ": " + base + " with 2 loops, " + count + " with 16";
                System.out.println("measured: " + measured);
                if (base > MAX_COUNTS.getOrDefault(subject, Long.MAX_VALUE) || count == 0 || count > MAX_RATIO * base) {
                    problems.add(measured);
                }
            });
            return new Outcome(seed, problems, List.of(), Map.of(), 0, 0);
        }

        private static Map<String, Long> average(IntFunction<World> worlds, int loops, List<String> problems) {
            Map<String, Long> counts = new LinkedHashMap<>();
            for (int run = 0; run < RUNS; run++) {
                count(worlds.apply(run), loops, problems)
                        .forEach((subject, count) -> counts.merge(subject, count, Long::sum));
            }
            counts.replaceAll((subject, sum) -> sum / RUNS);
            return counts;
        }

        private static Map<String, Long> count(World world, int loops, List<String> problems) {
            Patches.reset();
            world.loopsPerHost(loops);
            SimCluster cluster = new SimCluster(world, "trestle.test", "node", Layout.unlabeled(3));
            SteadyWorkload workload = new SteadyWorkload(world, cluster, ROOM_SIZE);
            workload.occupyAllLoops();
            Map<String, Long> counts = new LinkedHashMap<>();
            for (SteadyWorkload.Kind kind : SteadyWorkload.Kind.values()) {

                world.timers().advance(Duration.ofSeconds(7)); // The clients acknowledge the previous stanzas.
                long handOffs = handOffs(cluster);
                long frames = frames(cluster);
                workload.send(kind, STANZAS, INTERVAL);
                counts.put("hand-offs for " + kind, handOffs(cluster) - handOffs);
                counts.put("frames for " + kind, frames(cluster) - frames);
            }
            problems.addAll(world.problems());
            return counts;
        }

        private static long handOffs(SimCluster cluster) {
            return cluster.nodes().stream()
                    .flatMap(node -> node.host().loops().stream())
                    .mapToLong(SimLoop::handOffs)
                    .sum();
        }

        private static long frames(SimCluster cluster) {
            return cluster.nodes().stream()
                    .mapToLong(node -> node.transport().frames())
                    .sum();
        }
    }
}
