package org.trestle.xmpp.session;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamManagement;
import org.trestle.xmpp.stream.WebQuery;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.ResumeResult;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * The session of one bound resource (RFC 6120 7, RFC 6121 4). It stamps the client's stanzas with its full JID and
 * handles those without a {@code to} address (RFC 6120 10.3). {@link SessionPresence} manages its presence, and
 * {@link Resumption} lets it outlive its stream.
 */
public final class ClientSession extends Endpoint {
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    /** How long after a migration the client may still be resending unacknowledged stanzas. */
    private static final Duration RESEND_WINDOW = Duration.ofSeconds(30);

    private static final CompletableFuture<Void> RESTORED = CompletableFuture.completedFuture(null);

    private final FullJid jid;
    private volatile WebQuery query;
    private final Sessions sessions;
    private final SessionPresence ownPresence;
    private final Resumption resumption;
    private final Set<String> marks = new HashSet<>(0);
    private @Nullable RebindOrderGuard rebindGuard;
    private int pings;
    private long rosterVersion = -1;
    private boolean bound;
    private boolean motdSent;
    private boolean migratedAway;
    private boolean offered;

    /** Set once, when this object stops acting for the client: the node was fenced, or the session has moved. */
    private volatile boolean superseded;

    private boolean disconnectPending;
    private boolean migratedHere;
    private long migratedAtNanos;
    private volatile CompletableFuture<Void> restored = RESTORED;

    ClientSession(String id, FullJid jid, XmppStream stream, Sessions sessions) {
        super(id, sessions.context().priorities().of(jid), stream, sessions.context());
        this.jid = jid;
        this.query = stream.query();
        this.sessions = sessions;
        this.ownPresence = new SessionPresence(this, sessions);
        this.resumption = new Resumption(this, sessions.context());
    }

    SessionContext shared() {
        return sessions.shared();
    }

    @Override
    public FullJid address() {
        return jid;
    }

    /** Returns the URL parameters and the verified token of the login; they move with the session. Thread-safe. */
    public WebQuery query() {
        return query;
    }

    /**
     * Records that the session's directory entry exists. If the entry is missing later, someone else has removed it.
     */
    void bound() {
        bound = true;
    }

    boolean isBound() {
        return bound;
    }

    // Stanzas from the client.

    @Override
    public void stanza(Stanza stanza) {
        if (resumption.isEnabled() && (isHalfClosed() || mayHaveFailedOver())) {
            return; // The client already has its final handled count and will resend this stanza.
        }
        if (!isClosed()) {
            handle(stanza);
        }
        resumption.inbound().add();
    }

    /**
     * Returns whether another node may continue this session and would handle the same stanza again. If this node's
     * lease has expired, the connection is also closed.
     */
    private boolean mayHaveFailedOver() {
        if (!disconnectPending
                && isResumable()
                && !resumption.isDetached()
                && context().replication().mayHaveFailedOver()) {
            disconnectPending = true;
            loop().execute(
                            () -> { // Deferred, because the stream is still dispatching stanzas that it has already
                                // read.
                                dropConnection();
                                disconnectPending = false;
                            });
        }
        return disconnectPending || resumption.isDetached();
    }

    private void handle(Stanza stanza) {
        Jid from = stanza.from();
        if (from != null && !from.equals(jid) && !from.equals(jid.bareJid())) {
            context().meters().invalidFrom();
            end(StreamError.of(
                    StreamError.Condition.INVALID_FROM,
                    "this stream belongs to " + jid + " and cannot send as " + from));
        } else if (stanza instanceof Presence sent) {
            presence(sent);
        } else {
            route(stanza.to() == null ? stanza.withTo(jid.bareJid()) : stanza);
        }
    }

    @Override
    public void answered(@Nullable Stanza reply) {
        resumption.inbound().add();
        super.answered(reply);
    }

    @Override
    public boolean nonza(Element element) {
        return isClosed() || shared().nonzas().handle(this, element);
    }

