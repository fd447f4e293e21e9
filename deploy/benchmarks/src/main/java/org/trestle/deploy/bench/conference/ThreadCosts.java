package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload.SecondaryResult;

/** Measures the CPU time per message of the threads that a node has only once, and that therefore limit a cluster. */
final class ThreadCosts {
    /** @param name how the thread's name begins in {@code /proc}, where it follows a parenthesis */
    private record SerialThread(String title, String name) {}

    private static final List<SerialThread> THREADS = List.of(
            new SerialThread("apply thread", "(raft-apply"),
            new SerialThread("Raft thread", "(raft-server"),
            new SerialThread("control thread", "(cluster-control"),
            new SerialThread("store thread", "(store)"));

    private ThreadCosts() {}

    /** Compares two readings of {@link #cpuMicros}. Each result is that of the node on which the thread is busiest. */
    static List<SecondaryResult> between(long[][] before, long[][] after, long messages) {
        List<SecondaryResult> results = new ArrayList<>();
        for (int thread = 0; thread < THREADS.size(); thread++) {
            long busiest = 0;
            for (int node = 0; node < before[thread].length; node++) {
                busiest = Math.max(busiest, after[thread][node] - before[thread][node]);
            }
            double micros = (double) busiest / messages;
            results.add(new SecondaryResult(
                    "saturated, busiest " + THREADS.get(thread).title() + ", CPU µs/message",
                    micros,
                    busiest == 0 ? "" : String.format(Locale.ROOT, "fills a core at %,.0f messages/s", 1e6 / micros),
                    List.of()));
        }
        return results;
    }

    static long[][] cpuMicros(List<Long> nodes) throws IOException {
        long[][] micros = new long[THREADS.size()][nodes.size()];
        for (int thread = 0; thread < THREADS.size(); thread++) {
            for (int node = 0; node < nodes.size(); node++) {
                micros[thread][node] = ResourceUsage.threadMicros(
                        List.of(nodes.get(node)), THREADS.get(thread).name());
            }
        }
        return micros;
    }
}
