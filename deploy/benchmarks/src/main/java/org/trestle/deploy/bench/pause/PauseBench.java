package org.trestle.deploy.bench.pause;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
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

    private static final String NAME = "pauses";

    private PauseBench() {}

    public static Results measure(Path distribution, Path scratch, int samples) throws IOException {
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
                Integer.toString(samples)));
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
        Results results = new BenchmarkRunner(System.out)
                .interleave(List.of(cluster), List.of(PauseWorkload.values()), Integer.parseInt(arguments[2]));
        BenchmarkRunner.writeResults(scratch, NAME, results);
        System.exit(0);
    }
}
