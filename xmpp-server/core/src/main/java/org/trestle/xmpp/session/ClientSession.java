package org.trestle.xmpp.session;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.EndpointStanzaSequencerAdapter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer;
import org.trestle.xmpp.endpoint.order.StanzaPath;
import org.trestle.xmpp.session.SessionLifecycle.Connection;
import org.trestle.xmpp.session.SessionLifecycle.Ownership;
import org.trestle.xmpp.session.SessionLifecycle.Phase;
import org.trestle.xmpp.stream.ConferenceUrlParameters;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.XmppStream;

/**
 * The session of one bound resource (RFC 6120 7, RFC 6121 4). It stamps the client's stanzas with its full JID and
 * handles those without a {@code to} address (RFC 6120 10.3). {@link SessionPresence} manages its presence, and
 * {@link StreamManagementOperations} lets the client resume it after losing the connection.
 */
public final class ClientSession extends Endpoint {
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    private final FullJid jid;
    private volatile ConferenceUrlParameters query;
    private final Sessions sessions;
    private final SessionPresence presenceState;
    private final SessionLifecycle lifecycle;
    private final SessionLogin login;
    private final SessionAttributes attributes = new SessionAttributes();
    private final StreamManagementOperations manager;
    private final SenderStanzaSequencer order;
    private final SenderStanzaSequencer.Sender inbound =
            new EndpointStanzaSequencerAdapter(this, this::dispatch, this::pending);
    private final @Nullable PendingServiceRequests serviceRequests;
    private @Nullable RebindOrderGuard rebindGuard;
    private @Nullable PacedOutput pacedOutput;
    private int pings;

    /** Whether another node was ever asked to adopt this session. */
    private boolean offered;

    ClientSession(String id, FullJid jid, XmppStream stream, Phase phase, Sessions sessions) {
        super(id, sessions.priorityOf(jid), stream, sessions.context());
        this.jid = jid;
        this.query = stream.query();
        this.sessions = sessions;
        this.lifecycle = new SessionLifecycle(phase);
        this.login = new SessionLogin(this, sessions.enforcer());
        this.serviceRequests = priority() == Priority.RESERVED
                ? new PendingServiceRequests(context().nanos())
                : null;
        this.presenceState = new SessionPresence(this, sessions);
        this.manager = sessions.sessionContext().streamManagers().apply(this);
        this.order = new SenderStanzaSequencer(
                context().router().paths(),
                loop(),
                priority() == Priority.RESERVED
                        ? SenderStanzaSequencer.Scope.RECIPIENT
                        : SenderStanzaSequencer.Scope.STREAM);
    }

    SessionContext sessionContext() {
        return sessions.sessionContext();
    }

    @Override
    public FullJid address() {
        return jid;
    }

    /** Returns the URL parameters and the verified token of the login; they move with the session. Thread-safe. */
    public ConferenceUrlParameters query() {
        return query;
    }

    /**
     * Replaces the URL parameters and token of the login when the session is resumed or restored. The caller must
     * replicate the change.
     */
    public void query(ConferenceUrlParameters replacement) {
        query = replacement;
    }

    /** Returns the login that this session was derived from. Runs on the session's event loop. */
    public LoginCredential credential() {
        return login.credential();
    }

    public SessionLogin login() {
        return login;
    }

    public SessionLifecycle lifecycle() {
        return lifecycle;
    }

    /** Returns the session's presence state, which is confined to its event loop. */
    public SessionPresence presenceState() {
        return presenceState;
    }

    /** Returns the output for stanzas that the server derives from its state. Runs on the session's event loop. */
    public PacedOutput pacedOutput() {
        if (pacedOutput == null) {
            pacedOutput = new PacedOutput(this);
        }
        return pacedOutput;
    }

    // The following methods handle stanzas from the client.

    @Override
    public void stanza(Stanza stanza) {
        if (manager.isEnabled() && (!isOpen() || mayHaveFailedOver())) {
            return; // Ignore the stanza. It is not counted as handled, so the client will resend it.
        }
        if (!isClosed() && handle(stanza) == StanzaPath.ROOM_MESSAGE) {
            manager.inbound().incrementForRoomMessage();
        } else {
            manager.inbound().increment();
        }
    }

