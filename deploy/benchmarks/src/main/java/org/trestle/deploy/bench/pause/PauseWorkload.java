package org.trestle.deploy.bench.pause;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.XmlTextSearch;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;
import org.trestle.deploy.bridge.ResumingUser;

/**
 * A fault hits the leader, which also serves a user and the connector of a bridge. Each of the two exchanges messages with a
 * partner on another node. Its pause is the longest time between two arrivals in either direction.
 */
public enum PauseWorkload implements Workload<TrestleXmppServer> {
    CRASH("Crash"),
    /** The process is frozen and never continues, so it neither answers nor closes its connections. */
    POWER_LOSS("Power loss, simulated by a freeze"),
    DRAIN("Drain");

    public static final String CONDITIONS =
            "The fault hits the leader, which also serves a user and one of the two connections of a bridge's connector. Each sends and receives 20 messages per second."
                    + " The user's client resumes, and leaves a silent connection after 4 s. The nodes have their default timeouts.";
    private static final Duration INTERVAL = Duration.ofMillis(50);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** This many messages of each flow arrive before the fault, and as many after it. */
    private static final int MESSAGES = 60;

    private final String title;

    PauseWorkload(String title) {
        this.title = title;
    }

    public static Results measure(Path distribution, Path scratch, int samples) throws IOException {
        ServerSettings settings = new ServerSettings(false, ServerSettings.Archives.DEFAULT_STORE, 0, 3);
        TrestleXmppServer cluster = new TrestleXmppServer(distribution, scratch.resolve("pauses"), 3, settings);
        return new BenchmarkRunner(System.out).interleave(List.of(cluster), List.of(values()), samples);
    }

    @Override
    public String title() {
        return title;
    }

    @Override
    public String unit() {
        return ResultUnits.BRIDGE_PAUSE;
    }

    @Override
    public Sample run(TrestleXmppServer cluster) throws IOException {
        int leader = cluster.console().leader();
        ServerProcess connector = cluster.startConnector(1, leader);
        try (Traffic traffic = new Traffic(cluster, leader)) {
            traffic.connect();
            traffic.exchange();
            if (!traffic.usesTheLeader()) {
                throw new IOException("the leadership, the user or the connector has moved before the fault");
            }
            traffic.flows.forEach(ArrivalLog::forgetGaps);
            CompletableFuture<Void> injected = CompletableFuture.runAsync(() -> inject(cluster, leader));
            while (!injected.isDone()) {
                traffic.sendNext();
            }
            if (injected.isCompletedExceptionally()) {
                throw new IOException("the fault could not be injected: "
                        + injected.handle((done, failure) -> failure).join());
            }
            traffic.exchange();
            return traffic.finish();
        } finally {
            connector.stop();
            repair(cluster, leader);
        }
    }