    /**
     * Returns the sequence number of the stanza being handled, by which recipients detect a duplicate that is resent
     * through another node. It is 0 if failover is not possible. Runs on the session's event loop.
     */
    @Override
    public int sequenceNumber() {
        return context().replication().supportsFailover() ? resumption.inbound().sequenceNumber() : 0;
    }

    /** Routes a stanza with this resource as its sender. */
    void route(Stanza stanza) {
        context().router().route(stanza.withFrom(jid), this);
    }

    private void presence(Presence sent) {
        Jid to = sent.to();
        switch (sent.type()) {
            case AVAILABLE, UNAVAILABLE -> {
                if (to == null) {
                    ownPresence.announce(sent.withFrom(jid));
                } else {
                    ownPresence.sendDirected(sent, to);
                }
            }
            // RFC 6121 3.1.2: a subscription is between accounts, not resources.
            case SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED -> {
                if (to != null) {
                    shared().rules().subscription(this, sent.withTo(to.bare()).withFrom(jid.bareJid()));
                }
            }
            case PROBE, ERROR -> {
                if (to != null) {
                    route(sent);
                }
            }
        }
    }

    // Operations for the router and features.

    /**
     * Answers a presence probe if its sender is authorized to see this session's presence, and ignores it otherwise
     * (RFC 6121 4.3.2).
     */
    @Override
    public Delivery probed(Presence probe, @Nullable StanzaSource source) {
        if (isClosed()) {
            return Delivery.CLOSED;
        }
        ownPresence.probed(probe);
        return Delivery.TAKEN;
    }

    /**
     * Returns the last broadcast presence, or null if the session is not available. Runs on the session's event loop.
     */
    public @Nullable Presence presence() {
        return ownPresence.last();
    }

    /**
     * Returns whether the session has sent directed available presence to this address. Runs on the session's event
     * loop.
     */
    public boolean hasDirectedPresenceTo(Jid to) {
        return ownPresence.hasDirectedPresenceTo(to);
    }

    /**
     * Removes and returns the matching recipients of directed presence; the caller sends them unavailable presence.
     * Runs on the session's event loop.
     */
    public Set<Jid> removeDirectedPresence(Predicate<Jid> filter) {
        return ownPresence.removeDirected(filter);
    }

    /**
     * Enables or disables Message Carbons (XEP-0280). The result completes when the directory has the change. Runs on
     * the session's event loop.
     */
    public CompletionStage<Void> setCarbons(boolean wanted) {
        return ownPresence.carbons(wanted);
    }

    /**
     * Sets a replicated flag on the session. Features use their namespace as the flag. Runs on the session's event
     * loop.
     */
    public void mark(String flag) {
        if (marks.add(flag)) {
            replicateState();
        }
    }

    /** Returns whether {@link #mark} has set this flag. Runs on the session's event loop. */
    public boolean isMarked(String flag) {
        return marks.contains(flag);
    }

    /**
     * Records that the client has this roster version or is being sent the pushes that lead to it, which makes it an
     * interested resource (RFC 6121 2.2). Runs on the session's event loop.
     *
     * @return whether the client had already requested its roster and has an older version
     */
    public boolean advanceRosterVersion(long version) {
        boolean pushed = isInterested() && rosterVersion < version;
        if (rosterVersion < version) {
            rosterVersion = version;
            replicateState();
        }
        return pushed;
    }

    /** Returns whether the client has requested its roster. Runs on the session's event loop. */
    public boolean isInterested() {
        return rosterVersion >= 0;
    }

    /** Sends the message of the day, once per session, as a headline from the domain (RFC 6121 5.2.2). */
    void sendMessageOfTheDay() {
        String text = sessions.messageOfTheDay();
        if (text != null && !motdSent) {
            Element body = Element.of("body", Namespaces.CLIENT).text(text).build();
            deliver(Message.of(Message.Type.HEADLINE, Jid.of(jid.domain()), jid, body), null);
        }
        motdSent = true;
    }

    // Ordering after the full JID was rebound from another node.

