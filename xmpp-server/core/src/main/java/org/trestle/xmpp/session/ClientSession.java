package org.trestle.xmpp.session;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ComponentTraffic;
import org.trestle.xmpp.endpoint.CsiQueue;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Outbox.Delivery;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.Arrival;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.endpoint.order.RecipientDeliverySequencer;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;
import org.trestle.xmpp.endpoint.order.StanzaPath;
import org.trestle.xmpp.session.SessionLifecycle.Connection;
import org.trestle.xmpp.session.SessionLifecycle.Phase;
import org.trestle.xmpp.stream.ConferenceUrlParameters;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.XmppStream;

/**
 * The session of one bound resource (RFC 6120 7, RFC 6121 4). It stamps the client's stanzas with its full JID and
 * handles those without a {@code to} address (RFC 6120 10.3). {@link SessionLifecycle} decides what becomes of it, {@link SessionPresence} manages its presence, and
 * {@link StreamManagementOperations} lets the client resume it after losing the connection.
 */
public final class ClientSession extends Endpoint implements UserSession {
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    /** A larger message may need several commits, so only the standby can accept it. */
    private static final int MAX_UNJOURNALED_BYTES = 64 << 10;

    /** No budget covers the IDs that wait for their answers. */
    private static final int MAX_TIMED_ID_CHARS = 128;

    private static final SessionAttribute<Boolean> HAS_REPLACED = SessionAttribute.flag("has-replaced");

    /** Whether the session's next node must claim its owed stanzas. */
    private static final SessionAttribute<Boolean> IS_OWING = SessionAttribute.flag("is-owing");

    private final FullJid jid;
    private volatile ConferenceUrlParameters query;
    private final Sessions sessions;
    private final SessionPresence presenceState;
    private final SessionLifecycle lifecycle;
    private final SessionLogin login;
    private final SessionAttributes attributes = new SessionAttributes();
    private final StreamManagementOperations manager;
    private final SenderStanzaSequencer order;
    private final @Nullable PendingServiceRequests serviceRequests;
    private final @Nullable UnansweredRequestCounter unanswered;
    private @Nullable RebindOrderGuard rebindGuard;
    private @Nullable PacedOutput pacedOutput;

    /** Null until the session has sent a message through the log. */
    private @Nullable CommitChain chain;

    /** Null until the session has sent a request to a component. */
    private @Nullable ComponentRequestTimer requestTimer;

    /** Null until the session has exchanged presence with a call at a component. */
    private volatile @Nullable JoinedCalls joins;

    private int pings;
    private boolean discardsWaitingStanzas;

