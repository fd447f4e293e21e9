package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.deploy.support.ProcessCluster.DOMAIN;

import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.AccountReader;
import org.trestle.deploy.support.client.TestClient;

/** A user on the third node who sends numbered messages to desktop clients, directly and in a room, and checks their histories. */
final class DesktopTraffic implements AutoCloseable {
    private static final String ROOM = "team@conference." + DOMAIN;
    private static final List<String> KINDS = List.of("direct ", "room ");
    private static final String GREETING = "hello";
    private static final int MESSAGES_PER_PHASE = 5;

    /** The totals of all messages so far, over all clients. */
    record Count(int sent, int lost, int repeated) {}

    private final Queue<Stanza> errorsAndDepartures = new ConcurrentLinkedQueue<>();
    private final ProcessCluster cluster;
    private final List<DesktopClient> clients;
    private final TestClient sender;
    private final MultiUserChat room;
    private int sent;

    DesktopTraffic(ProcessCluster cluster, List<DesktopClient> clients) throws Exception {
        this.cluster = cluster;
        this.clients = clients;
        cluster.addUser("sender", "sender");
        sender = TestClient.login(cluster.node(3), "sender", "sender", "r");
        room = MultiUserChatManager.getInstanceFor(sender.connection())
                .getMultiUserChat(JidCreate.entityBareFrom(ROOM));
    }

    /** Starts the clients, which join the room because their accounts have a bookmark (XEP-0402) for it. */
    void startClients() throws Exception {
        room.create(Resourcepart.from("sender")).makeInstant();
        sender.connection().addSyncStanzaListener(errorsAndDepartures::add, DesktopTraffic::isErrorOrDeparture);
        for (DesktopClient client : clients) {
            cluster.addUser(client.user(), DesktopClient.PASSWORD);
            try (AccountReader account = new AccountReader(cluster.node(3), client.user(), DesktopClient.PASSWORD)) {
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
            openConversation(client);
        }
    }

    /** Dino queries an unknown sender before it stores the first message, and can store the following ones ahead of it. */
    private void openConversation(DesktopClient client) throws Exception {
        sender.message(client.address(), GREETING);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the greeting is shown by " + client,
                () -> !client.messages(GREETING).isEmpty());
    }

    private static boolean isErrorOrDeparture(Stanza stanza) {
        return (stanza instanceof Message message && message.getType() == Message.Type.error)
                || (stanza instanceof Presence presence && !presence.isAvailable());
    }

    void send() throws Exception {
        for (int i = 0; i < MESSAGES_PER_PHASE; i++, sent++) {
            for (DesktopClient client : clients) {
                sender.message(client.address(), "direct " + sent);
            }
            room.sendMessage("room " + sent);
        }
    }

    void sendTo(String address, String body) throws Exception {
        sender.message(address, body);
    }

    /** Also asserts that the sender has seen no error, and that nobody has left the room. */
    void assertAllShownOnceInOrder() {
        for (DesktopClient client : clients) {
            for (String kind : KINDS) {
                assertEquals(
                        IntStream.range(0, sent).mapToObj(i -> kind + i).toList(),
                        awaitLast(client, kind),
                        client::toString);
            }
        }
        assertEquals(List.of(), List.copyOf(errorsAndDepartures));
    }

    Count count() {
        int lost = 0;
        int repeated = 0;
        for (DesktopClient client : clients) {
            for (String kind : KINDS) {
                List<String> shown = awaitLast(client, kind);
                int distinct = Set.copyOf(shown).size();
                lost += sent - distinct;
                repeated += shown.size() - distinct;
            }
        }
        return new Count(sent * clients.size() * KINDS.size(), lost, repeated);
    }

    /** Returns the client's history of this kind as soon as it has the latest message. */
    private List<String> awaitLast(DesktopClient client, String kind) {
        return Await.until(Await.TIMEOUT, () -> client.messages(kind) + " has the last message for " + client, () -> {
            List<String> shown = client.messages(kind);
            return shown.contains(kind + (sent - 1)) ? shown : null;
        });
    }

    @Override
    public void close() {
        sender.close();
    }
}
