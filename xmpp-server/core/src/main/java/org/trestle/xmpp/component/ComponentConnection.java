package org.trestle.xmpp.component;

import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Tables;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.StanzaPosition;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ComponentTraffic;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.Arrival;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilter;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;
import org.trestle.xmpp.stream.StanzaWrittenListener;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;
import org.trestle.xmpp.stream.component.ConnectorHandshake;

/**
 * One connection of a component. Both the active connection and spare connections may send. Stanzas must be from the
 * component's own domain, and those without a {@code to} address are for the server.
 */
final class ComponentConnection extends Endpoint implements StanzaWrittenListener, ConnectorSessions.Connection {
    private static final Logger LOG = LoggerFactory.getLogger(ComponentConnection.class);
    private static final String PING_ID_PREFIX = "alive-";
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    private final String name;
    private final String sessionId;
    private final DomainJid domain;
    private final DomainJid server;
    private final Components components;
    private final ComponentTraffic traffic;
    private final PendingSocketWriteQueue unwritten = new PendingSocketWriteQueue(memory());
    private final DuplicateFilter duplicateFilter = new DuplicateFilter();
    private final ComponentStanzaAckCounter sequence;
    private final ConnectorMessageCommitter messages =
            new ConnectorMessageCommitter(context().timers(), this::isOpen);
    private final SenderStanzaSequencer order =
            new SenderStanzaSequencer(context().router().paths(), loop(), SenderStanzaSequencer.Scope.RECIPIENT);

    /** Null unless the peer is a connector or the packaged bridge. */
    private final @Nullable ConnectorAcknowledgements connector;

    /** The secret that the peer has proved; null until the connection is registered. */
    private volatile @Nullable Secret secret;

    /** Null unless the peer is a plain component. */
    private final @Nullable UnreadMessageTracker unread;

    /** Whether this node has given up on the peer, which is silent or does not read. */
    private boolean isAborted;

    /** Null unless the peer is a connector with a lease. */
    private @Nullable UnconfirmedDeliveries unconfirmed;

    private int pings;
    private boolean hasRequestedSequence;

    /** Whether a waiting stanza was left for the connector to resend. So are all later ones, which would overtake it. */
    private boolean leavesStanzasToConnector;

    private boolean hasLease;

    /** Why the connector's program has gone, or null unless the connector has released its lease. */
    private @Nullable String releaseReason;

    /** Whether the handshake has succeeded. */
    private boolean isAccepted;

    /** Whether this node has ended the connection, or is about to, for a reason that is not the component's. */
    private volatile boolean isInterrupted;

    /** Whether the connection has broken in a way that the component's program need not have caused. */
    private boolean isCut;

    private boolean disconnected;
    private boolean finished;
    private boolean removedFromDirectory;
    private boolean closeAnnounced;

    /**
     * @param name the name of the call bridge
     * @param server the local domain that the component knows as its server
     * @param handshake null unless the peer acknowledges stanzas; the write to the socket then counts as delivery
     */
    ComponentConnection(
            String id,
            String name,
            DomainJid domain,
            DomainJid server,
            XmppStream stream,
            @Nullable ConnectorHandshake handshake,
            Components components) {
        super(id, Priority.RESERVED, stream, components.context());
        this.name = name;
        this.sessionId = ConnectorSessions.sessionOf(domain.domain(), id);
        this.domain = domain;
        this.server = server;
        this.components = components;
        this.traffic = components.delivery().traffic().of(domain.domain());
        this.sequence = new ComponentStanzaAckCounter(this, context().replication());
        this.connector = handshake == null
                ? null
                : new ConnectorAcknowledgements(stream, handshake.position(), ConnectorSessions.isSession(sessionId));
        this.unread = handshake == null ? new UnreadMessageTracker(context().nanos()) : null;
        if (handshake == null) {
            stream.watch(this);
        }
    }

