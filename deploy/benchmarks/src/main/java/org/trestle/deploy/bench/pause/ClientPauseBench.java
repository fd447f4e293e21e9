package org.trestle.deploy.bench.pause;

import java.io.File;
import java.io.IOException;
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
 * They mostly wait for timers, so they run at the same time.
 */
public final class ClientPauseBench {
    public static final String CONDITIONS =
            "Gajim {gajim}, Dino {dino} and a component with @xmpp/component that never pings are idle on one node, and have their default"
                    + " settings. A pause lasts from that node's fault until the client has resumed its session, or the component is"
                    + " connected again. The clients are sent messages meanwhile. Each cluster has its power losses, and then one crash."
                    + " With only DNS records, each sample has its own cluster. The component takes part only in the setups that can"
                    + " serve it. All clusters run at the same time, with the default timeouts and the shipped examples.";

    /** The name of the result file that each process writes into its directory. */
    public static final String RESULTS = "clients";

    /** The facts that each process records. */
    public static final List<String> CLIENTS = List.of("gajim", "dino");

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
                    // The process prints a line when its machines have started, which is the only costly part.
                    if (run.getInputStream().read() < 0) {
                        throw new IOException(
                                "the machines for real clients did not start; they need root, and the programs"
                                        + " that \"deploy/bench --install\" installs");
                    }
                }
            }
            Results all = new Results();
            all.addServer(
                    TrestleXmppServer.THREE_NODES,
                    BuildInfo.read(distribution.resolve("lib")).version());
            all.note(Results.ROUNDS, samples);
            for (Map.Entry<Path, Process> run : runs.entrySet()) {
                if (!ServerProcess.awaitExit(run.getValue(), TimeUnit.DAYS.toMillis(1))) {
                    throw new IOException("the measurement of real clients did not end");
                }
                merge(BenchmarkRunner.read(run.getKey(), RESULTS), all);
            }
            return all;
        } finally {
            runs.values().forEach(Process::destroyForcibly);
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
