package org.trestle.bridge.link;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.protocol.connector.StandbyAnswer;
import org.trestle.protocol.connector.StanzaPosition;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.XmlWriter;

/**
 * Keeps a component (XEP-0114) connected to two nodes, or to one if only one is known. It sends over the older connection
 * with sequences, and receives over both with the acknowledgements of {@link ConnectorProtocol}. If both fall silent, as
 * they do when their site is cut off, it tries further nodes at once.
 */
public final class ComponentLink extends FailoverLink {
    private static final Logger log = LoggerFactory.getLogger(ComponentLink.class);
    private static final int CONNECTIONS = 2;

    /** How often a component with a site label tries to return to its preferred nodes. */
    private static final Duration RETURN_INTERVAL = Duration.ofSeconds(5);

    /** A stalled node still accepts connections, and the newest connection receives the stanzas. */
    private static final Duration RETURN_DELAY_AFTER_STALL = Duration.ofMinutes(1);

    private static final Duration REFUSED_DELAY = Duration.ofSeconds(2);
    /** A standby replaces its connections before the nodes end them for their incomplete handshakes. */
    private static final Duration STANDBY_CONNECTION_TIME = Duration.ofSeconds(20);

    /** Many programs do not connect again after {@code conflict}, which the node sends. */
    private static final StreamFailure LEASE_ENDED =
            new StreamFailure("connection-timeout", ConnectorProtocol.LEASE_ENDED);

    private static final int MAX_NODE_REQUESTS = 1024;
    private static final String ACK_ID_PREFIX = "sequence-";

    private final DomainJid domain;
    private final boolean prefersFirstNodes;
    private final ReceivedOriginSet origins = new ReceivedOriginSet(this::now);

    /** The connections over which the unanswered requests of the nodes themselves have arrived, by ID. */
    private final Map<String, Connection> nodeRequests = BoundedMap.lru(MAX_NODE_REQUESTS);

    /** The position of the last stanza that a node has derived from its log. */
    private StanzaPosition position = StanzaPosition.START;

    private String secret;
    private boolean hasLease;

    private long requestedCount;
    private long nextReturnNanos;
    private long newestSinceNanos;
    private @Nullable Connection newest;

    /**
     * @param server the served domain that the link asks the nodes for, until one has named the component's server
     * @param prefersFirstNodes whether the link returns to the first two nodes when they are available again
     */
    public ComponentLink(
            Environment environment,
            DomainJid domain,
            DomainJid server,
            String secret,
            boolean prefersFirstNodes,
            Listener listener) {
        super(environment, NodeDialer.Port.COMPONENT, server, domain.domain(), listener);
        this.domain = domain;
        this.secret = secret;
        this.prefersFirstNodes = prefersFirstNodes;
        this.nextReturnNanos = environment.timers().nanos();
    }

    private static DomainJid parentOf(DomainJid domain) {
        return DomainJid.of(ComponentAddresses.parent(domain.domain()));
    }

    public boolean usesSecret(String candidate) {
        return secret.equals(candidate);
    }

    /** Sets the secret of all later handshakes. Connections that a node has accepted stay. */
    public void useSecret(String next) {
        secret = next;
    }

    @Override
    public boolean send(Stanza stanza) {
        Connection origin = stanza instanceof Iq iq && !iq.isRequest() && server.equals(iq.to())
                ? nodeRequests.remove(iq.id())
                : null;
        if (origin == null || origin == sending()) {
            return super.send(stanza);
        }
        // Only the node that has sent a request expects the response.
        origin.write(StanzaResendBuffer.encode(stanza));
        return true;
    }

    @Override
    NodeConnection newConnection(NodeAddress node) {
        return new Connection(node);
    }

    /** The answers to two handshakes can arrive in another order than the cluster has registered the connections. */
    @Override
    NodeConnection active(NodeConnection sendingConnection) {
        return connections.stream()
                .filter(NodeConnection::isAuthenticated)
                .max(Comparator.comparingLong(each -> ((Connection) each).index))
                .orElse(sendingConnection);
    }

    @Override
    Duration refusedDelay() {
        return REFUSED_DELAY;
    }

