package org.trestle.deploy.edge;

import static org.trestle.deploy.edge.DmzNetwork.EDGES;
import static org.trestle.deploy.edge.DmzNetwork.NODES;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.deploy.edge.DmzNetwork.Segment;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ZoneServer;

/** Three nodes, a call bridge and two edges in a {@link DmzNetwork}, with the DNS servers of both sides. */
final class DmzSite implements AutoCloseable {
    /** The XMPP domain, which exists only in the inside DNS. */
    static final String DOMAIN = "trestle.test";

    static final String PUBLIC_NAME = "join.example.net";
    static final String INSIDE_NAME = "meet." + DOMAIN;
    static final String PASSWORD = "correct horse";
    static final String BRIDGE = "bridge";

    /** The bridge's media mode, unless a scenario chooses another. */
    static final String MEDIA = System.getProperty("trestle.media", "mesh");

    private static final int DNS_PORT = 53;
    private static final Pattern TOKEN = Pattern.compile("trestle-[A-Za-z0-9_-]{40,}");

    final DmzNetwork network;
    final Path directory;
    private final Map<String, HostService> services = new ConcurrentHashMap<>();
    private final Map<String, String> edgeOptions = new ConcurrentHashMap<>();
    private final Map<Segment, ZoneServer> dns = new ConcurrentHashMap<>();

    private String bridgeOptions = "";
    private String media = MEDIA;

    DmzSite(Path directory) {
        this.directory = directory;
        this.network = new DmzNetwork(directory);
    }

    /** Creates the network with empty hosts. */
    void build() throws IOException {
        network.build();
        for (Segment side : List.of(Segment.INTERNET, Segment.INSIDE)) {
            dns.put(side, new ZoneServer(network.testAddress(side), DNS_PORT));
        }
        Objects.requireNonNull(dns.get(Segment.INTERNET)).publish(publicRecords());
    }

    HostService service(String name) {
        return Objects.requireNonNull(services.get(name), name);
    }

    String publicAddress(String edge) {
        return network.address(Segment.INTERNET, edge);
    }

    /** Starts a node with the default ports, as the package does, without waiting for it. */
    void installNode(String node) throws IOException {
        // Trusting loopback is not the default. It is enabled so that a client that gains this trust would be noticed.
        Path config = Files.writeString(directory.resolve(node + ".conf"), """
                trestle {
                  data = "%s"
                  node.name = %s
                  clients.plain-on-loopback = true
                  %s
                }
                """.formatted(
                        directory.resolve(node),
                        node,
                        TimeLimits.ENFORCED ? "" : "cluster { election = 1 s, lease = 10 s, submit = 30 s }"));
        install(node, node, "run", "--config", config.toString());
    }

    void installBridge(String node) throws IOException {
        bridgeOptions = Files.readString(directory.resolve(node).resolve("bridge.conf"));
        install(BRIDGE, node, "bridge", "--config", writeBridgeConfig().toString());
    }

    private Path writeBridgeConfig() throws IOException {
        return Files.writeString(
                directory.resolve("bridge.conf"), bridgeOptions + "\ntrestle.bridge.media = " + media + "\n");
    }

    /** Restarts the bridge with a media mode, unless it already uses that mode. */
    void useMedia(String mode) throws IOException {
        if (!mode.equals(media)) {
            media = mode;
            writeBridgeConfig();
            service(BRIDGE).stop();
            service(BRIDGE).start();
            service(BRIDGE).awaitReady();
        }
        awaitOutput(NODES.get(0), "trestle bridge status", "Media +: " + mode);
    }

    private void install(String name, String host, String... arguments) throws IOException {
        HostService service = new HostService(network.on(host), directory.resolve(name + ".log"), arguments);
        services.put(name, service);
        service.start();
    }

    /** Runs {@code trestle edge init} and starts the edge, as the package does. Returns the command's output. */
    String initEdge(String edge, List<String> options) throws IOException {
        Path config = directory.resolve(edge + ".conf");
        List<String> arguments = new ArrayList<>(List.of("edge", "init", "--config", config.toString()));
        if (!Files.exists(config)) {
            arguments.addAll(List.of("--data", directory.resolve(edge).toString()));
        }
        arguments.addAll(options);
        String output = DmzNetwork.execute(
                HostService.command(network.on(edge), arguments).toArray(String[]::new));
        if (!services.containsKey(edge)) {
            // A relay denies the addresses for network tests as peers, and the simulated internet consists of them.
            edgeOptions.put(
                    edge,
                    Files.readString(config)
                            + "trestle.turn.peers.allow = [\"%s0/24\"]%n".formatted(network.prefix(Segment.INTERNET))
                            + (TimeLimits.ENFORCED ? "" : "trestle.edge.timeout = 10 s\n"));
            Files.writeString(config, edgeOptions.get(edge));
            install(edge, edge, "edge", "run", "--config", config.toString());
            service(edge).awaitReady();
        }
        return output;
    }

