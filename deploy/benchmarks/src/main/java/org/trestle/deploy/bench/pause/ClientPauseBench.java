package org.trestle.deploy.bench.pause;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.runtime.shell.BuildInfo;

/**
 * Measures the pauses of real clients on the machines of {@code DesktopClientsIT}. Each cluster has a process with its own namespaces.
 * They run one after another, because a start needs all cores. Only the long waits with DNS records overlap with the other clusters.
 *
 * <p>Each cluster has its power losses, and then one crash. With only DNS records, each sample has its own cluster, which waits while the
 * others are measured. The component takes part only in the setups that can serve it.
 */
public final class ClientPauseBench {
    public static final String CONDITIONS =
            "Gajim {gajim}, Dino {dino} and a component with @xmpp/component that never pings are idle on one node, and have their default"
                    + " settings. A pause lasts from that node's fault until the client has resumed its session, or the component is"
                    + " connected again. The clients are sent messages meanwhile."
                    + " The nodes have their default timeouts, and HAProxy and keepalived run the shipped examples.";

    /** The name of the result file that each process writes into its directory. */
    public static final String RESULTS = "clients";

    /** The line that each process prints when its machines have started, just before the first fault. */
    public static final String STARTED = "started";

    /** The facts that each process records. */
    public static final List<String> CLIENTS = List.of("gajim", "dino");

    /** After this time, a cluster has recovered from a power loss, and is idle until its clients notice it. */
    private static final long RECOVERY_MILLIS = 6_000;

    private static final String MAIN = "org.trestle.deploy.clients.ClientPauseMeasurement";
    private static final Path TESTS = Path.of("deploy/system-tests/target").toAbsolutePath();

    /** The namespaces are named in a private directory, and all processes end with the first one. */
    private static final List<String> ISOLATION = List.of(
            "unshare",
            "--net",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
            "sh",
            "-ec",
            "ip link set lo up; mkdir -p /run/netns; mount -t tmpfs none /run/netns; \"$@\"; exit",
            "sh");

    private ClientPauseBench() {}

    public static Results measure(Path distribution, Path scratch, int samples) throws IOException {
        Map<Path, Process> runs = new LinkedHashMap<>();
        try {
            for (ClientSetup setup : ClientSetup.values()) {
                // Three minutes for each sample would add up.
                int clusters = setup == ClientSetup.DNS ? samples : 1;
                for (int i = 0; i < clusters; i++) {
                    Path directory = Files.createDirectories(scratch.resolve(RESULTS + runs.size()));
                    Process run = start(distribution, directory, setup, samples / clusters);
                    runs.put(directory, run);
                    awaitStart(run, setup);
                    if (setup == ClientSetup.DNS) {
                        ServerProcess.awaitExit(run, RECOVERY_MILLIS);
                    } else {
                        awaitEnd(run);
                    }
                }
            }
            Results all = new Results();
            all.addServer(
                    TrestleXmppServer.THREE_NODES,
                    BuildInfo.read(distribution.resolve("lib")).version());
            all.note(Results.ROUNDS, samples);
            for (Map.Entry<Path, Process> run : runs.entrySet()) {
                awaitEnd(run.getValue());
                merge(BenchmarkRunner.read(run.getKey(), RESULTS), all);
            }
            return all;
        } finally {
            runs.values().forEach(Process::destroyForcibly);
        }
    }

    /** Java prints its own warnings to the same stream. */
    private static void awaitStart(Process run, ClientSetup setup) throws IOException {
        if (run.inputReader(StandardCharsets.UTF_8).lines().noneMatch(STARTED::equals)) {
            throw new IOException("the machines for \"" + setup.powerLossTitle()
                    + "\" did not start; they need root, and the programs that \"deploy/bench --install\" installs");
        }
    }

    private static void awaitEnd(Process run) throws IOException {
        if (!ServerProcess.awaitExit(run, TimeUnit.DAYS.toMillis(1)) || run.exitValue() != 0) {
            throw new IOException("a measurement of real clients ended without results; its error is printed above");
        }
    }

    private static Process start(Path distribution, Path directory, ClientSetup setup, int powerLosses)
            throws IOException {
        String classPath = String.join(
                File.pathSeparator,
                System.getProperty("java.class.path"),
                TESTS.resolve("test-classes").toString(),
                Files.readString(TESTS.resolve("test.classpath")).strip());
        List<String> command = new ArrayList<>(ISOLATION);
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dtrestle.distribution=" + distribution.toAbsolutePath(),
                "-Dtrestle.prepare=false",
                "-Dtrestle.shipped=true",
                "-cp",
                classPath,
                MAIN,
                directory.toAbsolutePath().toString(),
                setup.name(),
                Integer.toString(powerLosses)));
        return new ProcessBuilder(command)
                .directory(new File("deploy"))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private static void merge(Results part, Results all) {
        CLIENTS.forEach(client -> all.note(client, part.fact(client)));
        for (Results.Row row : part.rows()) {
            row.samples()
                    .forEach((server, samples) ->
                            samples.forEach(sample -> all.add(server, row.title(), row.unit(), sample)));
            row.failures().forEach((server, reason) -> all.fail(server, row.title(), row.unit(), reason));
        }
    }
}