    @Override
    void requestAck(NodeConnection connection, long count) {
        requestedCount = count;
        connection.write("<iq type='set' id='" + ACK_ID_PREFIX + count
                + "'><sequence xmlns='urn:trestle:sequence:0' name='" + uniqueName + "' count='" + count + "'/></iq>");
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    void checkConnections() {
        boolean hasAlternative = connections.stream().anyMatch(ComponentLink::isResponsive);
        for (NodeConnection each : List.copyOf(connections)) {
            Connection connection = (Connection) each;
            // The node ends a connector's silent connection just as early, so only a new one can keep the session.
            Duration timeout = hasAlternative || (isTransparent() && connection.isAuthenticated())
                    ? FAILOVER_TIMEOUT
                    : SILENCE_TIMEOUT;
            if (connection.isSilentFor(timeout)) {
                connection.abort("the node did not answer within " + timeout.toSeconds() + " s");
            } else if (connection.isAuthenticated()) {
                connection.keepAlive();
            } else {
                connection.repeatHandshake();
            }
        }
        if (isStalled() && connections.stream().anyMatch(each -> each != sending() && isResponsive(each))) {
            nextReturnNanos = now() + RETURN_DELAY_AFTER_STALL.toNanos();
            leaveStalledNode();
        }
        if (prefersFirstNodes && isOpen() && now() - nextReturnNanos >= 0) {
            nextReturnNanos = now() + RETURN_INTERVAL.toNanos();
            addresses().stream().limit(CONNECTIONS).forEach(this::connectIfDue);
        }
        closeSurplus();
        receiveFromAnotherHost();
    }

    /**
     * The node that delivers returns the unconfirmed messages if the connector vanishes, so the two must not share a host. The
     * cluster delivers to the newest connection. If that is the local one, the link replaces the other.
     */
    private void receiveFromAnotherHost() {
        NodeConnection other = sending();
        if (other == null
                || !isTransparent()
                || !isOpen()
                || connections.size() != CONNECTIONS
                || now() - newestSinceNanos <= FAILOVER_TIMEOUT.toNanos()
                || !connections.stream().allMatch(ComponentLink::isResponsive)) {
            return;
        }
        if (active(other).isOnThisHost() && !other.isOnThisHost()) {
            log.info("leaving {} for a new connection, so that a node on another host delivers", other.node());
            other.leave();
        }
    }

    /** The calls of the packaged bridge move elsewhere when it is lost, so the cluster must not wait for it. */
    private boolean isTransparent() {
        return environment.giveUpAfter() != null;
    }

    @Override
    void beforeClose(String reason) {
        if (hasLease) {
            String release = Element.of(ConnectorProtocol.RELEASE.name(), ConnectorProtocol.NAMESPACE)
                    .attribute(ConnectorProtocol.REASON_ATTRIBUTE, reason)
                    .build()
                    .toString();
            connections.stream()
                    .filter(NodeConnection::isAuthenticated)
                    .forEach(each -> ((Connection) each).release(release));
        }
    }

    /**
     * An instance that is invited from the start waits for as long as a node answers. A standby has nothing to lose, so it also outlasts an
     * outage of the cluster.
     */
    @Override
    boolean isWaitingForLease() {
        return newest == null && (super.isWaitingForLease() || wasStandby());
    }

    /** Asks for the lease at once, because the listener's readiness has changed. */
    public void repeatHandshakes() {
        List.copyOf(connections).forEach(each -> ((Connection) each).repeatHandshake());
    }

    private void onStandbyAnswer(StandbyAnswer answer) {
        if (newest == null) {
            if (!answer.isInvited() && !wasStandby()) {
                log.info("another instance of {} is active; waiting as its standby", domain);
            }
            onStandby(!answer.isInvited());
            listener.standby(answer);
        }
    }

    private List<NodeAddress> addresses() {
        return environment.nodes().addresses(NodeDialer.Port.COMPONENT);
    }

    /** Returns whether there are too few connections, or none that answers or has just been started. */
    @Override
    boolean needsConnection() {
        // A finishing link must not take the stanzas away from the component's next link.
        return connections.size() < (isOpen() ? CONNECTIONS : 1)
                || connections.stream()
                        .allMatch(each -> each.isSilentFor(PROBE_AFTER.multipliedBy(each.isAuthenticated() ? 2 : 1)));
    }

    /**
     * Closes the least preferred connection if more than two answer. The cluster delivers to the newest connection, so that
     * one stays, and the others first get time to deliver what is in flight.
     */
    private void closeSurplus() {
        List<NodeConnection> working =
                connections.stream().filter(ComponentLink::isResponsive).toList();
        if (working.size() > CONNECTIONS && now() - newestSinceNanos > FAILOVER_TIMEOUT.toNanos()) {
            working.stream()
                    .filter(each -> each != newest)
                    .max(Comparator.comparingInt(each -> addresses().indexOf(each.node())))
                    .ifPresent(each -> {
                        log.info("leaving {}, because two other nodes are connected", each.node());
                        each.leave();
                    });
        }
    }

    private static boolean isResponsive(NodeConnection connection) {
        return connection.isAuthenticated() && !connection.isSilentFor(PROBE_AFTER.multipliedBy(2));
    }

    @Override
    void onConnectionLost(NodeConnection connection) {
        nodeRequests.values().removeIf(each -> each == connection);
        chooseSending();
    }

    private void chooseSending() {
        if (sending() == null) {
            connections.stream()
                    .filter(NodeConnection::isAuthenticated)
                    .min(Comparator.comparing(each -> !isResponsive(each)))
                    .ifPresent(connection -> {
                        requestAck(connection, output.acknowledged());
                        sendOver(connection, true);
                    });
        }
    }

    private void onAuthenticated(Connection connection, @Nullable String nodeId) {
        if (nodeId != null) {
            environment.nodes().identify(connection.node(), nodeId);
        }
        for (NodeConnection other : connections) {
            if (other != connection
                    && isResponsive(other)
                    && environment.nodes().isSameNode(other.node(), connection.node())) {
                connection.leave(); // A second address of one node does not protect against its failure.
                return;
            }
        }
        newest = connection;
        newestSinceNanos = now();
        onAccepted(connection);
        chooseSending();
    }

    /** Handles the answer to a sequence request, and returns false for any other stanza. */
    private boolean handleAck(Connection connection, Stanza stanza) {
        if (!(stanza instanceof Iq iq) || iq.isRequest() || !connection.expectsAnswer(iq)) {
            return false;
        }
        if (connection == sending() && iq.id().equals(ACK_ID_PREFIX + requestedCount)) {
            if (iq.isError()) {
                onAckRefused();
            } else {
                onAcknowledged(requestedCount);
            }
        }
        return true;
    }

    /** Records the origin that a node has announced for a stanza, and returns whether the stanza is new. */
    private boolean isNew(Origin origin) {
        if (origin.id() != null) {
            recordRefusal(origin.id());
            return origins.add(origin.id());
        }
        boolean isNew = origin.position().isAfter(position);
        position = isNew ? origin.position() : position;
        return isNew;
    }

    /** The origin of an error names the sequence and the number of the stanza that it refuses. */
    private void recordRefusal(String originId) {
        if (new SequenceId(originId).isOfRefusals() && originId.contains('/' + uniqueName + '/')) {
            Integer number = Ints.tryParse(originId.substring(originId.lastIndexOf('/') + 1));
            if (number != null) {
                output.onRefused(number);
            }
        }
    }

    private String positionAttribute() {
        return XmlWriter.attribute(ConnectorProtocol.POSITION_ATTRIBUTE, position.toString());
    }

    /** The origin of the stanza with this number on its connection. It has either an ID or a position. */
    private record Origin(String stanzaNumber, @Nullable String id, StanzaPosition position) {}

    private final class Connection extends NodeConnection {
        private final StanzaReader reader = StanzaReader.ofComponent(null);
        private final Deque<Origin> announced = new ArrayDeque<>();

        private final long openedNanos = now();
        private String streamId = "";

        /** See {@link ConnectorProtocol#INDEX_ATTRIBUTE}. */
        private long index;

        private boolean isStandby;
        private final ReceivedCount count = new ReceivedCount();
        private int reported;
        private int reportedConfirmed;
        private StanzaPosition reportedPosition = StanzaPosition.START;

        Connection(NodeAddress node) {
            super(node, environment);
        }

        @Override
        String header() {
            return "<?xml version='1.0'?><stream:stream xmlns='" + Namespaces.COMPONENT + "' xmlns:stream='"
                    + Namespaces.STREAM + "'" + XmlWriter.attribute("to", domain.domain()) + ">";
        }

        @Override
        void onHeader(StartTag tag) {
            streamId = String.valueOf(tag.attribute("id"));
            sendHandshake();
        }

        void repeatHandshake() {
            if (isStandby && now() - openedNanos > STANDBY_CONNECTION_TIME.toNanos()) {
                leave();
            } else if (isStandby) {
                isStandby = false;
                sendHandshake();
            }
        }

        private void sendHandshake() {
            write("<handshake " + ConnectorProtocol.HANDSHAKE_ATTRIBUTE + "='1'"
                    + (isTransparent()
                            ? XmlWriter.attribute(ConnectorProtocol.TRANSPARENT_ATTRIBUTE, "1")
                                    + leaseRequest(hasLease).xml()
                                    + (listener.isContested()
                                            ? XmlWriter.attribute(ConnectorProtocol.CONTESTED_ATTRIBUTE, "1")
                                            : "")
                                    + positionAttribute()
                            : "")
                    + ">"
                    + ConnectorProtocol.handshake(streamId, secret) + "</handshake>");
        }

        void keepAlive() {
            if (!reportedPosition.equals(position) || reportedConfirmed != count.confirmed()) {
                report();
            } else {
                write(" ");
            }
        }

        boolean expectsAnswer(Iq iq) {
            return (iq.from() == null || server.equals(iq.from())) && iq.id().startsWith(ACK_ID_PREFIX);
        }

        @Override
        void onElement(Token.Child child) {
            StartTag tag = child.tag();
            if (!isAuthenticated()) {
                if (tag.name().equals("handshake")) {
                    hasLease |= tag.attribute(ConnectorProtocol.LEASE_ATTRIBUTE) != null;
                    String named = tag.attribute(ConnectorProtocol.SERVER_ATTRIBUTE);
                    server = named != null && Jid.parse(named) instanceof DomainJid jid ? jid : parentOf(domain);
                    PingHabit poolsPings = PingHabit.of(tag.attribute(ConnectorProtocol.PINGS_ATTRIBUTE));
                    if (poolsPings != null && newest == null) {
                        listener.inPool(poolsPings);
                    }
                    Long logIndex = Longs.tryParse(String.valueOf(tag.attribute(ConnectorProtocol.INDEX_ATTRIBUTE)));
                    index = logIndex == null ? 0 : logIndex;
                    markAuthenticated();
                    onAuthenticated(this, tag.attribute("node"));
                } else if (tag.is(StandbyAnswer.ELEMENT, ConnectorProtocol.NAMESPACE)) {
                    isStandby = true;
                    onStandbyAnswer(StandbyAnswer.read(tag::attribute));
                }
            } else if (tag.is(ConnectorProtocol.SLOWED.name(), ConnectorProtocol.NAMESPACE)) {
                onSlowed(this);
            } else if (tag.is(ConnectorProtocol.YIELD.name(), ConnectorProtocol.NAMESPACE)) {
                onYieldRequested();
            } else if (tag.is("origin", ConnectorProtocol.NAMESPACE)) {
                announced.add(new Origin(
                        String.valueOf(tag.attribute("stanza")),
                        tag.attribute("id"),
                        StanzaPosition.parse(tag.attribute(ConnectorProtocol.POSITION_ATTRIBUTE))));
            } else {
                onStanza(reader.read(child));
            }
        }

        private void onStanza(StanzaParseResult result) {
            Stanza stanza = result instanceof StanzaParseResult.Valid valid ? valid.stanza() : null;
            if (!isOpen()) {
                // The stanza is not acknowledged, so the cluster passes it to the component's next connection.
                announced.clear();
                if (stanza != null) {
                    handleAck(this, stanza);
                }
                return;
            }
            count.increment();
            Origin origin = announced.peek();
            boolean isNew = origin == null
                    || !origin.stanzaNumber().equals(Integer.toUnsignedString(count.received()))
                    || isNew(announced.remove());
            if (stanza != null && isNew && !handleAck(this, stanza)) {
                if (stanza instanceof Iq iq && iq.isRequest() && server.equals(iq.from())) {
                    nodeRequests.put(iq.id(), this);
                }
                deliver(stanza, count);
            }
        }

        @Override
        void afterElements() {
            if (reported != count.received()) {
                report();
            }
        }

        /** The node returns the messages that are unconfirmed when the lease ends, so it needs the final count. */
        void release(String xml) {
            if (reportedConfirmed != count.confirmed()) {
                report();
            }
            write(xml);
        }

        private void report() {
            String more = reportedPosition.equals(position) ? "" : positionAttribute();
            reported = count.received();
            reportedConfirmed = count.confirmed();
            if (reportedConfirmed != reported) {
                more += XmlWriter.attribute(
                        ConnectorProtocol.CONFIRMED_ATTRIBUTE, Integer.toUnsignedString(reportedConfirmed));
            }
            reportedPosition = position;
            write("<received xmlns='" + ConnectorProtocol.NAMESPACE + "' count='" + Integer.toUnsignedString(reported)
                    + "'" + more + "/>");
        }

        @Override
        void onClosed(String reason) {
            StreamFailure failure = failure();
            if (failure != null && failure.condition().equals("conflict") && isTransparent()) {
                fail(LEASE_ENDED);
            }
            ComponentLink.this.onClosed(
                    this,
                    failure != null && failure.isRefusal()
                            ? "the node does not accept this domain or secret (" + failure.condition()
                                    + "); write a new configuration with \"trestle bridge init\" and restart the bridge"
                            : reason);
        }
    }
}