    /**
     * Returns whether the session may be continuing on another node. If so, the caller must ignore the incoming stanza,
     * because the client will resend it there. If this node's lease has expired, this method also closes the
     * connection.
     */
    private boolean mayHaveFailedOver() {
        if (lifecycle.connection() == Connection.ATTACHED
                && isResumable()
                && context().replication().mayHaveFailedOver()) {
            lifecycle.beginDisconnect();
            // The close is deferred, because the stream is still dispatching stanzas that it has already read.
            loop().execute(() -> {
                dropConnection();
                lifecycle.endDisconnect();
            });
        }
        return lifecycle.connection() != Connection.ATTACHED;
    }

    /** Returns the path of the stanza, or null if it was refused or has to wait for an earlier one. */
    private @Nullable StanzaPath handle(Stanza stanza) {
        Jid from = stanza.from();
        if (from != null && !from.equals(jid) && !from.equals(jid.bareJid())) {
            context().meters().invalidFrom();
            end(StreamError.of(
                    StreamError.Condition.INVALID_FROM,
                    "this stream belongs to " + jid + " and cannot send as " + from));
            return null;
        }
        Stanza addressed = stanza.to() == null && !(stanza instanceof Presence) ? stanza.withTo(jid.bareJid()) : stanza;
        if (serviceRequests != null) {
            serviceRequests.sentByService(addressed, context().nanos());
        }
        return order.receive(addressed, inbound);
    }

    private void dispatch(Stanza stanza) {
        if ((order.deferredPosition() != null && willResend()) || wasRefused()) {
            return;
        }
        if (stanza instanceof Presence sent) {
            presenceState.handle(sent);
        } else {
            route(stanza);
        }
    }

    /** Returns whether the stanza being handled is resent, and an error for it has been sent to the client already. */
    private boolean wasRefused() {
        return manager.inbound().hasRecentlyMigrated()
                && manager.replication().hasReceived(StanzaOrigin.refusalOf(id()), sequenceNumber());
    }

    @Override
    protected SenderStanzaSequencer order() {
        return order;
    }

    @Override
    public void answered(@Nullable Stanza reply) {
        manager.inbound().increment();
        super.answered(reply);
    }

    @Override
    public boolean nonza(Element element) {
        return isClosed() || sessionContext().nonzas().handle(this, element);
    }

    /**
     * Returns the sequence number of the stanza being handled. Recipients use it to detect a duplicate if the client
     * resends the stanza after a failover. It is 0 if failover is not possible. Runs on the session's event loop.
     */
    @Override
    public int sequenceNumber() {
        SenderStanzaSequencer.StreamPosition deferred = order.deferredPosition();
        if (deferred != null) {
            return deferred.sequenceNumber();
        }
        return context().replication().supportsFailover() ? manager.inbound().sequenceNumber() : 0;
    }

    /** Routes a stanza with this resource as its sender. */
    void route(Stanza stanza) {
        context().router().routeReceived(stanza.withFrom(jid), this);
    }

    // The following methods are called by the router and by features.

    /**
     * Answers a presence probe if its sender is authorized to see this session's presence, and ignores it otherwise
     * (RFC 6121 4.3.2).
     */
    @Override
    public Delivery handleProbe(Presence probe, @Nullable StanzaSource source) {
        if (isClosed()) {
            return Delivery.CLOSED;
        }
        presenceState.handleProbe(probe);
        return Delivery.ACCEPTED;
    }

    /**
     * Returns the last broadcast presence, or null if the session is not available. Runs on the session's event loop.
     */
    public @Nullable Presence presence() {
        return presenceState.last();
    }

    /** Returns the value of an attribute, or its default. Runs on the session's event loop. */
    public <T> T get(SessionAttribute<T> attribute) {
        return attributes.get(attribute);
    }

    /** Sets an attribute and replicates it. Runs on the session's event loop. */
    public <T> void set(SessionAttribute<T> attribute, T value) {
        if (attributes.put(attribute, value)) {
            replicateState();
        }
    }

    /** Returns all attributes, for taking and restoring snapshots. Features use {@link #get} and {@link #set}. */
    public SessionAttributes attributes() {
        return attributes;
    }

    // The following methods preserve stanza order when this session replaces one with the same full JID on another
    // node.

    /**
     * Starts to detect reordered stanzas, because this session replaces one with the same full JID on another node.
     * Must be called before anything is delivered to this session.
     */
    public void guardOrderAfterRebind() {
        rebindGuard = new RebindOrderGuard(context().nanos());
    }

    /** Returns the guard while stanzas may be in flight to the replaced session, or else null. Runs on the event loop. */
    public @Nullable RebindOrderGuard rebindGuard() {
        return rebindGuard;
    }

    // The following methods support replication and migration between nodes.

    @Override
    public boolean isNew(String sender, int number) {
        return manager.replication().isNew(sender, number);
    }

