package org.trestle.deploy.support.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.net.ssl.X509TrustManager;
import org.jivesoftware.smack.ConnectionConfiguration;
import org.jivesoftware.smack.ConnectionListener;
import org.jivesoftware.smack.SmackException;
import org.jivesoftware.smack.XMPPException;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smack.packet.StanzaBuilder;
import org.jivesoftware.smack.roster.Roster;
import org.jivesoftware.smack.roster.RosterEntry;
import org.jivesoftware.smack.roster.packet.RosterPacket;
import org.jivesoftware.smack.tcp.XMPPTCPConnection;
import org.jivesoftware.smack.tcp.XMPPTCPConnectionConfiguration;
import org.jspecify.annotations.Nullable;
import org.jxmpp.jid.BareJid;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.stringprep.XmppStringprepException;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** A Smack client that requires STARTTLS and accepts any certificate. */
public final class TestClient implements AutoCloseable {
    private final XMPPTCPConnection connection;
    private final List<Stanza> received = new CopyOnWriteArrayList<>();
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<String> ended = new CompletableFuture<>();

    private TestClient(XMPPTCPConnection connection) {
        this.connection = connection;
    }

    public static TestClient login(NodeProcess node, String user, String password, String resource)
            throws IOException, SmackException, XMPPException, InterruptedException {
        return login(node, user, password, resource, null);
    }

    public static TestClient login(InetSocketAddress node, String domain, String user, String password)
            throws IOException, SmackException, XMPPException, InterruptedException {
        return login(
                settings(node, user, password, "test").setXmppDomain(domain).build());
    }

    /** Logs in with direct TLS (XEP-0368) on the port that clients share with the relay. */
    public static TestClient loginOnSharedPort(NodeProcess node, String user, String password, String resource)
            throws IOException, SmackException, XMPPException, InterruptedException {
        return login(settings(node, user, password, resource)
                .setPort(node.sharedPort())
                .setSecurityMode(ConnectionConfiguration.SecurityMode.disabled)
                .setSocketFactory(new DirectTls("xmpp-client"))
                .build());
    }

    /** @param mechanism the only SASL mechanism to use, or null to let Smack choose */
    public static TestClient login(
            NodeProcess node, String user, String password, String resource, @Nullable String mechanism)
            throws IOException, SmackException, XMPPException, InterruptedException {
        XMPPTCPConnectionConfiguration.Builder settings = settings(node, user, password, resource);
        if (mechanism != null) {
            settings.addEnabledSaslMechanism(mechanism);
        }
        return login(settings.build());
    }

    /** Logs in with stream management (XEP-0198), which {@link #acknowledged} requires. */
    public static TestClient loginManaged(NodeProcess node, String user, String password, String resource)
            throws IOException, SmackException, XMPPException, InterruptedException {
        return login(settings(node, user, password, resource).build(), true);
    }

    private static XMPPTCPConnectionConfiguration.Builder settings(
            NodeProcess node, String user, String password, String resource) throws IOException {
        return settings(new InetSocketAddress(node.address(), node.clientPort()), user, password, resource);
    }

    private static XMPPTCPConnectionConfiguration.Builder settings(
            InetSocketAddress node, String user, String password, String resource) throws IOException {
        return XMPPTCPConnectionConfiguration.builder()
                .setXmppDomain(ProcessCluster.DOMAIN)
                .setHostAddress(node.getAddress())
                .setPort(node.getPort())
                .setSecurityMode(ConnectionConfiguration.SecurityMode.required)
                .setCustomX509TrustManager(new AnyCertificate())
                .setHostnameVerifier((host, session) -> true)
                .setUsernameAndPassword(user, password)
                .setResource(resource)
                .setConnectTimeout(60_000);
    }

    private static TestClient login(XMPPTCPConnectionConfiguration settings)
            throws IOException, SmackException, XMPPException, InterruptedException {
        return login(settings, false);
    }

    private static TestClient login(XMPPTCPConnectionConfiguration settings, boolean managed)
            throws IOException, SmackException, XMPPException, InterruptedException {
        XMPPTCPConnection connection = new XMPPTCPConnection(settings);
        connection.setReplyTimeout(60_000);
        connection.setUseStreamManagement(managed);
        connection.setUseStreamManagementResumption(false);
        Roster.getInstanceFor(connection).setRosterLoadedAtLogin(false);
        TestClient client = new TestClient(connection);
        // A synchronous listener preserves the stream order. An asynchronous one would run on several threads.
        connection.addSyncStanzaListener(client.received::add, stanza -> true);
        connection.addConnectionListener(client.new EndListener());
        if (managed) {
            connection.addStanzaAcknowledgedListener(stanza -> {
                if (stanza instanceof Message) {
                    client.acknowledged.add(stanza.getStanzaId());
                }
            });
        }
        try {
            connection.connect().login();
        } catch (IOException | SmackException | XMPPException | InterruptedException failure) {
            connection.instantShutdown();
            throw failure;
        }
        return client;
    }

