package org.trestle.deploy.bench.pause;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** Measures the pauses in a process with its own network namespace, so that {@link PowerLoss} cannot change the host's firewall. */
public final class PauseBench {
    public static final String CONDITIONS =
            "The leader serves a user and one of the two connections of a bridge's connector. The fault hits that node, unless the row names"
                    + " only the bridge. Each of the two exchanges 20 messages per second with a partner on another node."
                    + " The user's client resumes, and leaves a silent connection after 4 s. The nodes have their default timeouts.";

    public static final String DIRECT_CONDITIONS =
            "The conditions are those of [the pauses](#pauses), but the bridge has one connection to port 5223 of the leader. It connects to the next node when"
                    + " that connection ends or is silent for 4 s, and resends nothing. A sample fails if the bridge's presence is withdrawn.";

    private static final String NAME = "pauses";

    private PauseBench() {}

    /** @param isDirect whether to measure a direct bridge instead of one behind a connector */
    public static Results measure(Path distribution, Path scratch, int samples, boolean isDirect) throws IOException {
        List<String> command = new ArrayList<>(PowerLoss.isolation());
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Dio.netty.leakDetection.level=disabled",
                "-cp",
                System.getProperty("java.class.path"),
                PauseBench.class.getName(),
                distribution.toString(),
                scratch.toString(),
                Integer.toString(samples),
                Boolean.toString(isDirect)));
        Process child = new ProcessBuilder(command).inheritIO().start();
        if (!ServerProcess.awaitExit(child, TimeUnit.DAYS.toMillis(1)) || child.exitValue() != 0) {
            throw new IOException("the pauses were not measured; they need root, iproute2 and nftables");
        }
        return BenchmarkRunner.read(scratch, NAME);
    }

    /** The arguments are those of {@link #measure}, which alone starts this program. */
    public static void main(String[] arguments) throws IOException {
        Path scratch = Path.of(arguments[1]);
        PowerLoss.restore(); // Finds a missing nft before the nodes start.
        ServerSettings settings = new ServerSettings(false, ServerSettings.Archives.DEFAULT_STORE, 0, 3);
        TrestleXmppServer cluster = new TrestleXmppServer(Path.of(arguments[0]), scratch.resolve(NAME), 3, settings);
        boolean isDirect = Boolean.parseBoolean(arguments[3]);
        List<PauseWorkload> workloads = Stream.of(PauseWorkload.values())
                .filter(each -> each.isDirect() == isDirect)
                .toList();
        Results results =
                new BenchmarkRunner(System.out).interleave(List.of(cluster), workloads, Integer.parseInt(arguments[2]));
        BenchmarkRunner.writeResults(scratch, NAME, results);
        System.exit(0);
    }
}
