package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.HostDescription;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClientTransport;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.MessageTracker;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/**
 * Compares the CPU time per message of an edge (Trestle's DMZ proxy) with that of HAProxy, and measures the edge's
 * memory per idle connection.
 */
public final class EdgeBench {
    private static final int PAIRS = 50;
    private static final int PARALLEL_LOGINS = 50;
    private static final double MAX_CPU_RATIO = 1.5;
    private static final double MAX_KIB_PER_CONNECTION = 16;
    private static final int ROUND_SECONDS = 2;
    private static final int SETTLE_SECONDS = 3;

    /**
     * The numbers of in-flight messages per pair of clients with which the benchmark runs. With only one in flight,
     * each message needs its own read and write.
     */
    private static final List<Integer> WINDOWS = List.of(1, 10);

    private static final String USAGE = """
            usage: deploy/bench edge [OPTION]...
              --connections N  idle connections (default 10000)
              --warm-up N      seconds of messages through the edge before the measurement (default 20)
              --rounds N       rounds of 12 s; the median is reported (default 5)
              --page FILE      also write the result to FILE
            """;

    private EdgeBench() {}

    record Options(int connections, int warmUpSeconds, int rounds, String page) {
        static Options parse(BenchmarkArguments arguments) {
            return new Options(
                    arguments.number("--connections", 10_000, 1),
                    arguments.number("--warm-up", 20, 1),
                    arguments.number("--rounds", 5, 1),
                    arguments.text("--page", ""));
        }
    }

    /** The rate and the CPU time per message of one round. */
    record Round(double messagesPerSecond, double proxyMicros, double nodeMicros) {}

    /**
     * The results for one number of in-flight messages. Each list has the rounds of one path to the node: direct,
     * through HAProxy, or through the edge proxy.
     */
    record Comparison(int window, List<Round> direct, List<Round> haproxy, List<Round> edge) {
        double ratio() {
            return median(edge, Round::proxyMicros) / median(haproxy, Round::proxyMicros);
        }
    }

    /** The resident memory of the edge before and after the idle clients have logged in. */
    record Memory(int connections, long beforeBytes, long afterBytes) {
        double kibPerConnection() {
            return (afterBytes - beforeBytes) / 1024.0 / connections;
        }
    }

    record Result(List<Comparison> comparisons, Memory memory) {
        boolean meetsTargets() {
            return memory.kibPerConnection() <= MAX_KIB_PER_CONNECTION
                    && comparisons.stream().allMatch(each -> each.ratio() <= MAX_CPU_RATIO);
        }
    }

    /** Arguments: the distribution, a directory for the servers' data, then the options. Exits with 1 if a target is missed. */
    public static void main(String[] words) throws IOException {
        Options options = BenchmarkArguments.parseOrExit(words, USAGE, Options::parse);
        Matcher haproxy = Pattern.compile("version ([\\d.]+)").matcher(ServerProcess.outputOrEmpty("haproxy", "-v"));
        if (!haproxy.find()) {
            System.err.println("bench: HAProxy is not installed; run \"deploy/bench --install\"");
            System.exit(2);
            return;
        }
        Result result = measure(Path.of(words[0]), Path.of(words[1]), options);
        String conditions = String.format(
                Locale.ROOT,
                "Commit `%s` on %s, with Java %d and HAProxy %s. The edge had %d s of warm-up, and each figure is the median of %d rounds.",
                ServerProcess.outputOrEmpty("git", "rev-parse", "--short=8", "HEAD"),
                HostDescription.describe(),
                Runtime.version().feature(),
                haproxy.group(1),
                options.warmUpSeconds,
                options.rounds);
        String page = page(result, conditions);
        System.out.print(page);
        if (!options.page.isEmpty()) {
            Files.writeString(Path.of(options.page), page);
        }
        System.exit(result.meetsTargets() ? 0 : 1);
    }

    private static Result measure(Path distribution, Path scratch, Options options) throws IOException {
        TrestleXmppServer node =
                new TrestleXmppServer(distribution, scratch.resolve("node"), 1, ServerSettings.SINGLE_ADDRESS);
        try (ForwardingProxy edge = new ForwardingProxy("127.0.0.4", node.clients());
                ForwardingProxy haproxy = new ForwardingProxy("127.0.0.5", node.clients())) {
            node.start();
            edge.startEdge(distribution, scratch, node);
            haproxy.startHaproxy(scratch);
            Memory memory = idleMemory(node, edge, options.connections);
            List<Comparison> comparisons = new ArrayList<>();
            for (int window : WINDOWS) {
                comparisons.add(compare(node, haproxy, edge, window, options));
            }
            return new Result(comparisons, memory);
        } finally {
            node.stop();
        }
    }