    @Override
    public void deferAckUntil(CompletionStage<?> written) {
        if (!order.track(written)) {
            manager.inbound().deferAckUntil(written);
        }
    }

    @Override
    protected void onLogPosition(LogPosition position) {
        manager.replication().advanceLogPosition(position);
    }

    /**
     * Updates the session's memory accounting and its replica after a change of its presence, attributes or URL
     * parameters.
     */
    public void replicateState() {
        stateChanged();
        manager.replication().stateChanged();
    }

    @Override
    protected long stateBytes() {
        return presenceState.footprint() + manager.replication().footprint();
    }

    /**
     * Suspends the session because this node has lost its quorum or was declared lost. Nothing more is committed,
     * acknowledged or replicated for it. The session still queues its outbound stanzas, so that it can be resumed from
     * this object instead of from a replica if the node recovers. Thread-safe.
     */
    public void suspend() {
        lifecycle.advance(Ownership.SUSPENDED);
        onLoop(manager.replication()::suspend);
    }

    /**
     * Returns whether this node has stopped serving the session, because the session was suspended or has moved. Such a
     * session can continue only through a failover, as if this node had crashed. Thread-safe.
     */
    public boolean isSuperseded() {
        if (lifecycle.ownership() == Ownership.LOCAL
                && isResumable()
                && context().replication().mayHaveFailedOver()) {
            // The node's lease has expired, but the node is not marked as fenced yet.
            lifecycle.advance(Ownership.SUSPENDED);
        }
        return lifecycle.ownership() != Ownership.LOCAL;
    }

    @Override
    public CompletionStage<Tables.Outcome> commit(Tables tables, Change change) {
        if (isSuperseded()) {
            return CompletableFuture.failedFuture(
                    new ClusterUnavailableException("this node no longer serves the session; nothing was written"));
        }
        return tables.awaitOutcome(
                isResumable() ? tables.commitInEpoch(sessions.node(), change) : tables.commit(change));
    }

    @Override
    public boolean willResend() {
        return isResumable() && isSuperseded();
    }

    @Override
    public boolean isResumable() {
        return manager.isResumable();
    }

    /**
     * Closes the local session object after the session has moved to another node. The directory entry is not removed
     * and queued stanzas are not rerouted, because the new node has taken over both. Runs on the session's event loop.
     */
    public void closeAfterMigration() {
        lifecycle.advance(Ownership.MOVED);
        if (isDetached() || offered) {
            stream().drop();
        } else {
            stream()
                    .abandon(
                            StreamError.of(StreamError.Condition.CONFLICT, "this session was resumed on another node"));
        }
        closed();
    }

    /** Closes the connection without a stream error, as if the network had failed. Thread-safe. */
    public void dropConnection() {
        onLoop(() -> {
            if (isRestoring()) {
                stream().drop();
            } else if (!isClosed() && !isDetached()) {
                manager.detach();
                stream().drop();
            }
        });
    }

    /** Returns false while this node is stopping or has no quorum. Thread-safe. */
    public boolean isNodeAcceptingSessions() {
        return sessions.accepting();
    }

    /** Keeps the client's next stanzas behind those that it has sent on the session's previous node. */
    public void continueOrderAfterMove() {
        order.continueFromOtherNode();
    }

    /** Returns whether the session has moved to this node and its state has not been restored yet. Thread-safe. */
    public boolean isRestoring() {
        return lifecycle.phase() == Phase.RESTORING;
    }

    // The following methods support resumption on a new stream (XEP-0198).

    @Override
    public StreamManagementOperations management() {
        return manager;
    }

    @Override
    protected boolean write(Stanza stanza, @Nullable StanzaSource source, boolean copy, StanzaOrigin origin) {
        if (serviceRequests != null) {
            serviceRequests.deliveredToService(stanza, context().nanos());
        }
        if (pacedOutput != null) {
            pacedOutput.beforeWrite(stanza);
        }
        return manager.write(stanza, source, copy, origin);
    }

    @Override
    protected void onPeerProgress() {
        if (pacedOutput != null) {
            pacedOutput.resume();
        }
    }

    /** Returns the unanswered requests if this is the session of a service account, or else null. Thread-safe. */
    public @Nullable PendingServiceRequests serviceRequests() {
        return serviceRequests;
    }

    @Override
    protected boolean isKeepingUp() {
        return isDetached() || (super.isKeepingUp() && !manager.isQueueFull());
    }

    @Override
    protected boolean isConnected() {
        return !isDetached();
    }

    @Override
    protected boolean isSleeping() {
        return manager.isSleeping();
    }