    ComponentHandshakeResult accepted(NodeId self, long index, boolean withLease, @Nullable PingHabit poolsPings) {
        isAccepted = true;
        hasLease = withLease;
        unconfirmed = withLease ? components.vanishedConnectors().newDeliveries() : null;
        ConnectorAcknowledgements acks = connector;
        return acks == null
                ? new ComponentHandshakeResult.Accepted(this)
                : new ComponentHandshakeResult.Accepted(this, () -> {
                    restartIdleTimer();
                    return acks.answerHandshake(self, index, withLease, poolsPings, domain, server);
                });
    }

    /** A connector gets heartbeats, so it can wait for an acknowledgement until its stanzas have left this node's queues. */
    @Override
    public boolean resendsUnacknowledged() {
        return connector != null;
    }

    /** A connection that is not open acknowledges nothing more, so a connector continues on its other one. */
    @Override
    public boolean willResend() {
        return connector != null && !isOpen() && !stream().endedByPeer();
    }

    @Override
    public String sessionId() {
        return sessionId;
    }

    @Override
    public StanzaPosition reportedPosition() {
        return connector == null ? StanzaPosition.START : connector.reportedPosition();
    }

    @Override
    public boolean nonza(Element element) {
        if (element.is(ConnectorProtocol.RELEASE.name(), ConnectorProtocol.NAMESPACE)) {
            releaseReason = Objects.requireNonNullElse(element.attribute(ConnectorProtocol.REASON_ATTRIBUTE), "");
            return true;
        }
        Integer count = connector == null ? null : connector.acknowledgedBy(element);
        if (count != null) {
            if (unconfirmed != null) {
                unconfirmed.confirm(ConnectorAcknowledgements.confirmedBy(element, count));
            }
            written(count);
        }
        return count != null;
    }

    @Override
    protected void onTick() {
        if (connector != null && connector.isHandshakeAnswered()) {
            checkConnector();
        }
        if (unread != null) {
            unread.tick(context().nanos(), hasReceivedSince(unread.lastTickNanos()));
        }
    }

    @Override
    protected void abortConnection(StreamError error) {
        isAborted = true;
        super.abortConnection(error);
    }

    /** Records that this node is ending the connection. Returns false if it has begun to, or the connection has ended. Thread-safe. */
    boolean markInterrupted() {
        boolean isFirst = !isInterrupted && !isClosed();
        if (isFirst) {
            isInterrupted = true;
        }
        return isFirst;
    }

    /** Returns whether the end of this connection does not show that the component's program has ended. */
    boolean isExpectedBack() {
        return isInterrupted || isCut || !isAccepted;
    }

    /**
     * A load balancer may cut its connections to a node that has closed its port. When it stops, its connections end like those of
     * a program that exits without closing its stream.
     */
    @Override
    public void broken() {
        if (components.isLeaving()) {
            markInterrupted();
        }
        isCut = connector == null && (stream().wasReset() || connectionPeer().path() != ConnectionPeer.Path.DIRECT);
        closed();
    }

    boolean releasesLease() {
        return releaseReason != null;
    }

    /** Returns why this connection has ended, for the operator. */
    String endCause() {
        return releaseReason == null || releaseReason.isEmpty()
                ? stream().endCause()
                : "its connector reports: " + releaseReason;
    }

    String name() {
        return name;
    }

    @Nullable
    Secret secret() {
        return secret;
    }

    void authenticatedWith(Secret proved) {
        secret = proved;
    }

    DomainJid server() {
        return server;
    }

    @Override
    public DomainJid address() {
        return domain;
    }

    /**
     * Returns the key under which the presence delivered to this connection is tracked. All connections of a component
     * share the key, so that the tracked presence survives a switch to another connection.
     */
    @Override
    public String audience() {
        return COMPONENT_AUDIENCE + domain;
    }

