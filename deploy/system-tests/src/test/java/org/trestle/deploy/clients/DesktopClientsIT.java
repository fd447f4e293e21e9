package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.deploy.support.ProcessCluster.DOMAIN;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.ZoneServer;
import org.trestle.deploy.support.client.AccountReader;
import org.trestle.deploy.support.client.RestartTraffic;
import org.trestle.deploy.support.client.TestClient;

/**
 * Gajim and Dino of Debian 13 find three nodes by their SRV records, and receive direct messages and those of a room while their node
 * has a fault. They and the sender run on the host of the third node.
 */
@Tag("extended")
@Tag("alone")
@Timeout(1_500)
final class DesktopClientsIT {
    private static final String ROOM = "team@conference." + DOMAIN;
    private static final int MESSAGES_PER_PHASE = 5;

    /** Gajim notices a silent server only after three minutes. The nodes keep its session for five. */
    private static final Duration RESUMPTION_TIMEOUT = Duration.ofMinutes(5);

    enum Fault {
        CRASH,
        DRAIN,
        POWER_LOSS
    }

    private final TestResources closing = new TestResources();
    private final List<DesktopClient> clients = new ArrayList<>();
    private final Queue<Stanza> errorsAndDepartures = new ConcurrentLinkedQueue<>();
    private Namespaces network;
    private ProcessCluster cluster;
    private TestClient sender;
    private MultiUserChat room;
    private int sent;

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        closing.close();
    }

    @ParameterizedTest
    @EnumSource
    void theClientsResumeOnAnotherNodeAndShowEachMessageOnce(Fault fault) throws Exception {
        Programs.need("debootstrap", "ip", "openssl", "unshare");
        String image = Programs.built("desktop-image");
        network = closing.add(Namespaces.open());
        network.addDefaultRoute(3); // Without one, the clients consider themselves offline.
        Path certificate = createCertificate();
        for (DesktopClient.Program program : DesktopClient.Program.values()) {
            DesktopClient client = closing.add(new DesktopClient(program, image, network.wrapper(3), directory));
            client.configure(network.address(254), certificate);
            clients.add(client);
        }
        startCluster(certificate);
        joinRoom();
        sendMessages();
        assertAllMessagesAreShown();

        long begun = System.nanoTime();
        apply(fault, cluster.node(1));
        sendMessages();
        awaitResumptions(fault, begun);
        sendMessages();

        assertAllMessagesAreShown();
        assertEquals(List.of(), List.copyOf(errorsAndDepartures));
    }

    private Path createCertificate() throws Exception {
        String script = "cd \"$0\" && openssl req -x509 -newkey rsa:2048 -nodes -keyout own.key -out own.crt"
                + " -subj \"/CN=$1\" -addext \"subjectAltName=DNS:$1,DNS:*.$1\"";
        Shell.run("sh", "-c", script, directory.toString(), DOMAIN);
        return directory.resolve("own.crt");
    }

    /** The first node has the best priority in DNS, so both clients begin there. */
    private void startCluster(Path certificate) throws Exception {
        cluster = closing.add(ProcessCluster.of(5222, network::address, network::wrapper)
                .withDefaultTimeouts()
                .withCheapJava());
        cluster.form();
        List<String> records = new ArrayList<>();
        for (NodeProcess node : cluster.nodes()) {
            Shell.run(
                    NodeProcess.DISTRIBUTION.resolve("bin/xmpp").toString(),
                    "--node",
                    node.directory().toString(),
                    "certs",
                    certificate.resolveSibling("own.key").toString(),
                    certificate.toString(),
                    "--force");
            String host = node.name() + "." + DOMAIN + ".";
            int priority = node == cluster.node(1) ? 0 : 1;
            records.add(host + " 300 IN A " + node.address());
            records.add("_xmpp-client._tcp." + DOMAIN + ". 300 IN SRV " + priority + " 1 5222 " + host);
        }
        closing.add(new ZoneServer(network.address(254), 53)).publish(records);
    }

    /** The clients join the room because their accounts have a bookmark (XEP-0402) for it. */
    private void joinRoom() throws Exception {
        cluster.addUser("sender", "sender");
        sender = closing.add(TestClient.login(cluster.node(3), "sender", "sender", "r"));
        room = MultiUserChatManager.getInstanceFor(sender.connection())
                .getMultiUserChat(JidCreate.entityBareFrom(ROOM));
        room.create(Resourcepart.from("sender")).makeInstant();
        sender.connection().addSyncStanzaListener(errorsAndDepartures::add, DesktopClientsIT::isErrorOrDeparture);
        for (DesktopClient client : clients) {
            cluster.addUser(client.user(), DesktopClient.PASSWORD);
            try (AccountReader account = new AccountReader(cluster.node(2), client.user(), DesktopClient.PASSWORD)) {
                account.ask("set", "", """
                        <pubsub xmlns='http://jabber.org/protocol/pubsub'><publish node='urn:xmpp:bookmarks:1'><item id='%s'>\
                        <conference xmlns='urn:xmpp:bookmarks:1' autojoin='true'><nick>%s</nick></conference>\
                        </item></publish></pubsub>""".formatted(ROOM, client.user()));
            }
            client.start();
        }
        for (DesktopClient client : clients) {
            var occupant = JidCreate.entityFullFrom(ROOM + "/" + client.user());
            Await.untilTrue(
                    Await.TIMEOUT, () -> "the room is joined by " + client, () -> room.getOccupant(occupant) != null);
        }
    }

    private static boolean isErrorOrDeparture(Stanza stanza) {
        return (stanza instanceof Message message && message.getType() == Message.Type.error)
                || (stanza instanceof Presence presence && !presence.isAvailable());
    }

    private void apply(Fault fault, NodeProcess node) throws Exception {
        switch (fault) {
            case CRASH -> node.kill();
            case DRAIN -> RestartTraffic.drain(node);
            case POWER_LOSS -> {
                network.setLinkUp(1, false);
                node.kill();
            }
        }
    }

    private void awaitResumptions(Fault fault, long begun) {
        List<DesktopClient> waiting = new ArrayList<>(clients);
        while (!waiting.isEmpty()) {
            DesktopClient resumed = Await.until(
                    RESUMPTION_TIMEOUT,
                    () -> "the session is resumed by " + waiting,
                    () -> waiting.stream()
                            .filter(DesktopClient::hasResumed)
                            .findFirst()
                            .orElse(null));
            waiting.remove(resumed);
            System.out.printf(
                    "measured: %s resumed %d s after the %s%n",
                    resumed.user(), Duration.ofNanos(System.nanoTime() - begun).toSeconds(), fault);
        }
    }

    private void sendMessages() throws Exception {
        for (int i = 0; i < MESSAGES_PER_PHASE; i++, sent++) {
            for (DesktopClient client : clients) {
                sender.message(client.address(), "direct " + sent);
            }
            room.sendMessage("room " + sent);
        }
    }

    private void assertAllMessagesAreShown() {
        for (DesktopClient client : clients) {
            for (String kind : List.of("direct ", "room ")) {
                List<String> expected =
                        IntStream.range(0, sent).mapToObj(i -> kind + i).toList();
                Await.untilTrue(
                        Await.TIMEOUT,
                        () -> client.messages(kind) + " has all messages for " + client,
                        () -> client.messages(kind).containsAll(expected));
                assertEquals(expected, client.messages(kind), client::toString);
            }
        }
    }
}
