package org.trestle.deploy.bench.size;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** Runs the {@link SizeWorkload} for the rows of {@code docs/how-to/sizing.md} that fit on one host. */
public final class SizeBench {
    public static final String CONDITIONS =
            "Each node has the heap and the number of event loops of a [recommended configuration](../how-to/sizing.md),"
                    + " but all share the host's cores. Every user has its own account, {contacts} contacts who are online and a room of five, and sends one"
                    + " archived message per minute, to the room or to a contact. After a warm-up of {seconds} s, that is measured for as long before the leader is killed, and again after its users have resumed."
                    + " The users become available in waves of " + SizeWorkload.DEPARTMENTS_AT_ONCE
                    + " departments, so the figures do not cover everybody arriving at once.";

    private static final int NODES = 3;

    private record Configuration(int users, int cores, int heapMib) {}

    private static final List<Configuration> RECOMMENDED =
            List.of(new Configuration(2_000, 2, 512), new Configuration(15_000, 4, 1024));

    private SizeBench() {}

    public static Results measure(Path distribution, Path scratch, BenchmarkArguments options) throws IOException {
        int seconds = options.number("--seconds", 1, 1);
        int department = options.number("--department", 1, 1);
        int maxUsers = options.number("--accounts", RECOMMENDED.getLast().users, 1);
        List<SizeWorkload> workloads = new ArrayList<>();
        for (Configuration each : RECOMMENDED) {
            ServerSettings settings = new ServerSettings(
                    false, ServerSettings.Archives.DEFAULT_STORE, 0, Math.min(each.users, maxUsers), department);
            TrestleXmppServer cluster = new TrestleXmppServer(distribution, scratch.resolve("size"), NODES, settings);
            cluster.addEnvironment(node ->
                    Map.of("TRESTLE_JAVA_OPTS", "-Xmx" + each.heapMib + "m -XX:ActiveProcessorCount=" + each.cores));
            String title = String.format(Locale.ROOT, "%,d users and heaps of %,d MiB", settings.users(), each.heapMib);
            workloads.add(new SizeWorkload(title, cluster, seconds));
        }
        Results results = new BenchmarkRunner(System.out)
                .run(workloads.stream().map(SizeWorkload::cluster).toList(), workloads, 1);
        results.note("contacts", department - 1);
        results.note("seconds", seconds);
        return results;
    }
}