    /** Returns whether the session has lost its connection and is waiting to be resumed. Thread-safe. */
    public boolean isDetached() {
        return lifecycle.connection() == Connection.DETACHED;
    }

    /**
     * Returns whether the client appears to have read the first {@code count} stanzas sent to it. With stream
     * management, the client must have acknowledged them. Without stream management, any input from the client after
     * the time {@code moment} is taken as evidence. Runs on the session's event loop.
     */
    public boolean hasRead(int count, long moment) {
        return manager.isEnabled() ? manager.hasAcknowledged(count) : hasReceivedSince(moment);
    }

    /** Closes the connection of a resumable session without ending the stream, so that the client resumes. Thread-safe. */
    public void detach() {
        onLoop(() -> {
            if (!isClosed()) {
                setCsiQueue(null);
                dropConnection();
            }
        });
    }

    /**
     * Records that another node has been asked to adopt this disconnected session. The client may still resume on this
     * node before the adoption takes effect. In that case the adoption closes the client's connection without a
     * {@code conflict} error, so that the client can resume again.
     */
    public void markOffered() {
        offered = true;
    }

    /**
     * Ends the session and redirects its client to another host, as soon as the client has acknowledged all stanzas
     * sent to it. This is used for sessions that no other node can continue, and is called repeatedly until the session
     * has ended.
     *
     * @param overdue whether to stop waiting; unacknowledged stanzas are then rerouted by
     *     {@link StreamManagementOperations#releaseQueue}
     */
    public void redirectWhenDrained(Supplier<StreamError> redirect, boolean overdue) {
        onLoop(() -> {
            if (!isOpen() || (isResumable() && sessions.redirectHost() == null)) {
                return;
            }
            if (isDetached()) {
                end(null);
                return;
            }
            setCsiQueue(null);
            if (overdue || (isKeepingUp() && manager.hasAcknowledged(manager.sent()))) {
                closeGracefully(redirect.get());
                sessions.unbind(jid, id());
            } else {
                manager.requestAckOnce();
            }
        });
    }

    @Override
    public void broken() {
        if (manager.isResumable() && !isClosed()) {
            manager.detach();
        } else {
            closed();
        }
    }

    @Override
    protected void abortConnection(StreamError error) {
        if (manager.isResumable()) {
            manager.detach();
            stream().abandon(error);
        } else {
            end(error);
        }
    }

    @Override
    protected void onTick() {
        manager.tick();
        onPeerProgress();
        RebindOrderGuard guard = rebindGuard;
        if (guard != null && guard.isExpired(context().nanos())) {
            rebindGuard = null;
        }
        Instant until = stream().validUntil();
        if (until != null && isConnected() && !context().timers().now().isBefore(until)) {
            // The client's certificate has expired, or its directory must check the password again. End the stream but
            // keep the session, so that the client can resume it after a new login (RFC 6120 4.9.3.16).
            abortConnection(StreamError.of(
                    StreamError.Condition.RESET,
                    "the login or certificate that this stream was opened with has expired"));
        } else if (manager.isOverdue()) {
            abortConnection(StreamError.of(
                    StreamError.Condition.CONNECTION_TIMEOUT,
                    "the client did not answer an acknowledgement request in time"));
        }
    }

    @Override
    protected long nanosUntilOwnCheck() {
        if (!manager.isIdle() || rebindGuard != null || (pacedOutput != null && pacedOutput.isWaiting())) {
            return 0;
        }
        Instant until = stream().validUntil();
        return until == null
                ? Long.MAX_VALUE
                : TimeUnit.SECONDS.toNanos(
                        Duration.between(context().timers().now(), until).toSeconds());
    }

    @Override
    public void ping() {
        if (manager.isEnabled()) {
            manager.requestAck();
        } else {
            deliver(Iq.of(Iq.Type.GET, Jid.of(jid.domain()), jid, "alive-" + ++pings, PING), null);
        }
    }

    @Override
    protected void onClosed() {
        if (isRestoring()) {
            runLater(lifecycle::establish); // Run the tasks that are waiting for the session to be restored.
        }
        if (lifecycle.ownership() == Ownership.MOVED) {
            sessions.unregister(this);
        } else {
            manager.recordFinalCount();
            // Removing the session sends its unavailable presence, so wait until the client's last stanzas have been
            // routed.
            order.whenIdle(() -> sessions.removeEnded(this));
        }
        manager.releaseQueue();
    }

    @Override
    public String toString() {
        return jid + " (" + id() + ')';
    }
}
