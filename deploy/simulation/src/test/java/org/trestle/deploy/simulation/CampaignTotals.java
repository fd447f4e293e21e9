package org.trestle.deploy.simulation;

import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.trestle.deploy.simulation.loader.Mechanism;

/** Adds up the outcomes of many seeds. */
final class CampaignTotals {
    private final Map<String, Integer> excusedSeeds = new HashMap<>();
    private final Map<String, Integer> excusedViolations = new HashMap<>();
    private final Map<String, Integer> reachingSeeds = new HashMap<>();
    private long failed;
    private long excused;
    private long events;

    void add(Simulator.Outcome outcome) {
        failed += outcome.problems().isEmpty() ? 0 : 1;
        excused += outcome.excuses().isEmpty() ? 0 : 1;
        events += outcome.events();
        outcome.excuses().forEach((name, times) -> {
            excusedSeeds.merge(name, 1, Integer::sum);
            excusedViolations.merge(name, times, Integer::sum);
        });
        outcome.mechanisms().forEach(name -> reachingSeeds.merge(name, 1, Integer::sum));
    }

    boolean hasFailures() {
        return failed > 0;
    }

    List<Mechanism> unreached() {
        return Arrays.stream(Mechanism.values())
                .filter(each -> !reachingSeeds.containsKey(each.name()))
                .toList();
    }

    void print(long firstSeed, long lastSeed) {
        Duration cpu = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
        System.out.printf(
                Locale.ROOT,
                "seeds %d to %d: %d failed, %d with an excuse, %d events checked in %d s of CPU time%n",
                firstSeed,
                lastSeed,
                failed,
                excused,
                events,
                cpu.toSeconds());
        for (Excuse excuse : Excuse.values()) {
            System.out.printf(
                    Locale.ROOT,
                    "  %-26s %6d violations in %5d seeds%n",
                    excuse,
                    excusedViolations.getOrDefault(excuse.name(), 0),
                    excusedSeeds.getOrDefault(excuse.name(), 0));
        }
    }

    void printMechanisms() {
        for (Mechanism mechanism : Mechanism.values()) {
            System.out.printf(
                    Locale.ROOT,
                    "  %-36s reached in %5d seeds%n",
                    mechanism,
                    reachingSeeds.getOrDefault(mechanism.name(), 0));
        }
    }
}