    @Override
    public void stanza(Stanza stanza) {
        if (isClosed()) {
            return;
        }
        if (hasLease && context().replication().mayHaveFailedOver()) {
            // After a pause, this node cannot know whether another instance has taken over.
            end(StreamError.of(
                    StreamError.Condition.SYSTEM_SHUTDOWN, "this node has lost quorum; connect to another node"));
            return;
        }
        context().tap().fromPeer(domain, stanza);
        if (unread != null) {
            unread.onReceived(stanza);
        }
        Jid from = stanza.from();
        if (from != null && !from.domain().equals(domain.domain())) {
            context().meters().invalidFrom();
            end(StreamError.of(
                    StreamError.Condition.INVALID_FROM,
                    "this stream belongs to " + domain + " and cannot send as " + from));
            return;
        }

        Stanza stamped = from == null ? stanza.withFrom(domain) : stanza;
        Stanza addressed = stamped.to() == null ? stamped.withTo(server) : stamped;
        if (addressed instanceof Iq iq
                && iq.isRequest()
                && server.equals(iq.to())
                && ComponentStanzaAckCounter.NAMESPACE.equals(iq.content().firstNamespace())) {
            if (!hasRequestedSequence) {
                hasRequestedSequence = true;
                continueSequence();
            }
            sequence.handleRequest(iq);
        } else {
            sequence.next();
            if (isTraffic(addressed, addressed.to())) {
                traffic.onReceived();
            }
            if (hasLease) {
                Stanza tagged = components.poolRouter().tagged(addressed, sessionId);
                order.receive(
                        tagged, this, components.poolRouter().onSent(tagged, sessionId, !order.hasWaitingStanzas()));
            } else {
                order.receive(addressed, this);
            }
        }
    }

    /** The pings, acknowledgements and reports between the component and its server do not count as its traffic. */
    private boolean isTraffic(Stanza stanza, @Nullable Jid peer) {
        return !(stanza instanceof Iq && (peer == null || server.equals(peer)));
    }

    private void continueSequence() {
        if (connector != null) {
            order.continueFromOtherNode();
        }
        continueBehindOwedStanzas();
    }

    @Override
    public @Nullable String acknowledgementScope() {
        return hasRequestedSequence ? id() : null;
    }

    @Override
    public void handle(Stanza stanza) {
        leavesStanzasToConnector |= order.deferredPosition() != null && willResend();
        if (!leavesStanzasToConnector) {
            context().router().routeReceived(stanza, this);
        }
    }

    /**
     * Called for an inbound stanza that the stream handled itself, for example by rejecting it. The stanza counter
     * still advances, to stay in step with the component's own count.
     */
    @Override
    public void answered(@Nullable Stanza reply) {
        sequence.next();
        super.answered(reply);
    }

    @Override
    protected SenderStanzaSequencer order() {
        return order;
    }

    @Override
    protected StreamPosition receivedPosition() {
        int number = context().replication().supportsFailover() ? sequence.number() : 0;
        return new StreamPosition(sequence.name(), number, sequence.isResending());
    }

    @Override
    protected void deferReceivedAckUntil(CompletionStage<?> written) {
        sequence.deferAckUntil(written);
    }

    @Override
    public CompletionStage<Tables.Outcome> commit(Tables tables, Change change) {
        return connector != null && ConnectorMessageCommitter.isNumbered(change)
                ? messages.commit(() -> super.commit(tables, change))
                : super.commit(tables, change);
    }

    @Override
    public Arrival recordArrival(String sender, int number) {
        return duplicateFilter.record(sender, number);
    }

    @Override
    public boolean hasArrived(String sender, int number) {
        return duplicateFilter.contains(sender, number);
    }

    @Override
    protected boolean write(Stanza routed, @Nullable StanzaSource source, boolean copy, StanzaOrigin origin) {
        Stanza stanza = connector == null ? routed : components.poolRouter().asWritten(routed, sessionId);
        if (connector != null) {
            connector.announce(origin);
        }
        if (!super.write(stanza, source, copy, origin)) {
            return false;
        }
        unwritten.add(routed, origin);
        if (isTraffic(routed, routed.from())) {
            traffic.onWritten();
        }
        if (hasLease) {
            components.poolRouter().onDelivered(stanza, sessionId);
        }
        return true;
    }