    /** Restarts an edge with options in addition to its initial ones, and with a command prefix. */
    void restartEdge(String edge, String options, List<String> wrapper) throws IOException {
        if (service(edge).isRunning()) {
            service(edge).stop();
        }
        Files.writeString(directory.resolve(edge + ".conf"), edgeOptions.get(edge) + options + "\n");
        service(edge).start(wrapper);
        service(edge).awaitReady();
    }

    /** Gives an edge a new token and enrolls it at an address. Returns the token. */
    String enrollAgain(String edge, String address) throws IOException {
        String token = token(initEdge(edge, List.of("--reset")));
        console("trestle edge add " + edge + " " + address + " " + token);
        awaitHealthy();
        return token;
    }

    static String token(String output) {
        return findToken(output).orElseThrow(() -> new AssertionError("there is no token in: " + output));
    }

    static Optional<String> findToken(String output) {
        Matcher token = TOKEN.matcher(output);
        return token.find() ? Optional.of(token.group()) : Optional.empty();
    }

    /** Runs a console command on a node. Its words are separated by spaces, and its input is {@link #PASSWORD}. */
    AdminSocket.Answer tryConsole(String node, String command) {
        AdminSocket.Answer answer = AdminSocket.execute(
                directory.resolve(node),
                PASSWORD + "\n",
                command.replaceFirst("^trestle ", "").split(" +"));
        return answer == null ? new AdminSocket.Answer(-1, node + " does not answer") : answer;
    }

    /** Runs a console command that must succeed, and returns its output. */
    String console(String node, String command) {
        AdminSocket.Answer answer = tryConsole(node, command);
        if (!answer.succeeded()) {
            throw new AssertionError(node + "$ " + command + "\n" + answer.text());
        }
        return answer.text();
    }

    /** Like {@link #console}, but starts the program {@code trestle}, which takes longer. */
    String consoleClient(String node, String command) {
        String arguments = command.replaceFirst("^trestle ", "") + " --node " + directory.resolve(node);
        return DmzNetwork.execute(HostService.command(network.on(node), List.of(arguments.split(" +")))
                .toArray(String[]::new));
    }

    String console(String command) {
        return console(NODES.get(0), command);
    }

    /** Waits until the output of a command contains a match of the pattern. */
    void awaitOutput(String node, String command, String regex) {
        Pattern pattern = Pattern.compile(regex);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> regex + " in the output of " + command + ":\n"
                        + tryConsole(node, command).text(),
                () -> pattern.matcher(tryConsole(node, command).text()).find());
    }

    /** Waits until all nodes are up, and each has a tunnel to both edges. */
    void awaitHealthy() {
        for (String node : NODES) {
            awaitOutput(node, "xmpp cluster status", "3 of 3 up");
        }
        awaitOutput(NODES.get(0), "trestle edge status", "(?s)(: node\\d: up .*){6}");
    }

    /** Returns the published name that leads to only this edge. */
    static String ownName(String edge) {
        return edge.replace("dmz", "join") + ".example.net";
    }

    private List<String> publicRecords() {
        return EDGES.stream()
                .flatMap(edge ->
                        Stream.of(PUBLIC_NAME, ownName(edge)).map(name -> name + ". 1 IN A " + publicAddress(edge)))
                .toList();
    }

    /** Returns the records that the inside DNS should have. */
    List<String> insideRecords() {
        Stream<String> expected = console("trestle dns expected")
                .lines()
                .filter(line -> line.matches("[^;]\\S* +\\d+ IN .*") && !line.startsWith(PUBLIC_NAME));
        Stream<String> allNodes =
                NODES.stream().map(node -> INSIDE_NAME + ". 1 IN A " + network.address(Segment.INSIDE, node));
        return Stream.concat(Stream.concat(expected, allNodes), publicRecords().stream())
                .toList();
    }

    void publishInside(List<String> records) throws IOException {
        Objects.requireNonNull(dns.get(Segment.INSIDE)).publish(records);
        NODES.forEach(node -> console(node, "trestle dns flush"));
    }

    /** Undoes the faults of a scenario: blocked packets, stopped processes, changed options and drained edges. */
    void repair() throws IOException {
        network.unblock();
        for (String edge : EDGES) {
            if (!service(edge).isRunning()
                    || !Files.readString(directory.resolve(edge + ".conf"))
                            .strip()
                            .equals(Objects.requireNonNull(edgeOptions.get(edge))
                                    .strip())) {
                restartEdge(edge, "", List.of());
            }
        }
        List<HostService> stopped =
                services.values().stream().filter(each -> !each.isRunning()).toList();
        for (HostService service : stopped) {
            service.start();
        }
        stopped.forEach(HostService::awaitReady);
        awaitHealthy();
        useMedia(MEDIA);
        EDGES.forEach(edge -> tryConsole(NODES.get(0), "trestle edge undrain " + edge));
    }

    @Override
    public void close() throws IOException, InterruptedException {
        services.values().forEach(HostService::kill);
        dns.values().forEach(ZoneServer::close);
        network.close();
    }
}
