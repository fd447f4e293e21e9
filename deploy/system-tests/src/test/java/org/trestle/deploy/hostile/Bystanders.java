package org.trestle.deploy.hostile;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jivesoftware.smackx.ping.PingManager;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.WebApi;

/** Ordinary users, one on each node, and an operator. Each method throws if the cluster refuses anything. */
final class Bystanders implements AutoCloseable {
    private static final List<String> USERS = List.of("alice", "bob", "carol");
    static final String OPERATOR = "operator";
    static final String OPERATOR_PASSWORD = "the operator's password";

    private final ProcessCluster cluster;
    private final List<TestClient> clients = new ArrayList<>();
    private final List<String> offlineMessages = new ArrayList<>();
    private Duration slowestChat = Duration.ZERO;

    Bystanders(ProcessCluster cluster) throws Exception {
        this.cluster = cluster;
        cluster.node(1)
                .commandWithInput(OPERATOR_PASSWORD + "\n", "user", "add", OPERATOR, "admin", "--password-file", "-");
        cluster.addUser(Abuse.OFFLINE_USER, Abuse.OFFLINE_USER);
        for (String user : USERS) {
            cluster.addUser(user, user);
            TestClient client = TestClient.loginManaged(cluster.nodes().get(clients.size()), user, user, "desk");
            clients.add(client);
            room(client, "lounge").createOrJoinIfNecessary(Resourcepart.from(user), null);
            if (clients.size() == 1) {
                room(client, "lounge").sendConfigurationForm(null);
            }
        }
    }

    /** One user writes to another and to the room that they share, and everyone receives it. */
    void chat(int turn) throws Exception {
        long start = System.nanoTime();
        TestClient sender = clients.get(turn % clients.size());
        TestClient recipient = clients.get((turn + 1) % clients.size());
        sender.messageWithId(recipient.jid(), "direct " + turn);
        room(sender, "lounge").sendMessage("room " + turn);
        recipient.awaitBody("direct " + turn);
        for (TestClient client : clients) {
            client.await(
                    "room message " + turn,
                    Message.class,
                    message ->
                            message.getType() == Message.Type.groupchat && ("room " + turn).equals(message.getBody()));
        }
        Duration took = Duration.ofNanos(System.nanoTime() - start);
        slowestChat = took.compareTo(slowestChat) > 0 ? took : slowestChat;
    }

    /** A user logs in with a second device, creates a room, and leaves a message for a user who is offline. */
    void visit(int turn) throws Exception {
        NodeProcess node = cluster.nodes().get(turn % cluster.nodes().size());
        try (TestClient phone = TestClient.login(node, "alice", "alice", "phone" + turn)) {
            room(phone, "visit" + turn).create(Resourcepart.from("alice")).makeInstant();
            if (offlineMessages.size() < 50) {
                offlineMessages.add("offline " + turn);
                phone.message(Abuse.OFFLINE_USER + "@" + ProcessCluster.DOMAIN, "offline " + turn);
            }
            PingManager.getInstanceFor(phone.connection()).pingMyServer();
        }
    }

    /** The operator changes settings through the console and through the HTTPS API. */
    void administer(int turn) throws Exception {
        NodeProcess node = cluster.nodes().get(turn % cluster.nodes().size());
        node.command("xmpp", "callbridge", "add", "bridge" + turn);
        new WebApi(node, OPERATOR, OPERATOR_PASSWORD)
                .post("/api/v2/xmpp/callbridge/del", "application/json", "{\"name\":\"bridge" + turn + "\"}");
    }

    /** The offline user logs in and receives every message that the bystanders left. */
    TestClient readOfflineMessages() throws Exception {
        TestClient client = TestClient.loginManaged(cluster.node(1), Abuse.OFFLINE_USER, Abuse.OFFLINE_USER, "desk");
        offlineMessages.forEach(client::awaitBody);
        return client;
    }

    Duration slowestChat() {
        return slowestChat;
    }

    private static MultiUserChat room(TestClient client, String name) throws Exception {
        return MultiUserChatManager.getInstanceFor(client.connection())
                .getMultiUserChat(JidCreate.entityBareFrom(name + "@conference." + ProcessCluster.DOMAIN));
    }

    @Override
    public void close() {
        clients.forEach(TestClient::cut);
    }
}
