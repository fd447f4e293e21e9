package org.trestle.deploy.bench.stress;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.CpuGroups;
import org.trestle.deploy.bench.CpuGroups.Group;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** Runs the {@link NeighborWorkload} in the cgroups that systemd would create for the package's units. */
public final class NeighborBench {
    public static final String CONDITIONS =
            "Three nodes share one slice with the CPU weights of the package. Beside them, "
                    + BusyNeighbors.SPINNERS + " processes spin and " + BusyNeighbors.WRITERS
                    + " write to the same disk, each in its own cgroup. " + NeighborWorkload.ROOMS
                    + " rooms of five exchange "
                    + NeighborWorkload.MESSAGES_PER_SECOND
                    + " archived messages/s for {seconds} s, after a warm-up of {warm-up} s.";

    private NeighborBench() {}

    /** Measures. The working directory must be the root of the checkout. */
    public static Results measure(Path distribution, Path scratch, BenchmarkArguments options) throws IOException {
        int warmUp = options.number("--warm-up", 1, 1);
        int seconds = options.number("--seconds", 1, 1);
        try (CpuGroups groups = new CpuGroups(Path.of("deploy/src/package/systemd"))) {
            // The load generator stays outside this group, so that it does not measure its own starvation.
            Group machine = new Group("machine");
            TrestleXmppServer cluster = NeighborWorkload.cluster(distribution, scratch.resolve("neighbor"));
            cluster.wrapNodes(node -> groups.wrapper(
                    machine, groups.like("trestle.slice", "slice"), groups.like("trestle.service", "node" + node)));
            NeighborWorkload workload = new NeighborWorkload(
                    (slice, name) -> groups.wrapper(machine, new Group(slice), new Group(name)), warmUp, seconds);
            Results results = new BenchmarkRunner(System.out).run(List.of(cluster), List.of(workload), 1);
            results.note("warm-up", warmUp);
            results.note("seconds", seconds);
            return results;
        }
    }
}
