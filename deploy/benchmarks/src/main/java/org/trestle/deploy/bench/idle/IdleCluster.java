package org.trestle.deploy.bench.idle;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.server.ClusterConsole;

/** A cluster of three nodes on 127.0.0.1 to 127.0.0.3, with a domain but no users. */
final class IdleCluster implements AutoCloseable {
    private static final int CLIENTS = 25222;
    private static final int COMPONENTS = 25223;
    private static final int CLUSTER = 25290;
    private static final int WEB = 25443;
    private static final int TURN = 25478;
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);
    private static final String READY = "READY";
    private static final String CONSOLE = "runs with its data in";
    private static final Pattern TERM = Pattern.compile(" leader=\\w+ term=(\\d+)");
    private static final Pattern TIME = Pattern.compile("^\\d{4}-\\S+Z", Pattern.MULTILINE);

    private final Path distribution;
    private final Path directory;
    private final List<ServerProcess> nodes = List.of(new ServerProcess(), new ServerProcess(), new ServerProcess());

    private IdleCluster(Path distribution, Path directory) {
        this.distribution = distribution;
        this.directory = directory;
    }

    static IdleCluster form(Path distribution, Path directory) throws IOException {
        IdleCluster cluster = new IdleCluster(distribution, directory);
        try {
            cluster.form();
            return cluster;
        } catch (IOException failed) {
            cluster.close();
            throw failed;
        }
    }

    private void form() throws IOException {
        ServerProcess.run(new ProcessBuilder(program("trestle"), "prepare"), "");
        for (int i = 0; i < nodes.size(); i++) {
            start(i, Map.of());
        }
        for (int i = 0; i < nodes.size(); i++) {
            await(i, CONSOLE, 0);
        }
        console().form("idle.example", host(0) + ":" + CLUSTER);
        for (int i = 0; i < nodes.size(); i++) {
            // Restart each node, so that it is measured after starting as a cluster member. That is the normal case;
            // only the very first start of a node differs.
            restart(i);
        }
    }

    /** Restarts a node and returns the time from its start until it is ready. */
    Duration restart(int node) throws IOException {
        nodes.get(node).stop();
        long seen = count(node, READY);
        long startNanos = System.nanoTime();
        start(node, Map.of());
        await(node, READY, seen);
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    /** Stops all nodes, then starts them simultaneously with new logs and the given environment. */
    void restartAll(Map<String, String> environment) throws IOException {
        stop();
        for (int i = 0; i < nodes.size(); i++) {
            Files.delete(log(i));
            start(i, environment);
        }
        for (int i = 0; i < nodes.size(); i++) {
            await(i, READY, 0);
        }
    }

    /** Waits until the node's log contains the text more than {@code seen} times. */
    private void await(int node, String words, long seen) throws IOException {
        long startNanos = System.nanoTime();
        while (count(node, words) == seen) {
            if (System.nanoTime() - startNanos > READY_TIMEOUT.toNanos()) {
                throw new IOException("node " + node + " is not ready; see " + log(node));
            }
            LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
        }
    }

    private long count(int node, String words) throws IOException {
        return Files.readAllLines(log(node)).stream()
                .filter(line -> line.contains(words))
                .count();
    }

    private void start(int node, Map<String, String> environment) throws IOException {
        Path config = directory.resolve("node" + node + ".conf");
        Files.writeString(
                config,
                String.format(
                        Locale.ROOT, """
                trestle {
                  data = "%s"
                  listen { address = %s, client = %d, component = %d, cluster = %d, web = %d }
                  turn { port = %d, tls-port = %d }
                }
                """, data(node), host(node), CLIENTS, COMPONENTS, CLUSTER, WEB, TURN, TURN + 1));
        ProcessBuilder builder = new ProcessBuilder(program("trestle"), "run", "--config", config.toString());
        builder.environment().putAll(environment);
        nodes.get(node).start(builder, log(node));
    }

    private String program(String name) {
        return distribution.resolve("bin").resolve(name).toString();
    }

    private Path data(int node) {
        return directory.resolve("data" + node);
    }

    private Path log(int node) {
        return directory.resolve("log" + node);
    }

    private static String host(int node) {
        return "127.0.0." + (node + 1);
    }

    ClusterConsole console() {
        return new ClusterConsole(List.of(data(0), data(1), data(2)));
    }

    /** Returns the resource usage of each node so far. */
    List<ResourceUsage> costs() throws IOException {
        List<ResourceUsage> costs = new ArrayList<>();
        for (ServerProcess node : nodes) {
            costs.add(ResourceUsage.of(node.ids()));
        }
        return costs;
    }

    List<Long> ids() {
        return nodes.stream().flatMap(node -> node.ids().stream()).toList();
    }

    /**
     * Returns the highest Raft term that appears in the nodes' log files. It reads the files rather than querying the
     * nodes, because a console command would increase their memory usage.
     */
    long term() throws IOException {
        long term = 0;
        for (int i = 0; i < nodes.size(); i++) {
            Matcher named = TERM.matcher(Files.readString(log(i)));
            while (named.find()) {
                term = Math.max(term, Long.parseLong(named.group(1)));
            }
        }
        return term;
    }

    /** Returns the shortest time between the first and the last line of any node's log. */
    Duration uptime() throws IOException {
        List<Duration> uptime = new ArrayList<>();
        for (int i = 0; i < nodes.size(); i++) {
            List<Instant> times = TIME.matcher(Files.readString(log(i)))
                    .results()
                    .map(time -> Instant.parse(time.group()))
                    .toList();
            uptime.add(Duration.between(times.get(0), times.get(times.size() - 1)));
        }
        return Collections.min(uptime);
    }

    @Override
    public void close() throws IOException {
        stop();
    }

    void stop() throws IOException {
        for (ServerProcess node : nodes) {
            node.stop();
        }
    }
}
