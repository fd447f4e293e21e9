package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jivesoftware.smack.SmackException;
import org.jivesoftware.smack.packet.IQ;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smack.packet.StanzaBuilder;
import org.jivesoftware.smack.sasl.SASLErrorException;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jivesoftware.smackx.ping.packet.Ping;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.jxmpp.jid.Jid;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.deploy.bridge.MixedStanzaFlow;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RestartTraffic;

/**
 * Runs a slixmpp component and two Smack clients through connectors, while nodes with the default timeouts fail. One client
 * uses stream management and the other does not. Each exchanges messages, presence and IQs with the component, and with the
 * other through a room, as Jicofo and the Videobridge do. The component is in that room too. Every stanza is checked, and no local connection may break.
 */
@Tag("system")
@Tag("selection")
final class ConnectorIT {
    private static final String BRIDGE = "cb1." + ProcessCluster.DOMAIN;
    private static final String ROOM = "brewery@conference." + ProcessCluster.DOMAIN;
    private static final String JITSI = "meet." + ProcessCluster.DOMAIN;
    private static final String ACCOUNTS = "auth." + JITSI;
    private static final List<String> SERVICES = List.of("focus", "jvb");
    private static final long SEND_INTERVAL_MILLIS = 50;
    private static final long ROOM_INTERVAL_MILLIS = 500;
    private static final long MAX_MEMORY_MIB = 100;

    /** A busy host commits fewer messages than the flows send. This limit exceeds the backlog of a failover. */
    private static final long MAX_BACKLOG = 120;

    private final TestResources closing = new TestResources();
    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();

    /** The flows by the names of their sender and receiver. */
    private final Map<List<String>, MixedStanzaFlow> flows = new LinkedHashMap<>();

    private final Map<String, SmackService> services = new LinkedHashMap<>();

    // The component's messages to the room, and those that the room has sent back to it.
    private final AtomicLong roomMessages = new AtomicLong();
    private final AtomicLong roomEchoes = new AtomicLong();

    private final AtomicLong skippedRounds = new AtomicLong();

    private Namespaces network;
    private ProcessCluster cluster;
    private ConnectorProcess ofBridge;
    private ConnectorProcess ofServices;
    private SlixmppComponent bridge;

    @AfterEach
    void stop() {
        sender.shutdownNow();
        closing.close();
    }

