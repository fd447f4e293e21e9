package org.trestle.deploy.bench.bulk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.Workload.Sample;
import org.trestle.deploy.bench.conference.BridgeProbe;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/**
 * Imports generated data into a new cluster, and times each bulk operation once, through the shell. It then times {@code sqlite3} on the
 * store of one node. The round fails if an operation does not report every message.
 */
final class BulkRound {
    private static final int NODES = 3;

    /** The probe's bridge is connected to the last node, so that node takes the backup and the export. */
    private static final int BUSY_NODE = NODES - 1;

    private static final int PROBE_USERS = 10;
    private static final int PROBE_REQUESTS_PER_SECOND = 50;
    private static final Duration PROBE_TIME = Duration.ofSeconds(3);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(10);
    private static final double MIB = 1 << 20;

    private final Results results;
    private final String valueColumn;
    private final String ratioColumn;
    private final Path files;
    private final TrestleXmppServer cluster;
    private final TrestleXmppServer restored;

    private interface Step {
        void run() throws IOException;
    }

    BulkRound(Path distribution, Path scratch, Results results, String valueColumn, String ratioColumn) {
        this.results = results;
        this.valueColumn = valueColumn;
        this.ratioColumn = ratioColumn;
        files = scratch.resolve("bulk-files").toAbsolutePath();
        ServerSettings settings = new ServerSettings(false, ServerSettings.Archives.DEFAULT_STORE, 0, PROBE_USERS);
        cluster = new TrestleXmppServer(distribution, scratch.resolve("bulk"), NODES, settings);
        restored = new TrestleXmppServer(distribution, scratch.resolve("bulk-restored"), 1, settings);
    }

    void run(int accounts, long seed) throws IOException {
        long messages = (long) accounts * GeneratedExport.MESSAGES_PER_ACCOUNT;
        ServerProcess.recreateDirectory(files);
        Files.writeString(files.resolve("passphrase"), "the passphrase of a benchmark\n");
        new GeneratedExport(seed, cluster.domain(), accounts).write(files.resolve("import.xml"));
        results.addServer(cluster.name(), cluster.version());
        try {
            cluster.startWithOneMember();
            Sample imported =
                    time(cluster, () -> expect(messages, cluster.runShell(0, "xmpp", "import", file("import.xml"))));
            Sample first = time(cluster, () -> join(1));
            Sample second = time(cluster, () -> join(2));
            Sample backup;
            Sample export;
            double[] delays = new double[3];
            try (BridgeProbe probe = new BridgeProbe(0, PROBE_REQUESTS_PER_SECOND)) {
                probe.start(cluster);
                pause(PROBE_TIME);
                probe.takeP99Millis(); // The first requests warm the nodes up.
                pause(PROBE_TIME);
                delays[0] = probe.takeP99Millis();
                backup = time(cluster, () -> expect(messages, backupCommand(cluster, BUSY_NODE, "snapshot")));
                delays[1] = probe.takeP99Millis();
                export = time(
                        cluster,
                        () -> expect(messages, cluster.runShell(BUSY_NODE, "xmpp", "export", file("export.xml"))));
                delays[2] = probe.takeP99Millis();
            }
            cluster.stopGracefully();

            double dump = seconds(() -> shell("sqlite3 \"$1\" .dump | gzip -1 >dump.gz", storeFile()));
            double load = seconds(() -> shell("gzip -dc dump.gz | sqlite3 -bail \"$1\"", files.resolve("loaded.db")));

            restored.launchAll();
            Sample restore = time(restored, () -> backupCommand(restored, 0, "restore"));
            expect(messages, restored.console().run(0, "store", "usage"));

            add("Backup, seconds", backup, dump);
            add("Export, seconds", export, dump);
            add("Restore, seconds", restore, load);
            add("Import, seconds", imported, load);
            add("The slower join, seconds", first.value() > second.value() ? first : second, load);
            add("Size of the backup, MiB", new Sample(mebibytes("night.bak"), ""), mebibytes("dump.gz"));
            add("A bridge's request before them, p99 in ms", valueColumn, new Sample(delays[0], ""));
            add("The same during the backup", valueColumn, new Sample(delays[1], ""));
            add("The same during the export", valueColumn, new Sample(delays[2], ""));
        } finally {
            cluster.stop();
            restored.stop();
        }
    }