    /** Records that this session replaces one on another node. Must be called before anything is delivered. */
    void guardOrderAfterRebind() {
        rebindGuard = new RebindOrderGuard(context().nanos());
    }

    /**
     * Returns whether a forwarded stanza would be delivered after a later stanza of the same sender. Runs on the
     * session's event loop.
     *
     * @param hops how often the stanza was rerouted or received from another node
     */
    public boolean isOvertaken(Stanza stanza, int hops) {
        RebindOrderGuard guard = rebindGuard;
        return guard != null && guard.isOvertaken(stanza, hops);
    }

    // Replication and migration between nodes.

    @Override
    public boolean isNew(String sender, int number) {
        return resumption.isNew(sender, number);
    }

    @Override
    public void deferAckUntil(CompletionStage<?> written) {
        resumption.inbound().deferAckUntil(written);
    }

    @Override
    public void deliverFromLog(Stanza stanza, long entry, int place) {
        resumption.replicaWriter().fromLog(entry, place);
        super.deliverFromLog(stanza, entry, place);
        resumption.replicaWriter().fromLog(0, 0);
    }

    /**
     * Replicates that the client has received available or unavailable presence from a sender. Runs on the session's
     * event loop.
     */
    public void replicatePresence(boolean available, Jid sender, String session) {
        resumption.replicaWriter().present(available, sender, session);
    }

    /** Accounts for and replicates a change of the {@link SessionState}. */
    void replicateState() {
        stateChanged();
        resumption.replicaWriter().stateChanged();
    }

    @Override
    protected long stateBytes() {
        return ownPresence.footprint() + resumption.replicaWriter().footprint();
    }

    /** The standby has evicted the replica of this session, and wants a new one when the queue is small. On the loop. */
    public void replicaLost() {
        resumption.replicaWriter().pause();
    }

    SessionState state() {
        return new SessionState(
                resumption.timeout().toSeconds(),
                resumption.inbound().uncounted(),
                rosterVersion,
                motdSent,
                QueryMarks.add(marks, query),
                ownPresence.last(),
                ownPresence.directed());
    }

    /** Writes the pending changes for the standby; see {@link SessionReplication#markDirty}. */
    public void writeReplicationRecords() {
        if (!isClosed()) {
            resumption.writeReplicationRecords();
        }
    }

    /** Returns a snapshot from which another node can continue the session. Runs on the session's event loop. */
    public SessionReplica copy() {
        return resumption.copy();
    }

    /**
     * Stops acting for the client because the node's epoch is over. Nothing more is committed, acknowledged or replicated. The session
     * still collects its output, so it can serve as its own replica if the node recovers. Thread-safe.
     */
    public void suspend() {
        superseded = true;
        onLoop(() -> resumption.replicaWriter().stop());
    }

    /** Whether the session can continue only through a move in the directory, as after a crash. Thread-safe. */
    boolean isSuperseded() {
        if (!superseded && isResumable() && context().replication().mayHaveFailedOver()) {
            superseded = true; // The lease has expired, although the node has not noticed yet.
        }
        return superseded;
    }

    @Override
    public CompletionStage<Tables.Outcome> commit(Tables tables, Change change) {
        if (isSuperseded()) {
            return CompletableFuture.failedFuture(
                    new ClusterUnavailableException("this node no longer serves the session; nothing was written"));
        }
        return isResumable() ? tables.commitInEpoch(sessions.node(), change) : tables.commit(change);
    }

    @Override
    public boolean willResend() {
        return isResumable() && isSuperseded() && !resumption.inbound().hasAcknowledgedEarly();
    }

    /** Whether the stanza with this sequence number reached the log before the session moved here. On the loop. */
    public boolean wasCommitted(int number) {
        return resumption.inbound().wasCommitted(number);
    }

    /** Runs {@code task} as soon as {@link #copy} is complete, which is at once unless the state is still in transit. On the loop. */
    public void whenRestored(Runnable task) {
        if (isArriving()) {
            restored.whenComplete((done, failed) -> task.run());
        } else {
            task.run();
        }
    }