    @Override
    protected long stateBytes() {
        return duplicateFilter.footprint() + (unread == null ? 0 : unread.messages.footprint());
    }

    @Override
    public void recordSkipped(StanzaOrigin origin) {
        // The receipt would also cover the earlier stanzas that a closed connection has not accepted.
        // During the handshake, the stream ends before this endpoint is notified.
        if (isOpen() && !stream().hasEnded()) {
            unwritten.skip(origin);
            components.delivery().sendReceipts();
        }
    }

    @Override
    public void written(int stanzas) {
        if (unread != null) {
            unread.onWritten(stanzas);
        }
        unwritten.written(stanzas, unread == null ? unconfirmed : unread.messages);
        components.delivery().sendReceipts();
        finish();
    }

    @Override
    public void connectionClosed() {
        disconnected = true;
        finish();
    }

    /** Finishes closing the connection, once nothing more can be written to its socket. */
    private void finish() {
        // A connector recognizes a stanza that reaches it over both connections, so there is no need to wait for it.
        if (!finished && !isOpen() && (disconnected || unwritten.isEmpty() || connector != null)) {
            finished = true;
            unwritten.clear();
            if (unconfirmed != null) {
                components.vanishedConnectors().onClosed(this, unconfirmed);
            } else if (unread != null
                    && (isAborted || (stream().wasReset() && !isInterrupted))
                    && !stream().endedByPeer()) {
                returnUnread(UnreadMessageTracker.UNREAD);
            }
        }
        announceClosed();
    }

    /** Returns the messages that a plain component may not have read, and reports those whose senders are no longer known. */
    void returnUnread(StanzaError error) {
        int forgotten = unread == null
                ? 0
                : unread.messages.drain(message -> context().router().refuse(message, error, "", 0));
        if (forgotten > 0) {
            traffic.onUntracked(forgotten);
            LOG.warn(
                    "component={} may not have read {} earlier messages, which were too many to be returned; a connector would prevent this",
                    domain,
                    forgotten);
        }
    }

    /** Pings a plain component that has got messages. Its answer shows that it has read everything. */
    void askWhetherRead() {
        if (unread != null && unread.messages.hasHadMessages() && isOpen()) {
            ping();
            unread.awaitAnswerTo(PING_ID_PREFIX + pings);
        }
    }

    /** Returns null once {@link #askWhetherRead} has its answer, and otherwise a value that changes while the component works. */
    @Nullable
    Integer readingProgress() {
        return unread != null && unread.awaitsAnswer() && isOpen() ? unread.progress() : null;
    }

    /** Called when every node has applied the removal of this connection from the directory. Thread-safe. */
    void removedFromDirectory() {
        onLoop(() -> {
            removedFromDirectory = true;
            announceClosed();
        });
    }

    private void announceDisconnect() {
        if (!stream().endedByPeer()) {
            components.delivery().componentDisconnected(domain.domain());
        }
    }

    private void announceClosed() {
        if (finished && removedFromDirectory && !closeAnnounced) {
            closeAnnounced = true;
            announceDisconnect(); // The bus has discarded the first announcement if this node was fenced.
            components.delivery().componentConnectionClosed(id());
        }
    }

    /**
     * Ends the stream gracefully, after every node has applied its removal from the directory; see {@link #closeGracefully}.
     * Thread-safe.
     */
    void closeAfterRemoval(StreamError error) {
        onLoop(() -> {
            closeGracefully(error);
            removedFromDirectory = true;
            finish();
        });
    }

    @Override
    public void ping() {
        deliver(Iq.of(Iq.Type.GET, server, domain, PING_ID_PREFIX + ++pings, PING), null);
    }

    @Override
    protected void onClosed() {
        announceDisconnect();
        finish();
        // Removing the connection withdraws the component's presence, which must not overtake its last stanzas.
        order.whenIdle(() -> components.removeClosed(this));
    }

    @Override
    public String toString() {
        return domain + " (" + id() + ')';
    }
}