    ClientSession(String id, FullJid jid, XmppStream stream, Phase phase, Sessions sessions) {
        super(id, sessions.priorityOf(jid), stream, sessions.context());
        this.jid = jid;
        this.query = stream.query();
        this.sessions = sessions;
        this.lifecycle = new SessionLifecycle(this, sessions, phase);
        this.login = new SessionLogin(this, sessions.enforcer());
        this.unanswered = priority() == Priority.ANONYMOUS ? new UnansweredRequestCounter() : null;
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

    @Override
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

    @Override
    public LoginCredential credential() {
        return login.credential();
    }

    @Override
    public boolean isPasswordLogin() {
        return stream().isPasswordLogin();
    }

    public SessionLogin login() {
        return login;
    }

    public SessionLifecycle lifecycle() {
        return lifecycle;
    }

    @Override
    public SessionPresence presenceState() {
        return presenceState;
    }

    @Override
    public PacedOutput pacedOutput() {
        if (pacedOutput == null) {
            pacedOutput = new PacedOutput(this);
        }
        return pacedOutput;
    }

    // The following methods handle stanzas from the client.

    @Override
    public void stanza(Stanza stanza) {
        if (manager.isEnabled() && (!isOpen() || lifecycle.mayHaveFailedOver())) {
            return; // Ignore the stanza. It is not counted as handled, so the client will resend it.
        }
        if (!isRoutable(stanza.to())) {
            answered(StanzaReader.BAD_TO.error(stanza.withFrom(jid)));
            return;
        }
        if (!isClosed()) {
            receive(stanza);
        }
        manager.inbound().incrementOnOwnLoop();
    }

    /** A percent-encoded domain is valid only if it is that of a tenant on this server. */
    private boolean isRoutable(@Nullable Jid to) {
        return to == null || to.isStandard() || context().router().isServiceDomain(to.domain());
    }

    private void receive(Stanza stanza) {
        context().tap().fromPeer(jid, stanza);
        Jid from = stanza.from();
        if (from != null && !from.equals(jid) && !from.equals(jid.bareJid())) {
            context().meters().invalidFrom();
            end(StreamError.of(
                    StreamError.Condition.INVALID_FROM,
                    "this stream belongs to " + jid + " and cannot send as " + from));
            return;
        }
        Stanza addressed = stanza.to() == null && !(stanza instanceof Presence) ? stanza.withTo(jid.bareJid()) : stanza;
        manager.identify(from == null ? addressed : addressed.withFrom(null));
        start(addressed);
    }

    /** Handles a stanza of the journal, which the session's previous node may not have settled. */
    public void replay(Stanza stanza) {
        if (!isClosed() && !login.isRevoked()) {
            start(stanza);
        }
    }

    private void start(Stanza addressed) {
        if (serviceRequests != null) {
            serviceRequests.sentByService(addressed, context().nanos());
        }
        order.receive(addressed, this);
    }

    @Override
    public @Nullable CompletionStage<?> awaitJournal() {
        return manager.replication().awaitJournal();
    }

    @Override
    public boolean mayPrecedeJournal(Stanza message) {
        return message.payload().length <= MAX_UNJOURNALED_BYTES
                && manager.replication().isJournalCurrent();
    }

    @Override
    public void onCommitSkipped() {
        if (isResumable()) {
            chain().onSkipped();
        }
    }

    @Override
    public void beforeHandling(StanzaPath path) {
        // A room message reaches its recipients only through the log.
        if (path != StanzaPath.ROOM_MESSAGE) {
            manager.inbound().usedOtherLoops();
        }
    }

    @Override
    public @Nullable CompletionStage<?> prepare(Presence presence) {
        return willResend() ? null : presenceState.prepare(presence);
    }

    @Override
    public void handle(Stanza stanza) {
        if ((order.deferredPosition() != null && !mayHandleWaitingStanzas()) || wasRefused()) {
            return;
        }
        if (stanza instanceof Presence sent) {
            presenceState.handle(sent);
        } else {
            route(stanza);
        }
    }

    /** The waiting stanzas of a closed session are still handled, unless it has lost its right to send them. */
    private boolean mayHandleWaitingStanzas() {
        return !discardsWaitingStanzas && !willResend() && !isRevoked();
    }

    @Override
    public boolean isRevoked() {
        return isClosed() && login.isRevoked();
    }

    /** Returns whether the stanza being handled is replayed or resent, and an error for it has been sent to the client already. */
    private boolean wasRefused() {
        return manager.inbound().hasMigrated()
                && manager.replication().hasReceived(StanzaOrigin.refusalOf(id()), sequenceNumber());
    }

    @Override
    protected SenderStanzaSequencer order() {
        return order;
    }

    @Override
    public void answered(@Nullable Stanza reply) {
        manager.identify(null);
        manager.inbound().increment();
        super.answered(reply);
    }

    @Override
    public boolean nonza(Element element) {
        return isClosed() || sessionContext().nonzas().handle(this, element);
    }

    /** Recipients use the number to detect a duplicate after a failover. It is 0 if failover is not possible. */
    @Override
    protected StreamPosition receivedPosition() {
        int number =
                context().replication().supportsFailover() ? manager.inbound().sequenceNumber() : 0;
        return new StreamPosition(id(), number, manager.inbound().mayBeResent());
    }

    /** Routes a stanza with this resource as its sender. */
    void route(Stanza stanza) {
        context().router().routeReceived(stanza.withFrom(jid), this);
    }

    // The following methods are called by the router and by features.

    /** Starts to measure the response time, if this is the session's own request. Runs on its event loop. */
    public void timeRequest(Iq iq, ComponentTraffic recipient) {
        Jid to = iq.to();
        if (iq.isRequest() && to != null && jid.equals(iq.from()) && iq.id().length() <= MAX_TIMED_ID_CHARS) {
            if (requestTimer == null) {
                requestTimer = new ComponentRequestTimer();
            }
            requestTimer.onRequest(iq.id(), to, recipient, context().nanos());
        }
    }

    private void expireRequests() {
        if (requestTimer != null && !requestTimer.isIdle() && !isSuperseded()) {
            requestTimer.expire(context().nanos(), isClosed(), to -> SessionEvents.onUnanswered(this, to));
        }
    }

    @Override
    public void deliverWithoutRerouting(Stanza stanza) {
        outbox().deliver(stanza, null, true, null, StanzaOrigin.none());
    }

    /**
     * Answers a presence probe if its sender is authorized to see this session's presence, and ignores it otherwise
     * (RFC 6121 4.3.2).
     */
    @Override
    public Delivery handleProbe(Presence probe, @Nullable StanzaSource source) {
        if (isClosed()) {
            return Delivery.CLOSED;
        }
        lifecycle.whenRestored(() -> presenceState.handleProbe(probe));
        return Delivery.ACCEPTED;
    }

    @Override
    public @Nullable Presence presence() {
        return presenceState.last();
    }

    @Override
    public <T> T get(SessionAttribute<T> attribute) {
        return attributes.get(attribute);
    }

    @Override
    public <T> void set(SessionAttribute<T> attribute, T value) {
        if (attributes.put(attribute, value)) {
            replicateState();
        }
    }

    @Override
    public void setCsiQueue(@Nullable CsiQueue queue) {
        outbox().setCsiQueue(queue);
    }

    @Override
    public boolean hasCsiQueue() {
        return outbox().hasCsiQueue();
    }

    /** Returns all attributes, for taking and restoring snapshots. Features use {@link #get} and {@link #set}. */
    public SessionAttributes attributes() {
        return attributes;
    }

    // The following methods preserve stanza order when this session replaces one with the same full JID.

    /**
     * Starts to detect reordered stanzas, because this session replaces one with the same full JID. Must be called before
     * anything is delivered to this session.
     *
     * @param mayBeForwarded whether the previous session's stanzas may take a detour through another node
     */
    public void guardOrderAfterRebind(boolean mayBeForwarded) {
        attributes.put(HAS_REPLACED, true);
        rebindGuard = mayBeForwarded ? new RebindOrderGuard(context().nanos()) : null;
    }

    /** Returns whether senders may resend stanzas to this session that they first sent to its predecessor. */
    public boolean hasReplacedAnother() {
        return get(HAS_REPLACED);
    }

    /**
     * Ends the session because a new one has its full JID. Its waiting stanzas would arrive behind those of the new
     * session, so they are discarded if the client knows that they are unacknowledged (XEP-0198 4). Thread-safe.
     */
    public void closeAsReplaced(StreamError error) {
        onLoop(() -> {
            discardsWaitingStanzas = !isClosed() && manager.isEnabled();
            manager.replication().passNumbersToSuccessor();
            end(error);
        });
    }

    /** Returns the guard while stanzas may be in flight to the replaced session, or else null. Runs on the event loop. */
    public @Nullable RebindOrderGuard rebindGuard() {
        return rebindGuard;
    }

    // The following methods support replication and migration between nodes.

    @Override
    public Arrival recordArrival(String sender, int number) {
        return manager.replication().recordArrival(sender, number);
    }

    @Override
    protected void deferReceivedAckUntil(CompletionStage<?> written) {
        manager.inbound().deferAckUntil(written);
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
        return presenceState.footprint() + manager.footprint();
    }

    @Override
    public boolean isSuperseded() {
        return lifecycle.isSuperseded();
    }

    @Override
    public CompletionStage<Tables.Outcome> commit(Tables tables, Change change) {
        boolean isChained = isResumable()
                && loop().inEventLoop()
                && ((chain != null && !chain.isEmpty()) || Precondition.NumberReached.after(change) != null);
        return isChained ? chain().commit(tables, change) : commitNow(tables, change);
    }

    /** A change that has waited for its turn would otherwise follow the cleanup of a deleted account. */
    private CompletionStage<Tables.Outcome> commitNow(Tables tables, Change change) {
        return login.hasAccountEnded()
                ? CompletableFuture.failedFuture(
                        new ClusterUnavailableException("the account has been deleted; nothing was written"))
                : super.commit(tables, change);
    }

    @Override
    protected CompletionStage<Tables.Outcome> submitFenced(Tables tables, Change change) {
        return isResumable()
                ? tables.commitForSession(context().self().get(), jid.bareJid().toString(), id(), change)
                : super.submitFenced(tables, change);
    }

    @Override
    protected void onCommitFailed() {
        lifecycle.onCommitFailed();
    }

    private CommitChain chain() {
        if (chain == null) {
            chain = new CommitChain(new ChainHost(), context().timers());
        }
        return chain;
    }

    private final class ChainHost implements CommitChain.Host {
        @Override
        public void execute(Runnable task) {
            runLater(task);
        }

        @Override
        public CompletionStage<Tables.Outcome> submit(Tables tables, Change change) {
            return commitNow(tables, change);
        }

        @Override
        public boolean mayRetry() {
            return !isSuperseded() && !login.hasAccountEnded();
        }

        /** An error may be queued behind stanzas from the log. A superseded session's commits fail, and need not wait. */
        @Override
        public void afterErrorsReplicated(Runnable task) {
            RecipientDeliverySequencer deliveries = congestion().queued();
            deliveries.deliver(
                    deliveries.position(),
                    isSuperseded() ? task : () -> manager.replication().whenReplicated(task));
        }
    }

    @Override
    public boolean willResend() {
        return isResumable() && isSuperseded();
    }

    @Override
    public boolean isResumable() {
        return manager.isResumable();
    }

    /** Returns false while this node is stopping or has no quorum. Thread-safe. */
    public boolean isNodeAcceptingSessions() {
        return sessions.accepting();
    }

    /** Keeps the client's next stanzas behind those that it has sent on the session's previous node. */
    public void continueOrderAfterMove() {
        order.continueFromOtherNode();
        if (get(IS_OWING)) {
            continueBehindOwedStanzas();
        }
    }

    /**
     * Keeps the client's stanzas behind those that were acknowledged to earlier sessions with its address, and still wait.
     *
     * @param replaced the previous session, if it was on this node. Its event loop closes it first.
     */
    public void continueOrderAfterLogin(@Nullable Endpoint replaced) {
        attributes.put(IS_OWING, true); // The session may move before its first acknowledgement.
        if (replaced == null) {
            continueBehindOwedStanzas();
        } else {
            order.awaitFirst(CompletableFuture.runAsync(() -> {}, replaced::runLater)
                    .thenComposeAsync(closed -> context().replication().claimOwedStanzas(this), this::runLater));
        }
    }

    @Override
    public @Nullable String acknowledgementScope() {
        return manager.isEnabled() ? id() : null;
    }

    @Override
    public void recordOwing(boolean isOwing) {
        if (isResumable() && !isClosed()) {
            set(IS_OWING, isOwing);
        }
    }

    @Override
    public boolean isRestoring() {
        return lifecycle.phase() == Phase.RESTORING;
    }

    @Override
    public boolean hasMigrated() {
        return manager.inbound().hasMigrated();
    }

    @Override
    public boolean wasCommitted(int sequenceNumber) {
        return manager.inbound().wasCommitted(sequenceNumber);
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
        if (unanswered != null) {
            unanswered.delivered(stanza);
        }
        if (requestTimer != null && stanza instanceof Iq answer && !answer.isRequest()) {
            requestTimer.onAnswer(
                    answer, source == null && answer.isError(), context().nanos());
        }
        return manager.write(stanza, source, copy, origin);
    }

    @Override
    protected void beforeDelivery(Stanza stanza, @Nullable StanzaSource source) {
        if (pacedOutput != null) {
            pacedOutput.beforeDelivery(stanza);
        }
        if (stanza.isError()) {
            SessionEvents.onError(this, stanza);
        }
        if (stanza instanceof Presence presence && (presence.isAvailability() || presence.isError())) {
            Jid from = presence.from();
            if (from != null && (joins != null || endsEarlierJoin(presence, from))) {
                joins().onReceived(presence, from, source == null);
            }
        }
    }

    /** Returns whether the presence removes the session from a call that it has joined on another node. */
    private boolean endsEarlierJoin(Presence presence, Jid from) {
        return presence.type() == Presence.Type.UNAVAILABLE
                && presenceState.hasDirectedPresenceTo(from)
                && JoinedCalls.isAboutCall(this, presence, from);
    }

    JoinedCalls joins() {
        JoinedCalls known = joins;
        if (known == null) {
            known = new JoinedCalls(this, sessions.directory());
            joins = known;
        }
        return known;
    }

    /** Returns null if the session has never joined a call at a component. Thread-safe. */
    public @Nullable JoinedCalls joinedCalls() {
        return joins;
    }

    @Override
    protected void onDeferred(Stanza stanza, StanzaOrigin origin) {
        if (stanza instanceof Presence) {
            manager.replication().presenceDeferred(stanza, origin);
        }
    }

    @Override
    protected void onDeferredSent() {
        manager.replication().deferredPresenceSent();
    }

    @Override
    protected void onPeerProgress() {
        if (pacedOutput != null) {
            pacedOutput.resume();
        }
    }

    @Override
    public boolean consumeRequestFrom(Jid requester) {
        return unanswered != null && unanswered.consume(requester, hasMigrated());
    }

    /** Returns the unanswered requests if this is the session of a service account, or else null. Thread-safe. */
    public @Nullable PendingServiceRequests serviceRequests() {
        return serviceRequests;
    }

    @Override
    protected boolean isKeepingUp() {
        return isDetached()
                ? !(manager.isResuming() && manager.isQueueFull())
                : super.isKeepingUp() && !manager.isQueueFull();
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

    @Override
    public void broken() {
        lifecycle.onConnectionBroken();
    }

    @Override
    protected void abortConnection(StreamError error) {
        lifecycle.abortConnection(error);
    }

    @Override
    protected void onTick() {
        if (stream().leaseRequest() != null && lifecycle.phase() != Phase.ESTABLISHED) {
            restartIdleTimer(); // The stream does not read while the session is bound or restored.
        }
        manager.tick();
        expireRequests();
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
        } else if (expectsHeartbeats()) {
            checkConnector();
        }
    }

    /** A connector that asks for a lease writes several times per second. */
    private boolean expectsHeartbeats() {
        return stream().leaseRequest() != null && isConnected() && lifecycle.phase() == Phase.ESTABLISHED;
    }

    @Override
    protected long nanosUntilOwnCheck() {
        if (!manager.isIdle()
                || expectsHeartbeats()
                || rebindGuard != null
                || (requestTimer != null && !requestTimer.isIdle())
                || (pacedOutput != null && pacedOutput.isWaiting())) {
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
    protected void beforeEnd(@Nullable StreamError error) {
        lifecycle.beforeEnd(error);
    }

    @Override
    protected void onClosed() {
        expireRequests();
        lifecycle.onClosed();
    }

    @Override
    public String toString() {
        return jid + " (" + id() + ')';
    }
}
