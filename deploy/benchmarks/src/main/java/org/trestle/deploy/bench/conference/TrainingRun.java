package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/**
 * The load of {@code trestle prepare}: meetings, chat and a failover on three temporary nodes. Java records the classes and the
 * method profiles of one node, which survives the failover.
 */
public final class TrainingRun {
    private static final int RECORDED_NODE = 1;
    private static final int CONVERSATIONS = 60;
    private static final int USERS = 50;
    private static final int FAILOVER_SESSIONS = 750;
    private static final int LIGHT_RATE = 300;
    private static final Duration MEETINGS = Duration.ofSeconds(25);
    private static final Duration CHAT = Duration.ofSeconds(10);
    private static final Duration LIGHT_LOAD = Duration.ofSeconds(2);

    /** The other nodes leave the processors to the optimizing compiler of the recorded node. */
    private static final String OTHER_NODES = "-Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1";

    private TrainingRun() {}

    /** The arguments are the distribution, a directory for the nodes' data, and the file for Java's recording. */
    public static void main(String[] arguments) throws IOException {
        Path recording = Path.of(arguments[2]);
        TrestleXmppServer cluster = new TrestleXmppServer(
                Path.of(arguments[0]),
                Path.of(arguments[1]),
                3,
                new ServerSettings(false, ServerSettings.Archives.DEFAULT_STORE, 0, USERS));
        cluster.trainWith(node ->
                node == RECORDED_NODE ? "-Xmx384m -XX:AOTMode=record -XX:AOTConfiguration=" + recording : OTHER_NODES);
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
        try {
            cluster.start();
            ConferenceOptions options = ConferenceOptions.parse(new BenchmarkArguments(List.of()));
            exchange(cluster, new MeetingsWorkload(options), MEETINGS);
            exchange(cluster, new ChatWorkload(options), CHAT);
            new ReconnectStormWorkload(FAILOVER_SESSIONS, false).run(cluster);
            cluster.finishTraining(RECORDED_NODE);
            if (!Files.exists(recording)) {
                throw new IOException("Java did not write its recording");
            }
        } catch (IOException failed) {
            System.err.println("trestle prepare: " + failed.getMessage());
            System.exit(1);
        }
        System.exit(0);
    }

    private static void exchange(TrestleXmppServer cluster, LoadLevelSweepWorkload workload, Duration time)
            throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            generator.retryRefusedStanzas(true);
            TrafficDriver driver = new TrafficDriver(generator, cluster.processes());
            driver.add(workload.open(generator, cluster, 0, CONVERSATIONS));
            driver.saturate(CONVERSATIONS);
            generator.pause(time);
            driver.drain();
            driver.pace(LIGHT_RATE);
            generator.pause(LIGHT_LOAD);
            driver.drain();
            generator.endSessions();
        }
    }
}