    private void inject(TrestleXmppServer cluster, int node) {
        try {
            if (this == DRAIN) {
                cluster.console().run("trestle", node, "node", "drain", "on", "--wait");
            } else {
                String command = "kill -" + (this == CRASH ? "KILL " : "STOP ")
                        + cluster.processes().get(node);
                ServerProcess.run(new ProcessBuilder("sh", "-c", command), "");
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private void repair(TrestleXmppServer cluster, int node) throws IOException {
        if (this == DRAIN) {
            cluster.console().run("trestle", node, "node", "drain", "off");
        } else {
            cluster.restart(node);
        }
        cluster.console().prepareArchives(cluster.processes().size());
    }

    /** The four flows of one sample. */
    private static final class Traffic implements AutoCloseable {
        private final LoadGenerator generator = new LoadGenerator();
        private final ArrivalLog toBridge = new ArrivalLog();
        private final ArrivalLog fromBridge = new ArrivalLog();
        private final ArrivalLog toUser = new ArrivalLog();
        private final ArrivalLog fromUser = new ArrivalLog();
        private final List<ArrivalLog> flows = List.of(toBridge, fromBridge, toUser, fromUser);
        private final TrestleXmppServer cluster;
        private final int leader;
        private final String idPrefix = UUID.randomUUID() + "-";
        private final List<ClientEndpoint> nodes;
        private final ResumingUser user;
        private IntConsumer send = number -> {};
        private int sent;

        Traffic(TrestleXmppServer cluster, int leader) throws IOException {
            this.cluster = cluster;
            this.leader = leader;
            nodes = new ArrayList<>(ClientEndpoint.tcp(cluster));
            Collections.rotate(nodes, -leader);
            user = new ResumingUser(
                    "u2@" + cluster.domain(),
                    XmppBenchmarkServer.PASSWORD,
                    nodes.stream().map(ClientEndpoint::address).toList(),
                    id -> record(toUser, id));
        }

        /** The unacknowledged messages of the previous sample arrive at the login, and do not count. */
        private void record(ArrivalLog flow, String id) {
            if (id.startsWith(idPrefix)) {
                flow.record(id);
            }
        }

        void connect() throws IOException {
            FocusComponent bridge = FocusComponent.connect(generator, cluster, 1, cluster.connector());
            List<ResumableClient> partners = generator.login(nodes.subList(1, nodes.size()), 2);
            generator.awaitCondition(() -> user.isConnectedTo(nodes.get(0).address()), "the user's login");
            ResumableClient ofBridge = partners.get(0);
            ResumableClient ofUser = partners.get(1);
            generator.run(() -> {
                bridge.onStanza(recorder(toBridge));
                ofBridge.onStanza(recorder(fromBridge));
                ofUser.onStanza(recorder(fromUser));
            });
            send = number -> {
                bridge.sendClientStanza(message(ofBridge.jid(), number));
                ofBridge.send(message(bridge.jid(), number));
                user.send(ofUser.jid(), idPrefix + number);
                ofUser.send(message(user.jid(), number));
            };
        }

        private String message(String to, int number) {
            return "<message xmlns='jabber:client' type='chat' id='" + idPrefix + number + "' to='" + to
                    + "'><body>Yes, I can.</body></message>";
        }

        private Consumer<String> recorder(ArrivalLog flow) {
            return stanza -> record(flow, XmlTextSearch.attribute(stanza, "id"));
        }

        /** A connector sends over one of its two connections and receives over the other, so both carry a flow. */
        boolean usesTheLeader() throws IOException {
            InetSocketAddress node = nodes.get(0).address();
            List<String> connections = Files.readAllLines(cluster.connectorLog()).stream()
                    .filter(line -> line.contains("connected to "))
                    .toList();
            return cluster.console().leader() == leader
                    && user.isConnectedTo(node)
                    && connections.stream()
                            .skip(Math.max(0, connections.size() - 2))
                            .anyMatch(line -> line.contains(node.getHostString() + ":"));
        }

        void sendNext() throws IOException {
            int number = ++sent;
            generator.run(() -> send.accept(number));
            generator.pause(INTERVAL);
        }

        /** Keeps sending until further {@link #MESSAGES} have arrived in every flow, or until the timeout. */
        void exchange() throws IOException {
            int wanted = sent + MESSAGES;
            long start = System.nanoTime();
            while (missing(wanted) > 0 && System.nanoTime() - start < TIMEOUT.toNanos()) {
                sendNext();
            }
        }

        private int missing(int wanted) {
            return flows.stream()
                    .mapToInt(flow -> Math.max(0, wanted - flow.count()))
                    .sum();
        }

        Sample finish() throws IOException {
            flows.forEach(ArrivalLog::endGap);
            long start = System.nanoTime();
            generator.awaitCondition(
                    () -> missing(sent) == 0 || System.nanoTime() - start > TIMEOUT.toNanos(), "the last messages");
            generator.endSessions();
            return new Sample(
                    Math.max(toBridge.longestGapSeconds(), fromBridge.longestGapSeconds()),
                    "",
                    List.of(
                            new SecondaryResult(
                                    ResultUnits.USER_PAUSE,
                                    Math.max(toUser.longestGapSeconds(), fromUser.longestGapSeconds()),
                                    List.of()),
                            new SecondaryResult(
                                    ResultUnits.LOST, missing(sent), "of " + sent * flows.size(), List.of()),
                            new SecondaryResult(
                                    ResultUnits.REPEATED,
                                    flows.stream()
                                            .mapToInt(ArrivalLog::repeated)
                                            .sum(),
                                    List.of())));
        }

        @Override
        public void close() {
            generator.close();
            user.close();
        }
    }
}