    /** Returns whether the session's changes are being replicated to the standby. Runs on the session's event loop. */
    public boolean isReplicated() {
        return resumption.replicaWriter().isReplicated();
    }

    @Override
    public boolean isResumable() {
        return resumption.isResumable();
    }

    /**
     * Closes the local session after it has moved to another node. It keeps its directory entry, and its queued stanzas
     * are not rerouted. Runs on the session's event loop.
     */
    public void closeAfterMigration() {
        migratedAway = true;
        superseded = true;
        if (resumption.isDetached() || offered) {
            stream().drop();
        } else {
            stream()
                    .abandon(
                            StreamError.of(StreamError.Condition.CONFLICT, "this session was resumed on another node"));
        }
        closed();
    }

    /** Closes the connection without a stream error, as if the network had failed. Thread-safe. */
    void dropConnection() {
        onLoop(() -> {
            if (isArriving()) {
                stream().drop();
            } else if (!isClosed() && !resumption.isDetached()) {
                resumption.detach();
                stream().drop();
            }
        });
    }

    /** Whether the session has moved to this node, and its state has not been restored yet. Thread-safe. */
    public boolean isArriving() {
        return !restored.isDone();
    }

    void awaitReplica() {
        restored = new CompletableFuture<>();
        resumption.awaitReplica();
    }

    /**
     * Returns whether the session has recently migrated here, so that its client may resend stanzas that the previous
     * node already handled.
     */
    public boolean hasRecentlyMigrated() {
        return migratedHere && context().nanos() - migratedAtNanos < RESEND_WINDOW.toNanos();
    }

    void restore(SessionReplica copy, Binding binding, @Nullable Integer acknowledged) {
        migratedHere = true;
        migratedAtNanos = context().nanos();
        SessionState state = copy.state();
        marks.addAll(state.marks());
        query = QueryMarks.resumed(QueryMarks.remove(marks), query);
        rosterVersion = state.rosterVersion();
        motdSent = state.motdSent();
        bound = true;
        ownPresence.restore(state, binding);
        resumption.restore(copy, state, superseded ? null : acknowledged);
        shared().failover().restorePresenceSenders(this, copy.present());
        shared().rules().migrated(this);
        if (isClosed()) {
            releaseQueue(); // The session has ended while its state was in transit.
        }
        if (superseded) {
            suspend();
        }
        restored.complete(null);
    }

    // Resumption on a new stream (XEP-0198).

    Duration maxResumptionTime() {
        return sessions.maxResumptionTime(jid.bareJid());
    }

    @Override
    public StreamManagement management() {
        return resumption;
    }

    @Override
    protected boolean write(Stanza stanza, @Nullable StanzaSource source, boolean copy) {
        return resumption.write(stanza, source, copy);
    }

    @Override
    protected boolean isKeepingUp() {
        return resumption.isDetached() || (super.isKeepingUp() && !resumption.isQueueFull());
    }

    @Override
    protected boolean isConnected() {
        return !resumption.isDetached();
    }

    /** Returns whether the session has lost its connection and is waiting to be resumed. Thread-safe. */
    public boolean isDetached() {
        return resumption.isDetached();
    }

    /**
     * Resumes the session on another stream. Runs on the event loop that the session and that stream share.
     *
     * @param acknowledged the number of stanzas that the client has received
     */
    ResumeResult resume(XmppStream other, int acknowledged) {
        if (isSuperseded()) {
            return new ResumeResult.NotNow();
        }
        if (stream() instanceof DetachedStream) {
            migratedAtNanos = context().nanos(); // The client resends now, however long ago the session moved here.
        }
        ResumeResult result = resumption.resume(other, acknowledged);
        WebQuery resumed = QueryMarks.resumed(query, other.query());
        if (result instanceof ResumeResult.Resumed && !resumed.equals(query)) {
            query = resumed;
            replicateState();
        }
        return result;
    }

    /**
     * Returns the handled count to report to a client that tries to resume too late, or null if the session is not
     * resumable.
     */
    @Nullable
    Integer handledCount() {
        return resumption.isResumable() ? resumption.handled() : null;
    }

