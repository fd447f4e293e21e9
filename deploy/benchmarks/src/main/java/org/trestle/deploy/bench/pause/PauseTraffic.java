package org.trestle.deploy.bench.pause;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload.Sample;
import org.trestle.deploy.bench.Workload.SecondaryResult;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.XmlTextSearch;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;
import org.trestle.deploy.bridge.ReconnectingComponent;
import org.trestle.deploy.bridge.ResumingUser;

/** The flows of messages in one sample of a {@link PauseWorkload}. */
final class PauseTraffic implements AutoCloseable {
    static final int BRIDGE = 1;
    static final String BRIDGE_NAME = "bridge" + BRIDGE;

    private static final Duration INTERVAL = Duration.ofMillis(50);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The flows have continued by then, so a message that is still missing after this time counts as lost. */
    private static final Duration LAST_ARRIVAL_TIMEOUT = Duration.ofSeconds(10);

    /** This many messages of each flow arrive before the fault, and as many after it. */
    private static final int MESSAGES = 60;

    private final LoadGenerator generator = new LoadGenerator();
    private final ArrivalLog toBridge = new ArrivalLog();
    private final ArrivalLog fromBridge = new ArrivalLog();
    private final ArrivalLog toUser = new ArrivalLog();
    private final ArrivalLog fromUser = new ArrivalLog();
    private final ArrivalLog userToBridge = new ArrivalLog();
    private final List<ArrivalLog> flows = new ArrayList<>(List.of(toBridge, fromBridge, toUser, fromUser));

    /** The bridge's running programs, of which the first one that is connected sends. Confined to the generator's event loop. */
    private final List<FocusComponent> instances = new ArrayList<>();

    private final TrestleXmppServer cluster;
    private final int leader;
    private final List<ClientEndpoint> nodes;
    private final ResumingUser user;
    private Runnable send = () -> {};

    /** Null unless the bridge is connected directly. */
    private @Nullable ReconnectingComponent directBridge;

    private volatile boolean hasCallEnded;

    PauseTraffic(TrestleXmppServer cluster, int leader) throws IOException {
        this.cluster = cluster;
        this.leader = leader;
        nodes = new ArrayList<>(ClientEndpoint.tcp(cluster));
        Collections.rotate(nodes, -leader);
        user = new ResumingUser(
                "u2@" + cluster.domain(),
                XmppBenchmarkServer.PASSWORD,
                nodes.stream().map(ClientEndpoint::address).toList(),
                toUser::record);
    }

    /** Connects the bridge through its connector. */
    void connect() throws IOException {
        FocusComponent bridge = FocusComponent.connect(generator, cluster, BRIDGE, cluster.connector());
        generator.run(() -> addInstance(bridge));
        connectUsers(
                bridge.jid(),
                partner -> instances.stream()
                        .filter(FocusComponent::isConnected)
                        .findFirst()
                        .ifPresent(active -> active.sendClientStanza(message(partner, fromBridge))));
    }

    /** Connects the bridge to the leader's component port. It sends its partner presence, which the fault must not withdraw. */
    void connectDirectly() throws IOException {
        String jid = "call@" + cluster.component(BRIDGE);
        ReconnectingComponent bridge = new ReconnectingComponent(
                cluster.component(BRIDGE),
                cluster.secret(BRIDGE),
                nodes.stream()
                        .map(node -> new InetSocketAddress(
                                node.address().getAddress(),
                                cluster.components().getPort()))
                        .toList(),
                toBridge::record);
        directBridge = bridge;
        generator.awaitCondition(() -> bridge.node() != null, "the bridge's handshake");
        String partner = connectUsers(jid, to -> {
            if (bridge.node() != null) {
                bridge.send(message(to, fromBridge).replace("xmlns='jabber:client'", "from='" + jid + "'"));
            }
        });
        generator.run(() -> bridge.send("<presence from='" + jid + "' to='" + partner + "'/>"));
    }

    /** Returns the address of the bridge's partner. {@code sendFromBridge} gets it too, on the generator's event loop. */
    private String connectUsers(String bridge, Consumer<String> sendFromBridge) throws IOException {
        List<ResumableClient> partners = generator.login(nodes.subList(1, nodes.size()), 2);
        generator.awaitCondition(() -> user.isConnectedTo(nodes.get(0).address()), "the user's login");
        ResumableClient ofBridge = partners.get(0);
        ResumableClient ofUser = partners.get(1);
        generator.run(() -> {
            ofBridge.onStanza(recorder(fromBridge).andThen(stanza -> {
                if (XmlTextSearch.attribute(stanza, "type").equals("unavailable")
                        && XmlTextSearch.attribute(stanza, "from").equals(bridge)) {
                    hasCallEnded = true;
                }
            }));
            ofUser.onStanza(recorder(fromUser));
        });
        send = () -> {
            sendFromBridge.accept(ofBridge.jid());
            ofBridge.send(message(bridge, toBridge));
            if (flows.contains(userToBridge)) {
                user.send(bridge, userToBridge.nextId());
            }
            user.send(ofUser.jid(), fromUser.nextId());
            ofUser.send(message(user.jid(), toUser));
        };
        return ofBridge.jid();
    }

