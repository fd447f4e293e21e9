package org.trestle.deploy.simulation.workload;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.simulation.cluster.SimCluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.StartTag;
import org.trestle.server.SimulatedServer;

/** A call bridge with one connection and no acknowledgements (XEP-0114). */
final class Component extends StreamPeer {
    static final String NAME = "bridge";
    static final String SECRET = "secret-of-the-bridge";

    /** The server waits 10 s for a component, on a clock that may be fast and in steps of one second. */
    private static final long ABSENT_MILLIS = 8_500;

    /** A component that gives up on a node before the node is fenced loses what that node still writes to it. */
    static final long TIMEOUT_MILLIS = 4_500;

    private final Inbox inbox;
    private final String label;
    private long lastServedMillis;
    private int connections;
    private int unansweredPings;

    /** Whether the server may be writing stanzas to this connection. */
    private boolean hasSentHandshake;

    private boolean hasLeftItself;
    private boolean hasBeenAbsent;

    /** Runs after each handshake but the first. */
    Runnable onReconnected = () -> {};

    Component(World world, History history, SimCluster cluster, Inbox inbox) {
        this(world, history, cluster, inbox, NAME);
    }

    /** @param label the first label of the component's domain */
    Component(World world, History history, SimCluster cluster, Inbox inbox, String label) {
        super(world, history, cluster, NAME);
        this.label = label;
        this.inbox = inbox;
    }

    @Override
    String address() {
        return label + "." + cluster.domain();
    }

    @Override
    SimSocket open(SimNode target) {
        return target.connect(SimulatedServer::acceptComponent);
    }

    @Override
    void connected() {
        write(streamHeader(address()));
    }

    static String streamHeader(String domain) {
        return "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' to='"
                + domain + "'>";
    }

    @Override
    void header(StartTag header) {
        write(handshake(header));
        hasSentHandshake = true;
    }

    static String handshake(StartTag header) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-1")
                    .digest((header.attribute("id") + SECRET).getBytes(StandardCharsets.UTF_8));
            return "<handshake>" + HexFormat.of().formatHex(digest) + "</handshake>";
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException(missing);
        }
    }

    @Override
    void element(Element element) {
        if (!isReadingLimited() || !online) {
            recordService();
        }
        if (element.name().equals("handshake")) {
            online = true;
            unansweredPings = 0;
            probe();
            if (++connections > 1) {
                probeContacts();
                onReconnected.run();
            }
            return;
        }
        if ("ping".equals(element.attribute("id"))) {
            unansweredPings--;
        }
        inbox.receive(this, element);
    }

    private boolean isAbsent() {
        return lastServedMillis != 0 && world.millis() - lastServedMillis > ABSENT_MILLIS;
    }

    /** Returns whether the server has had a reason to withdraw this component's presence. */
    boolean mayBeWithdrawn() {
        return hasLeftItself || hasBeenAbsent || isAbsent() || isStopped();
    }

    private void recordService() {
        if (isAbsent()) {
            hasBeenAbsent = true;
            history.record(name, node(), EventType.LOSES, Workload.ABSENT);
        }
        lastServedMillis = world.millis();
    }

    /** A component that does not read is not absent, and old input does not show that it is still served. */
    @Override
    void limitReading(int bytes) {
        if (isServed() && node().isReady()) {
            recordService();
        }
        super.limitReading(bytes);
    }

    /** The server answers a ping when it has handled the earlier stanzas. */
    @Override
    boolean isSettled() {
        return online && unansweredPings <= 0;
    }

    /** Asks for the presence that may have been in the broken socket. The answers do not say which sessions have ended. */
    private void probeContacts() {
        Workload.USERS.forEach(user -> write("<presence type='probe' to='" + user + "@" + cluster.domain() + "'/>"));
    }

    boolean hasReconnected() {
        return connections > 1;
    }

    @Override
    void send(String xml, History.@Nullable Sent sent) {
        history.acknowledgeAtOnce(sent);
        own.send(xml);
        write(xml);
    }

    @Override
    void probe() {
        unansweredPings++;
        write("<iq type='get' id='ping' from='" + address() + "' to='" + cluster.domain()
                + "'><ping xmlns='urn:xmpp:ping'/></iq>");
        expectInput();
    }

    @Override
    void disconnected(String reason) {
        if (hasSentHandshake && !isStopped()) {
            history.record(name, node(), EventType.LOSES, reason);
        }
        boolean isEndedByNode = reason.equals("closed") || reason.equals("stream-ended");
        hasLeftItself |= hasSentHandshake && !isEndedByNode && !node().host().isDead();
        hasSentHandshake = false;
    }

    @Override
    long timeoutMillis() {
        return TIMEOUT_MILLIS;
    }
}
