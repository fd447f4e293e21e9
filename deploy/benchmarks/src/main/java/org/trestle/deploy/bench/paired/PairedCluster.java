package org.trestle.deploy.bench.paired;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.MessageTracker;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.conference.MeetingStanzas;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** The three nodes of one build in a comparison, with their own load generator, clients and bridges. */
final class PairedCluster implements Closeable {
    private static final int NODES = 3;
    private static final int CHAT_PARTNERS = 9;

    /** The clients share a few accounts, because deriving keys is slow without the optimizing compiler. */
    private static final int ACCOUNTS = 10;

    /** Without the optimizing compiler, the caches and the verifier, all builds soon reach the same steady state. */
    static final String JAVA_OPTIONS =
            "-XX:TieredStopAtLevel=1 -Xshare:auto -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote";

    private final LoadGenerator generator = new LoadGenerator();
    private final TrestleXmppServer server;
    private final Path slowdownSwitch;
    private final Map<Boolean, FocusComponent> bridges = new HashMap<>();
    private List<ResumableClient> clients = List.of();
    private ServerProcess connector = new ServerProcess();

    private PairedCluster(Path home, Path directory, int position) throws IOException {
        server = new TrestleXmppServer(
                home,
                directory.resolve("nodes"),
                NODES,
                new ServerSettings(false, ServerSettings.Archives.DEFAULT_STORE, position + 1, ACCOUNTS));
        slowdownSwitch = directory.resolve("slow");
    }

    /**
     * Returns a cluster that runs with its distribution's own Java, cache and options.
     *
     * @param position distinguishes the clusters that run together
     */
    static PairedCluster asShipped(Path distribution, Path scratch, int position) throws IOException {
        return new PairedCluster(distribution.toAbsolutePath(), directoryOf(scratch, position), position);
    }

    /** Returns a cluster that runs on this Java with {@link #JAVA_OPTIONS}, and can be {@linkplain #setSlowdown slowed down}. */
    static PairedCluster withoutOptimizer(Path distribution, Path scratch, int position) throws IOException {
        Path directory = directoryOf(scratch, position);
        PairedCluster cluster = new PairedCluster(withoutRuntime(distribution, directory), directory, position);
        // Every node has the agent, because it costs a little even while it is off.
        String agent = " -javaagent:" + PlantedSlowdown.writeJar(directory.resolve("agent.jar")) + "="
                + cluster.slowdownSwitch;
        cluster.server.addEnvironment(node -> Map.of("TRESTLE_JAVA_OPTS", JAVA_OPTIONS + agent));
        return cluster;
    }

    private static Path directoryOf(Path scratch, int position) throws IOException {
        return ServerProcess.recreateDirectory(scratch.resolve("paired" + position));
    }

    /** Hides a distribution's own Java, so that all builds run on the same one. The launcher would follow a link to itself. */
    private static Path withoutRuntime(Path distribution, Path home) throws IOException {
        Files.createDirectory(home.resolve("bin"));
        for (String program : List.of("bin/trestle", "bin/xmpp")) {
            Files.copy(distribution.resolve(program), home.resolve(program), StandardCopyOption.COPY_ATTRIBUTES);
        }
        for (String name : List.of("lib", "conf")) {
            Files.createSymbolicLink(
                    home.resolve(name), distribution.toAbsolutePath().resolve(name));
        }
        return home;
    }

    void start() throws IOException {
        server.start();
    }

    /** Logs in the clients of the loads that are opened next. The earlier clients keep their conversations. */
    void logIn(int count) throws IOException {
        clients = generator.login(ClientEndpoint.tcp(server), count);
    }

    /** Puts all clients into one room. */
    List<ClosedLoopTrafficSource> openLargeRoom() throws IOException {
        return ChatRoom.interleave(ChatRoom.open(generator, "large", clients, clients.size()));
    }

    /** Prepares the conversations of a load, which replace those of the previous one. */
    List<ClosedLoopTrafficSource> open(PairedLoad load) throws IOException {
        if (load == PairedLoad.ROOMS) {
            return ChatRoom.interleave(ChatRoom.open(generator, "paired", clients, NODES));
        }
        if (load == PairedLoad.CHAT) {
            return conversations(this::chatsTo);
        }
        FocusComponent bridge = bridge(load.usesConnector());
        if (load == PairedLoad.LARGE_REQUEST) {
            return conversations(
                    client -> List.of(number -> client.send(MeetingStanzas.largeRequest(bridge.jid(), number))));
        }
        boolean isRequest = load == PairedLoad.BRIDGE_REQUEST || load == PairedLoad.CONNECTOR_REQUEST;
        return conversations(client -> List.of(
                isRequest
                        ? number -> client.send(MeetingStanzas.focusRequest(bridge.jid(), "call", number))
                        : number -> bridge.send(MeetingStanzas.focusMessage(bridge.jid(), client.jid(), number))));
    }

    /** Many senders write to each client, so that the cost does not depend on which of them share an event loop or a standby. */
    private List<LongConsumer> chatsTo(ResumableClient recipient) {
        int position = clients.indexOf(recipient);
        return IntStream.rangeClosed(1, CHAT_PARTNERS)
                .mapToObj(distance -> clients.get((position + distance) % clients.size()))
                .<LongConsumer>map(
                        sender -> number -> sender.send(OneToOneChatTraffic.message(recipient.jid(), "chat", number)))
                .toList();
    }

    /** @param sources returns the ways of sending a numbered stanza that a client will receive, or whose answer it will receive */
    private List<ClosedLoopTrafficSource> conversations(Function<ResumableClient, List<LongConsumer>> sources)
            throws IOException {
        List<ClosedLoopTrafficSource> all = new ArrayList<>();
        generator.run(() -> clients.forEach(client -> {
            MessageTracker tracker = new MessageTracker(1, generator::fail);
            client.onStanza(tracker.recipient(0));
            sources.apply(client).forEach(send -> all.add(tracker.addSender(send)));
        }));
        Collections.shuffle(all, new Random(1));
        return all;
    }

    private FocusComponent bridge(boolean usesConnector) throws IOException {
        FocusComponent bridge = bridges.get(usesConnector);
        if (bridge == null) {
            if (usesConnector) {
                connector = server.startConnector(2, 0);
                bridge = FocusComponent.connect(generator, server, 2, server.connector());
            } else {
                bridge = FocusComponent.connect(generator, server, 1, server.components());
            }
            bridges.put(usesConnector, bridge);
        }
        return bridge;
    }

    /** Returns the processes of the nodes and the connector. */
    List<Long> processes() {
        return Stream.concat(server.processes().stream(), connector.ids().stream())
                .toList();
    }

    TrafficDriver newDriver(List<ClosedLoopTrafficSource> conversations) throws IOException {
        TrafficDriver driver = new TrafficDriver(generator, server.processes());
        driver.add(conversations);
        return driver;
    }

    void setSlowdown(boolean on) throws IOException {
        if (on) {
            Files.writeString(slowdownSwitch, "");
        } else {
            Files.deleteIfExists(slowdownSwitch);
        }
    }

    @Override
    public void close() throws IOException {
        generator.close();
        connector.kill();
        server.stop();
    }
}