    /** Connects a standby. The user then also writes to the bridge, so its resumption has stanzas for an absent recipient. */
    void addStandby() throws IOException {
        FocusComponent standby = FocusComponent.waitAsStandby(generator, cluster, BRIDGE, cluster.standbyConnector());
        // A takeover closes the former instance's stream. A message that it returns counts as lost.
        generator.onIncident((kind, description) -> {
            if (kind == LoadGenerator.Incident.DISCONNECTION && !description.startsWith(standby.jid())) {
                generator.fail(description);
            }
        });
        generator.run(() -> {
            addInstance(standby);
            flows.add(userToBridge);
        });
        long start = System.nanoTime();
        while (!cluster.console()
                .run(leader, "callbridge", "status", BRIDGE_NAME)
                .contains(", standby")) {
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw new IOException("the cluster does not list the bridge's standby");
            }
            generator.pause(INTERVAL);
        }
    }

    private void addInstance(FocusComponent instance) {
        instances.add(instance);
        instance.onStanza(recorder(toBridge).andThen(recorder(userToBridge)));
    }

    /** The program runs in this process, so it must stop sending by itself when its machine loses power. */
    void silenceActiveInstance() throws IOException {
        generator.run(() -> instances.remove(0));
    }

    private static String message(String to, ArrivalLog flow) {
        return "<message xmlns='jabber:client' type='chat' id='" + flow.nextId() + "' to='" + to
                + "'><body>Yes, I can.</body></message>";
    }

    private static Consumer<String> recorder(ArrivalLog flow) {
        return stanza -> flow.record(XmlTextSearch.attribute(stanza, "id"));
    }

    boolean usesTheLeader() throws IOException {
        InetSocketAddress node = nodes.get(0).address();
        return cluster.console().leader() == leader && user.isConnectedTo(node) && isBridgeConnectedTo(node);
    }

    /** A connector sends over one of its two connections and receives over the other, so both carry a flow. */
    private boolean isBridgeConnectedTo(InetSocketAddress node) throws IOException {
        if (directBridge != null) {
            InetSocketAddress used = directBridge.node();
            return used != null && used.getAddress().equals(node.getAddress());
        }
        List<String> connections = Files.readAllLines(cluster.connectorLog()).stream()
                .filter(line -> line.contains("connected to "))
                .toList();
        return connections.stream()
                .skip(Math.max(0, connections.size() - 2))
                .anyMatch(line -> line.contains(node.getHostString() + ":"));
    }

    void forgetGaps() {
        flows.forEach(ArrivalLog::forgetGaps);
    }

    void sendNext() throws IOException {
        generator.run(send);
        generator.pause(INTERVAL);
    }

    /** Keeps sending until further {@link #MESSAGES} have arrived in every flow, or until the timeout. */
    void exchange() throws IOException {
        int[] wanted = flows.stream().mapToInt(flow -> flow.sent() + MESSAGES).toArray();
        long start = System.nanoTime();
        while (IntStream.range(0, wanted.length).anyMatch(i -> flows.get(i).count() < wanted[i])
                && System.nanoTime() - start < TIMEOUT.toNanos()) {
            sendNext();
        }
    }

    Sample finish() throws IOException {
        flows.forEach(ArrivalLog::endGap);
        double bridgePause = longestGap(toBridge, fromBridge);
        double userPause = longestGap(toUser, fromUser);
        long start = System.nanoTime();
        generator.awaitCondition(
                () -> missing() == 0 || System.nanoTime() - start > LAST_ARRIVAL_TIMEOUT.toNanos(),
                "the last messages");
        if (hasCallEnded) {
            throw new IOException("the bridge's partner was told that the bridge has left");
        }
        generator.endSessions();
        return new Sample(
                bridgePause,
                "",
                List.of(
                        new SecondaryResult(ResultUnits.USER_PAUSE, userPause, List.of()),
                        new SecondaryResult(ResultUnits.LOST, missing(), "of " + sum(ArrivalLog::sent), List.of()),
                        new SecondaryResult(ResultUnits.REPEATED, sum(ArrivalLog::repeated), List.of())));
    }

    private static double longestGap(ArrivalLog one, ArrivalLog other) {
        return Math.max(one.longestGapSeconds(), other.longestGapSeconds());
    }

    private int missing() {
        return sum(ArrivalLog::sent) - sum(ArrivalLog::count);
    }

    private int sum(ToIntFunction<ArrivalLog> count) {
        return flows.stream().mapToInt(count).sum();
    }

    @Override
    public void close() {
        generator.close();
        user.close();
        if (directBridge != null) {
            directBridge.close();
        }
    }
}