    /**
     * Returns the number of stanzas sent to the client, for use with {@link #hasRead}. Runs on the session's event
     * loop.
     */
    public int sent() {
        return resumption.sent();
    }

    /**
     * Returns whether the client appears to have read the first {@code count} stanzas, without asking it. With stream
     * management, it must have acknowledged them; otherwise it must have sent something after {@code moment}. Runs on
     * the session's event loop.
     */
    public boolean hasRead(int count, long moment) {
        return resumption.isEnabled() ? resumption.hasAcknowledged(count) : hasReceivedSince(moment);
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

    /** Whether every stanza that the client sent has reached its receivers, and the standby knows that. On the loop. */
    boolean isSettled() {
        return resumption.inbound().isSettled();
    }

    /** Another node is asked to adopt this session. If the client resumes here first, it must not get a conflict. On the loop. */
    void offered() {
        offered = true;
    }

    /**
     * Ends a session that no other node can continue, as soon as the client has acknowledged what it was sent. Called repeatedly until
     * the session is over.
     *
     * @param last whether to stop waiting; unacknowledged stanzas are then rerouted by {@link #onClosed}
     */
    public void leave(Supplier<StreamError> redirect, boolean last) {
        onLoop(() -> {
            if (isClosed() || isHalfClosed() || (isResumable() && sessions.redirectHost() == null)) {
                return;
            }
            if (resumption.isDetached()) {
                end(null);
                return;
            }
            setCsiQueue(null);
            if (last || (isKeepingUp() && resumption.isFullyAcknowledged())) {
                closeGracefully(redirect.get());
                sessions.unbind(jid, id());
            } else {
                resumption.requestAckOnce();
            }
        });
    }

    @Override
    public void broken() {
        if (resumption.isResumable() && !isClosed()) {
            resumption.detach();
        } else {
            closed();
        }
    }

    @Override
    protected void abortConnection(StreamError error) {
        if (resumption.isResumable()) {
            resumption.detach();
            stream().abandon(error);
        } else {
            end(error);
        }
    }

    @Override
    protected void onTick() {
        resumption.inbound().sendPartialAckIfOverdue();
        resumption.replicaWriter().tick();
        RebindOrderGuard guard = rebindGuard;
        if (guard != null && guard.isExpired(context().nanos())) {
            rebindGuard = null;
        }
        Instant until = stream().validUntil();
        if (until != null && isConnected() && !context().timers().now().isBefore(until)) {
            // Only the stream ends. The client can resume the session with a new certificate (RFC 6120 4.9.3.16).
            abortConnection(StreamError.of(
                    StreamError.Condition.RESET, "the certificate that this stream was opened with has expired"));
        } else if (resumption.isOverdue()) {
            abortConnection(StreamError.of(
                    StreamError.Condition.CONNECTION_TIMEOUT,
                    "the client did not answer an acknowledgement request in time"));
        }
    }

    @Override
    protected void ping() {
        if (resumption.isEnabled()) {
            resumption.requestAck();
        } else {
            deliver(Iq.of(Iq.Type.GET, Jid.of(jid.domain()), jid, "alive-" + ++pings, PING), null);
        }
    }

    /**
     * Reroutes unacknowledged stanzas as if they had been sent to an unavailable resource (XEP-0198 5), unless the
     * session has migrated.
     */
    @Override
    protected void onClosed() {
        runLater(() -> restored.complete(null));
        if (migratedAway) {
            sessions.unregister(this);
        } else {
            sessions.ended(this);
        }
        releaseQueue();
    }

    private void releaseQueue() {
        if (migratedAway) {
            resumption.discard();
            return;
        }
        for (UnacknowledgedQueue.Sent sent : resumption.end()) {
            shared().failover().rerouteUnacknowledged(sent.stanza(), sent.copy(), sent.at(), sent.position(), id());
        }
    }

    @Override
    public String toString() {
        return jid + " (" + id() + ')';
    }
}