    @Test
    void noStanzaIsLostRepeatedOrReordered() throws Exception {
        start();
        sender.scheduleWithFixedDelay(this::sendRound, 0, SEND_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        sender.scheduleWithFixedDelay(this::sendToRoom, 0, ROOM_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        awaitTraffic("the start");

        // Each fault hits the node that serves a program at that moment.
        IntSupplier ofFocus = () -> nodeOf(ofServices, "focus@" + ACCOUNTS);
        List<IntSupplier> victims = List.of(ofFocus, () -> nodeOf(ofBridge, BRIDGE));
        for (IntSupplier victim : victims) {
            int node = victim.getAsInt();
            network.setLinkUp(node, false);
            awaitTraffic("node" + node + " loses all packets");
            network.setLinkUp(node, true);
            awaitRecovery();
        }
        int cutOff = ofFocus.getAsInt();
        network.drop(cutOff, true, "ip saddr " + network.address(254));
        awaitTraffic("node" + cutOff + " loses the connectors' packets");
        network.dropNothing(cutOff);
        awaitRecovery();

        NodeProcess killed = cluster.node(ofFocus.getAsInt());
        killed.kill();
        awaitTraffic(killed + " is killed");
        killed.start();
        awaitRecovery();

        for (IntSupplier victim : victims) {
            NodeProcess node = cluster.node(victim.getAsInt());
            RestartTraffic.drain(node);
            awaitTraffic(node + " is drained");
            node.command("node", "undrain");
            awaitRecovery();
        }
        sender.shutdown();
        assertTrue(sender.awaitTermination(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS));
        awaitDelivered("the end", 0);

        for (ConnectorProcess connector : List.of(ofBridge, ofServices)) {
            long memory = connector.peakMemoryMib();
            System.out.println("connector: the peak memory is " + memory + " MiB");
            assertTrue(memory <= MAX_MEMORY_MIB, memory + " MiB");
        }
        revocationsCloseTheLocalConnections();
    }

    private void start() throws Exception {
        Programs.needPythonModule("slixmpp");
        network = closing.add(Namespaces.open());
        cluster = closing.add(ProcessCluster.of(5222, network::address, network::wrapper)
                .withDefaultTimeouts()
                .withCheapJavaUnlessShipped());
        cluster.form();
        String secret = cluster.addBridge("cb1");
        String passwords = cluster.node(1).command("xmpp", "jitsi", "enable", JITSI);
        for (String name : SERVICES) {
            String other = SERVICES.get(1 - SERVICES.indexOf(name));
            for (List<String> pair : List.of(List.of(name, "cb1"), List.of("cb1", name), List.of(name, other))) {
                flows.put(pair, new MixedStanzaFlow(pair.get(0) + " to " + pair.get(1)));
            }
        }
        ofBridge = startConnector("bridge-host", "cb1");
        ofServices = startConnector("jitsi-host");

        closing.add(new SlixmppComponent(ofBridge.componentPort(), BRIDGE, "wrong", (from, type, id) -> {}))
                .await("closed not-authorized");
        SmackService intruder =
                closing.add(new SmackService(ofServices, "focus@" + ACCOUNTS, "wrong", false, stanza -> {}));
        assertThrows(SASLErrorException.class, intruder::login);

        bridge = closing.add(new SlixmppComponent(ofBridge.componentPort(), BRIDGE, secret, this::recordAtBridge));
        bridge.await("connected");
        for (String name : SERVICES) {
            boolean managed = name.equals("focus");
            String password = Pattern.compile(name + "@\\S+ has the password (\\S+)")
                    .matcher(passwords)
                    .results()
                    .findFirst()
                    .orElseThrow()
                    .group(1);
            SmackService service = closing.add(new SmackService(
                    ofServices, name + "@" + ACCOUNTS, password, managed, stanza -> record(name, stanza)));
            services.put(name, service.login());
            assertEquals(managed, service.connection().isSmEnabled());
            MultiUserChat.MucCreateConfigFormHandle created = MultiUserChatManager.getInstanceFor(service.connection())
                    .getMultiUserChat(JidCreate.entityBareFrom(ROOM))
                    .createOrJoin(Resourcepart.from(name));
            if (created != null) {
                created.makeInstant();
            }
        }
        bridge.send("<presence from='" + BRIDGE + "' to='" + ROOM
                + "/member'><x xmlns='http://jabber.org/protocol/muc'/></presence>");
        for (ConnectorProcess connector : List.of(ofBridge, ofServices)) {
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the connector learns the other nodes:\n" + connector.log(),
                    () -> connector.log().contains("has reported its nodes"));
        }
    }

    /** Starts a connector that knows only the first node, so it must learn the others and their certificates. */
    private ConnectorProcess startConnector(String name, String... bridges) throws Exception {
        ConnectorProcess connector = closing.add(new ConnectorProcess(cluster.node(1), name, bridges));
        connector.keepOnlyFirstNode();
        connector.start();
        return connector;
    }

    private int nodeOf(ConnectorProcess connector, String peer) {
        String address = connector.nodeOf(peer);
        return Integer.parseInt(address.substring(address.lastIndexOf('.') + 1));
    }

    private void sendRound() {
        if (flows.values().stream().allMatch(flow -> flow.hasDelivered(flow.sent() - MAX_BACKLOG))) {
            flows.forEach(this::sendNext);
        } else {
            skippedRounds.incrementAndGet();
        }
    }

    private void sendNext(List<String> pair, MixedStanzaFlow flow) {
        long number = flow.next();
        if (pair.get(0).equals("cb1")) {
            String to = pair.get(1) + "@" + ACCOUNTS + "/" + pair.get(1);
            bridge.send(MixedStanzaFlow.xml(number, BRIDGE, to));
            return;
        }
        try {
            Objects.requireNonNull(services.get(pair.get(0))).connection().sendStanza(stanza(pair, number));
        } catch (SmackException | InterruptedException | IOException failure) {
            flow.problem("cannot send: " + failure);
        }
    }

    private void sendToRoom() {
        bridge.send("<message from='" + BRIDGE + "' to='" + ROOM + "' type='groupchat' id='r"
                + roomMessages.incrementAndGet() + "'><body>hello</body></message>");
    }

    private static Stanza stanza(List<String> pair, long number) throws IOException {
        boolean toBridge = pair.get(1).equals("cb1");
        String id = MixedStanzaFlow.id(number);
        return switch (MixedStanzaFlow.Kind.of(number)) {
            case MESSAGE ->
                StanzaBuilder.buildMessage(id)
                        .to(toBridge ? BRIDGE : ROOM)
                        .ofType(toBridge ? Message.Type.chat : Message.Type.groupchat)
                        .setBody(id)
                        .build();
            case PRESENCE ->
                StanzaBuilder.buildPresence(id)
                        .to(toBridge ? BRIDGE : ROOM + "/" + pair.get(0))
                        .setStatus(id)
                        .build();
            case IQ -> {
                Ping ping = new Ping(JidCreate.from(toBridge ? BRIDGE : ROOM + "/" + pair.get(1)));
                ping.setStanzaId(id);
                yield ping;
            }
        };
    }

    private void recordAtBridge(String from, String type, String id) {
        if (!from.startsWith(ROOM)) {
            record("cb1", from, type, id);
        } else if (id.matches("r[0-9]+") && (type.equals("error") || !id.equals("r" + roomEchoes.incrementAndGet()))) {
            flows.values()
                    .iterator()
                    .next()
                    .problem("cb1 has got " + type + " " + id + " as its room message " + roomEchoes);
        }
    }

    private void record(String receiver, Stanza stanza) {
        Jid from = stanza.getFrom();
        String type = stanza.getError() != null
                ? "error"
                : stanza instanceof IQ iq ? iq.getType().toString() : "";
        // A room gives a presence another ID, but passes on its status.
        String id = stanza instanceof Presence presence && presence.getStatus() != null
                ? presence.getStatus()
                : stanza.getStanzaId();
        if (stanza instanceof Presence presence && presence.getType() == Presence.Type.unavailable) {
            flows.values().iterator().next().problem(receiver + " has seen " + from + " leave");
        } else if (from != null && id != null) {
            record(receiver, from.toString(), type, id);
        }
    }

    private void record(String receiver, String from, String type, String id) {
        String peer = from.equals(BRIDGE) ? "cb1" : from.substring(from.indexOf('/') + 1);
        MixedStanzaFlow incoming = flows.get(List.of(peer, receiver));
        MixedStanzaFlow outgoing = flows.get(List.of(receiver, peer));
        if (incoming != null && outgoing != null) {
            MixedStanzaFlow.record(incoming, outgoing, type, id);
        } else if (type.equals("error") && id.matches("n[0-9]+")) {
            flows.values().iterator().next().problem(from + " has returned " + id + " to " + receiver);
        }
    }

    /** Waits until stanzas that are sent after a fault have arrived in every flow, and prints the longest pause. */
    private void awaitTraffic(String event) {
        awaitDelivered(event, 25);
        long pause = flows.values().stream()
                .mapToLong(MixedStanzaFlow::takeLongestPauseMillis)
                .max()
                .orElseThrow();
        System.out.println("connector: " + event + ": the longest pause is " + pause + " ms; the backlog has held back "
                + skippedRounds + " rounds so far");
    }

    private void awaitRecovery() {
        cluster.awaitHealthy();
        awaitDelivered("the recovery", 25);
        flows.values().forEach(MixedStanzaFlow::takeLongestPauseMillis);
    }

    private void awaitDelivered(String event, int more) {
        Map<MixedStanzaFlow, Long> counts =
                flows.values().stream().collect(Collectors.toMap(flow -> flow, flow -> flow.sent() + more));
        long echoes = roomMessages.get() + Math.min(more, 1);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "all stanzas arrive after: " + event + "\n" + flows.values() + logs(),
                () -> !problems().isEmpty()
                        || (roomEchoes.get() >= echoes
                                && counts.entrySet().stream()
                                        .allMatch(each -> each.getKey().hasDelivered(each.getValue()))));
        assertTrue(problems().isEmpty(), () -> "after: " + event + ": " + problems() + logs());
    }

    private List<String> problems() {
        List<String> problems = new ArrayList<>(bridge.events());
        problems.remove("connected");
        services.values().forEach(service -> problems.addAll(service.failures()));
        flows.values().forEach(flow -> problems.addAll(flow.problems()));
        return problems;
    }

    private String logs() {
        return "\n" + ofBridge.log() + "\n" + ofServices.log();
    }

    private void revocationsCloseTheLocalConnections() {
        cluster.node(1).command("xmpp", "callbridge", "del", "cb1");
        bridge.await("closed not-authorized");
        cluster.node(1)
                .commandWithInput(
                        "another password\n", "xmpp", "user", "passwd", "jvb@" + ACCOUNTS, "--password-file", "-");
        SmackService jvb = Objects.requireNonNull(services.get("jvb"));
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "jvb is disconnected" + logs(),
                () -> !jvb.failures().isEmpty());
    }
}
