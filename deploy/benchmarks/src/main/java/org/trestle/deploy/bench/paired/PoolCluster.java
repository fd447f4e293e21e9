package org.trestle.deploy.bench.paired;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.client.CallBridgeComponent;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.MessageTracker;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.conference.MeetingStanzas;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** Three nodes with one call bridge, which is a pool if it has several instances, and with clients that send requests to their calls. */
final class PoolCluster implements Closeable {
    static final int CLIENTS = 54;

    private static final int NODES = 3;

    /** Every call has equally many clients on each node, and the nine calls divide evenly among three instances. */
    private static final int CALL_SIZE = 2 * NODES;

    private static final int ACCOUNTS = 10;
    private static final int FIRST_CONNECTOR_PORT = 25700;
    private static final Pattern SENT_FRAMES = Pattern.compile("(?m)^cluster_bus_sent\\S* (\\S+)");
    private static final Pattern COMMIT_INDEX = Pattern.compile("\"commitIndex\":(\\d+)");

    private final LoadGenerator generator = new LoadGenerator();
    private final TrestleXmppServer server;
    private final int instances;
    private final int firstPort;
    private final List<ServerProcess> connectors = new ArrayList<>();
    private final List<CallBridgeComponent> programs = new ArrayList<>();
    private final List<ClosedLoopTrafficSource> senders = new ArrayList<>();

    /** The communication between the nodes so far. */
    record Traffic(double frames, double logEntries) {}

    /** @param position distinguishes the clusters that run together */
    PoolCluster(Path distribution, Path scratch, int position, int instances) throws IOException {
        this.instances = instances;
        firstPort = FIRST_CONNECTOR_PORT + 10 * position;
        server = new TrestleXmppServer(
                distribution,
                scratch.resolve("pool" + position),
                NODES,
                new ServerSettings(false, ServerSettings.Archives.OFF, position + 1, ACCOUNTS));
        server.addEnvironment(node -> Map.of("TRESTLE_JAVA_OPTS", PairedCluster.JAVA_OPTIONS));
    }

    void start() throws IOException {
        server.start();
        server.console().run(0, "callbridge", "handover", "bridge1", "on");
        server.console().run(0, "callbridge", "pool", "bridge1", instances > 1 ? "on" : "off");
        Path config = server.directory().resolve("connector.conf");
        server.runTrestle("connector", "init", "bridge1", "--output", config.toString());
        for (int i = 0; i < instances; i++) {
            programs.add(CallBridgeComponent.connect(
                    generator, server.component(1), server.secret(1), startConnector(Files.readString(config), i)));
        }
        List<ResumableClient> clients = generator.login(ClientEndpoint.tcp(server), CLIENTS);
        generator.forEach(CLIENTS, 1, i -> join(clients.get(i), i), "the joins");
        Collections.shuffle(senders, new Random(1));
    }

    /** Each connector prefers another node, as it would on that node's machine. */
    private InetSocketAddress startConnector(String common, int number) throws IOException {
        InetSocketAddress address = new InetSocketAddress("127.0.0.1", firstPort + 2 * number);
        List<String> nodes = new ArrayList<>();
        for (InetSocketAddress node : server.clientsOfAll()) {
            nodes.add('"' + node.getHostString() + ":" + server.components().getPort() + '"');
        }
        Collections.rotate(nodes, -number);
        Path home = ServerProcess.recreateDirectory(server.directory().resolve("instance" + number));
        Path config = Files.writeString(
                home.resolve("connector.conf"),
                common + "trestle.connector { nodes = " + nodes + ", srv-domain = null, component-port = "
                        + address.getPort() + ", client-port = " + (address.getPort() + 1) + " }\n");
        ProcessBuilder program = new ProcessBuilder(
                server.distribution().resolve("bin/trestle").toString(), "connector", "--config", config.toString());
        program.environment().put("TRESTLE_JAVA_OPTS", PairedCluster.JAVA_OPTIONS);
        ServerProcess connector = new ServerProcess();
        connectors.add(connector);
        connector.start(program, home.resolve("log"));
        connector.awaitPort(address);
        return address;
    }

    private CompletableFuture<Void> join(ResumableClient client, int number) {
        String call = "call" + number / CALL_SIZE + "@" + server.component(1);
        MessageTracker tracker = new MessageTracker(1, generator::fail);
        client.onStanza(tracker.recipient(0));
        senders.add(tracker.addSender(request -> client.send(MeetingStanzas.focusRequest(call, "call", request))));
        return client.request(
                "<presence xmlns='jabber:client' to='" + call + "/seat" + number
                        + "'><x xmlns='http://jabber.org/protocol/muc'/></presence>",
                "muc#user");
    }

    private List<Long> processes() {
        return Stream.concat(server.processes().stream(), connectors.stream().flatMap(each -> each.ids().stream()))
                .toList();
    }

    CpuMeter newMeterOfNodes() {
        return CpuMeter.withoutCompilers(server.processes());
    }

    CpuMeter newMeter() {
        return CpuMeter.withoutCompilers(processes());
    }

    TrafficDriver newDriver() throws IOException {
        TrafficDriver driver = new TrafficDriver(generator, processes());
        driver.add(senders);
        return driver;
    }

    void limitPrograms(int requestsPerSecond) throws IOException {
        generator.run(() -> programs.forEach(each -> each.limitRate(requestsPerSecond)));
    }

    Traffic traffic() throws IOException {
        double frames = 0;
        for (InetSocketAddress node : server.clientsOfAll()) {
            String url = "https://" + node.getHostString() + ":"
                    + server.webSockets().getPort() + "/metrics";
            frames +=
                    sum(SENT_FRAMES, ServerProcess.run(new ProcessBuilder("curl", "-fsSk", "--noproxy", "*", url), ""));
        }
        return new Traffic(frames, sum(COMMIT_INDEX, server.console().run(0, "cluster", "status", "--json")));
    }

    private static double sum(Pattern number, String text) throws IOException {
        return number.matcher(text)
                .results()
                .mapToDouble(each -> Double.parseDouble(each.group(1)))
                .reduce(Double::sum)
                .orElseThrow(() -> new IOException("a node's answer lacks " + number));
    }

    @Override
    public void close() throws IOException {
        generator.close();
        for (ServerProcess connector : connectors) {
            connector.kill();
        }
        server.stop();
    }
}