    public XMPPTCPConnection connection() {
        return connection;
    }

    public String jid() {
        return connection.getUser().toString();
    }

    public BareJid bare() {
        return connection.getUser().asBareJid();
    }

    /** Returns the roster, which the first call loads. From then on, subscription requests are approved. */
    public Roster roster() throws SmackException, InterruptedException {
        Roster roster = Roster.getInstanceFor(connection);
        roster.setSubscriptionMode(Roster.SubscriptionMode.accept_all);
        if (!roster.isLoaded()) {
            roster.reloadAndWait();
        }
        return roster;
    }

    public void awaitSubscribedBothWays(BareJid contact) throws Exception {
        Roster roster = roster();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> contact + " is subscribed both ways in the roster of " + user() + ": " + roster.getEntry(contact),
                () -> {
                    RosterEntry entry = roster.getEntry(contact);
                    return entry != null && entry.getType() == RosterPacket.ItemType.both;
                });
    }

    public void awaitAvailable(BareJid contact) throws Exception {
        Roster roster = roster();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> contact + " is available for " + user(),
                () -> roster.getPresence(contact).isAvailable());
    }

    public void message(String to, String body) throws Exception {
        connection.sendStanza(StanzaBuilder.buildMessage()
                .to(JidCreate.from(to))
                .ofType(Message.Type.chat)
                .setBody(body)
                .build());
    }

    /** Sends a chat message with an ID that identifies it, also in an error response. */
    public void messageWithId(String to, String id) throws Exception {
        connection.sendStanza(StanzaBuilder.buildMessage(id)
                .to(JidCreate.from(to))
                .ofType(Message.Type.chat)
                .setBody(id)
                .build());
    }

    /** Returns the IDs of the received messages, including errors and duplicates. */
    public List<String> ids() {
        return received.stream()
                .filter(stanza -> stanza instanceof Message message && message.getStanzaId() != null)
                .map(Stanza::getStanzaId)
                .toList();
    }

    /** Returns the IDs of the messages that the server has acknowledged. */
    public Set<String> acknowledged() {
        return Set.copyOf(acknowledged);
    }

    public void presence(String to, Presence.Type type) throws Exception {
        connection.sendStanza(StanzaBuilder.buildPresence()
                .to(JidCreate.from(to))
                .ofType(type)
                .build());
    }

    public <T extends Stanza> T await(String what, Class<T> kind, Predicate<T> wanted) {
        return Await.until(
                Await.TIMEOUT,
                () -> user() + " receives " + what + "; received: " + received,
                () -> received.stream()
                        .filter(kind::isInstance)
                        .map(kind::cast)
                        .filter(wanted)
                        .findFirst()
                        .orElse(null));
    }

    public Message awaitBody(String body) {
        return await("\"" + body + "\"", Message.class, message -> body.equals(message.getBody()));
    }

    public long count(String body) {
        return received.stream()
                .filter(stanza -> stanza instanceof Message message && body.equals(message.getBody()))
                .count();
    }

    /** Waits until the connection ends, and returns Smack's message, which includes the stream error. */
    public String awaitEnd(Duration limit) throws Exception {
        return ended.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    }

    public boolean open() {
        return connection.isConnected();
    }

    /** Drops the connection without closing the stream. */
    public void cut() {
        connection.instantShutdown();
    }

    @Override
    public void close() {
        // Smack waits this long for the closing tag, which never arrives if the server has just ended the stream
        // itself.
        connection.setReplyTimeout(2_000);
        connection.disconnect();
    }

    private String user() {
        return String.valueOf(connection.getConfiguration().getUsername());
    }

    public static org.jxmpp.jid.Jid jid(String text) throws XmppStringprepException {
        return JidCreate.from(text);
    }

    private final class EndListener implements ConnectionListener {
        @Override
        public void connectionClosed() {
            ended.complete("closed");
        }

        @Override
        public void connectionClosedOnError(Exception failure) {
            ended.complete(String.valueOf(failure.getMessage()));
        }
    }

    /** Accepts the nodes' self-signed certificates. The tests check only that TLS is used. */
    public static final class AnyCertificate implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