    private static Memory idleMemory(TrestleXmppServer node, ForwardingProxy edge, int connections) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            long before = ResourceUsage.of(edge.processes()).memoryBytes();
            List<ResumableClient> clients = generator.add(List.of(endpoint(node, edge.clients())), connections, false);
            generator.forEach(connections, PARALLEL_LOGINS, i -> clients.get(i).connect(), "the logins");
            generator.pause(Duration.ofSeconds(SETTLE_SECONDS));
            long after = ResourceUsage.of(edge.processes()).memoryBytes();
            generator.endSessions();
            return new Memory(connections, before, after);
        }
    }

    /**
     * Measures the three paths to the node: direct, through HAProxy and through the edge proxy. Each round measures all
     * three, so that a change in the host's speed affects them equally.
     */
    private static Comparison compare(
            TrestleXmppServer node, ForwardingProxy haproxy, ForwardingProxy edge, int window, Options options)
            throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            Route direct = connect(generator, node, node.clients(), List.of(), window);
            Route proxied = connect(generator, node, haproxy.clients(), haproxy.processes(), window);
            Route tunnelled = connect(generator, node, edge.clients(), edge.processes(), window);
            tunnelled.measure(Math.max(1, options.warmUpSeconds / WINDOWS.size()));
            Comparison result = new Comparison(window, new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
            for (int i = 0; i < options.rounds; i++) {
                result.direct.add(direct.measure(ROUND_SECONDS));
                result.haproxy.add(proxied.measure(ROUND_SECONDS));
                result.edge.add(tunnelled.measure(ROUND_SECONDS));
            }
            generator.endSessions();
            return result;
        }
    }

    /** The pairs of clients on one path to the node. */
    interface Route {
        Round measure(int seconds) throws IOException;
    }

    static Route connect(
            LoadGenerator generator, TrestleXmppServer node, InetSocketAddress address, List<Long> proxy, int window)
            throws IOException {
        TrafficDriver driver = new TrafficDriver(generator, node.processes());
        driver.add(pairs(generator, endpoint(node, address)), window);
        return seconds -> {
            driver.saturate(PAIRS * window);
            long before = ResourceUsage.of(proxy).cpuMicros();
            TrafficMeasurement measured = driver.measure(seconds);
            double proxyMicros = ResourceUsage.of(proxy).cpuMicros() - before;
            driver.drain();
            return new Round(measured.perSecond(), proxyMicros / measured.messages(), measured.microsPerMessage());
        };
    }

    private static ClientEndpoint endpoint(TrestleXmppServer node, InetSocketAddress address) {
        return new ClientEndpoint(
                        address,
                        node.domain(),
                        ClientTransport.TLS,
                        node.settings().users())
                .withStanzasPerAck(0);
    }

    private static double median(List<Round> rounds, ToDoubleFunction<Round> value) {
        return rounds.stream().mapToDouble(value).sorted().toArray()[rounds.size() / 2];
    }

    static String page(Result result, String conditions) {
        StringBuilder rows = new StringBuilder();
        for (Comparison each : result.comparisons) {
            rows.append(row(each.window, "Direct", each.direct, ""))
                    .append(row(each.window, "HAProxy", each.haproxy, ""))
                    .append(row(
                            each.window, "Edge", each.edge, verdict(each.ratio(), " times HAProxy", MAX_CPU_RATIO)));
        }
        Memory memory = result.memory;
        return String.format(
                Locale.ROOT,
                """
                # The cost of an edge

                `deploy/bench edge --page FILE` writes this page.

                %s

                ## CPU per message

                One node serves 50 pairs of clients, which exchange messages of 64 bytes over TLS without stream resumption (XEP-0198). Both clients of a pair
                use the same path, so each message passes the proxy twice. HAProxy runs in TCP mode. The paths take turns of %d s. CPU time is
                the user and system time of the process.

                | In flight per pair | Path | Messages/s | Proxy, µs/message | Node, µs/message | Target |
                |---|---|---|---|---|---|
                %s
                ## Memory per idle connection

                The figure is the growth in resident memory of a new edge while clients log in through it. It includes the code that is loaded and
                compiled meanwhile, but not the kernel's memory for the two sockets of each client.

                | Connections | Before, MiB | After, MiB | Per connection |
                |---|---|---|---|
                | %,d | %d | %d | %s |
                """,
                conditions,
                ROUND_SECONDS,
                rows,
                memory.connections,
                memory.beforeBytes >> 20,
                memory.afterBytes >> 20,
                verdict(memory.kibPerConnection(), " KiB", MAX_KIB_PER_CONNECTION));
    }

    private static String row(int window, String path, List<Round> rounds, String verdict) {
        return String.format(
                Locale.ROOT,
                "| %d | %s | %,.0f | %.2f | %.2f | %s |%n",
                window,
                path,
                median(rounds, Round::messagesPerSecond),
                median(rounds, Round::proxyMicros),
                median(rounds, Round::nodeMicros),
                verdict);
    }

    private static String verdict(double value, String unit, double limit) {
        return String.format(
                Locale.ROOT, "%.2f%s; at most %.1f: %s", value, unit, limit, value <= limit ? "met" : "**missed**");
    }

    /** Logs in a sender and a recipient for each pair. */
    private static List<ClosedLoopTrafficSource> pairs(LoadGenerator generator, ClientEndpoint endpoint)
            throws IOException {
        List<ResumableClient> senders = generator.login(List.of(endpoint), PAIRS);
        List<ResumableClient> recipients = generator.login(List.of(endpoint), PAIRS);
        return generator.call(() -> IntStream.range(0, PAIRS)
                .mapToObj(i -> {
                    MessageTracker tracker = new MessageTracker(1, generator::fail);
                    recipients.get(i).onStanza(tracker.recipient(0));
                    String to = recipients.get(i).jid();
                    return tracker.addSender(
                            number -> senders.get(i).send(OneToOneChatTraffic.message(to, "chat", number)));
                })
                .toList());
    }
}