    /** Lets a node join, and waits until it has a verified copy of the store. */
    private void join(int node) throws IOException {
        cluster.join(node);
        long deadline = System.nanoTime() + JOIN_TIMEOUT.toNanos();
        String complete = (node + 1) + " of " + (node + 1) + " copies complete";
        while (!cluster.console().run(0, "store", "status").contains(complete)) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException(
                        "the copy is incomplete: " + cluster.console().run(0, "store", "status"));
            }
            pause(POLL_INTERVAL);
        }
    }

    private String backupCommand(TrestleXmppServer server, int node, String verb) throws IOException {
        return server.runShell(
                node, "trestle", "backup", verb, file("night.bak"), "--password-file", file("passphrase"));
    }

    private static void expect(long messages, String output) throws IOException {
        // A backup also counts the record in which the import lists each account's contacts.
        long withProfiles = messages + messages / GeneratedExport.MESSAGES_PER_ACCOUNT;
        if (!output.replace(",", "").matches("(?s).*\\b(" + messages + "|" + withProfiles + " stored)\\b.*")) {
            throw new IOException("the command did not report " + messages + " messages: " + output);
        }
    }

    private Path storeFile() throws IOException {
        try (Stream<Path> all =
                Files.list(cluster.console().directories().getFirst().resolve("store"))) {
            return all.filter(file -> file.toString().endsWith(".db"))
                    .findFirst()
                    .orElseThrow(() -> new IOException("the first node has no store"));
        }
    }

    private void shell(String command, Path argument) throws IOException {
        ServerProcess.run(
                new ProcessBuilder(
                                "bash",
                                "-o",
                                "pipefail",
                                "-c",
                                command,
                                "bash",
                                argument.toAbsolutePath().toString())
                        .directory(files.toFile()),
                "");
    }

    /** Returns the seconds of a step, with a note about each node's CPU time and resident memory. */
    private static Sample time(TrestleXmppServer server, Step step) throws IOException {
        List<ResourceUsage> before = usage(server);
        double seconds = seconds(step);
        List<ResourceUsage> after = usage(server);
        List<String> nodes = new ArrayList<>();
        for (int node = 0; node < before.size(); node++) {
            nodes.add(String.format(
                    Locale.ROOT,
                    "%.1f s of CPU, %+.0f MiB",
                    (after.get(node).cpuMicros() - before.get(node).cpuMicros()) / 1e6,
                    (after.get(node).memoryBytes() - before.get(node).memoryBytes()) / MIB));
        }
        return new Sample(seconds, String.join("; ", nodes));
    }

    private static List<ResourceUsage> usage(TrestleXmppServer server) throws IOException {
        List<ResourceUsage> nodes = new ArrayList<>();
        for (long process : server.processes()) {
            nodes.add(ResourceUsage.of(List.of(process)));
        }
        return nodes;
    }

    private static double seconds(Step step) throws IOException {
        long start = System.nanoTime();
        step.run();
        return (System.nanoTime() - start) / 1e9;
    }

    private void add(String title, Sample own, double baseline) {
        add(title, valueColumn, own);
        add(title, ratioColumn, new Sample(own.value() / baseline, "sqlite3: " + Results.number(baseline)));
    }

    private void add(String title, String column, Sample sample) {
        results.add(cluster.name(), title, column, sample);
        System.out.printf("  %-64s %8s  %s%n", title + ", " + column, Results.number(sample.value()), sample.note());
    }

    private String file(String name) {
        return files.resolve(name).toString();
    }

    private double mebibytes(String name) throws IOException {
        return Files.size(files.resolve(name)) / MIB;
    }

    private static void pause(Duration time) {
        LockSupport.parkNanos(time.toNanos());
    }
}
