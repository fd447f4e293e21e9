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
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.ResumeResult;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamManagement;
import org.trestle.xmpp.stream.WebQuery;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * The session of one bound resource (RFC 6120 7, RFC 6121 4). It stamps the client's stanzas with its full JID and
 * handles those without a {@code to} address (RFC 6120 10.3). {@link OwnPresence} manages its presence, and
 * {@link Resumption} lets it outlive its stream.
 */
public final class ClientSession extends Endpoint {
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    /** How long after a migration the client may still be resending unacknowledged stanzas. */
    private static final Duration AGAIN = Duration.ofSeconds(30);

    private static final CompletableFuture<Void> RESTORED = CompletableFuture.completedFuture(null);

    private final FullJid jid;
    private volatile WebQuery query;
    private final Sessions sessions;
    private final OwnPresence own;
    private final Resumption resumption;
    private final Set<String> marks = new HashSet<>(0);
    private @Nullable TakeOver takeOver;
    private int pings;
    private long rosterVersion = -1;
    private boolean bound;
    private boolean greeted;
    private boolean givenAway;
    private boolean offered;

    /** Set once, when this object stops acting for the client: the node was fenced, or the session has moved. */
    private volatile boolean superseded;

    private boolean doubtful;
    private boolean returned;
    private long returnedAt;
    private volatile CompletableFuture<Void> restored = RESTORED;

    ClientSession(String id, FullJid jid, XmppStream stream, Sessions sessions) {
        super(id, sessions.context().priorities().of(jid), stream, sessions.context());
        this.jid = jid;
        this.query = stream.query();
        this.sessions = sessions;
        this.own = new OwnPresence(this, sessions);
        this.resumption = new Resumption(this, sessions.context());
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
        if (resumption.isEnabled() && (isParting() || mayBeElsewhere())) {
            return; // The client already has its final handled count and will resend this stanza.
        }
        if (!isClosed()) {
            take(stanza);
        }
        resumption.taken().add();
    }

    /**
     * Returns whether another node may continue this session and would handle the same stanza again. If this node's
     * lease has expired, the connection is also closed.
     */
    private boolean mayBeElsewhere() {
        if (!doubtful
                && isResumable()
                && !resumption.isAway()
                && context().copies().mayBeElsewhere()) {
            doubtful = true;
            loop().execute(
                            () -> { // Deferred, because the stream is still dispatching stanzas that it has already
                                // read.
                                cut();
                                doubtful = false;
                            });
        }
        return doubtful || resumption.isAway();
    }

    private void take(Stanza stanza) {
        Jid from = stanza.from();
        if (from != null && !from.equals(jid) && !from.equals(jid.bareJid())) {
            context().meters().strayFrom();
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
        resumption.taken().add();
        super.answered(reply);
    }

    @Override
    public boolean nonza(Element element) {
        return isClosed() || context().nonzas().take(this, element);
    }

    /**
     * Returns the sequence number of the stanza being handled, by which recipients detect a duplicate that is resent
     * through another node. It is 0 if failover is not possible. Runs on the session's event loop.
     */
    @Override
    public int number() {
        return context().copies().supportsFailover() ? resumption.taken().number() : 0;
    }

    /** Routes a stanza with this resource as its sender. */
    void route(Stanza stanza) {
        context().switchboard().route(stanza.withFrom(jid), this);
    }

    private void presence(Presence sent) {
        Jid to = sent.to();
        switch (sent.type()) {
            case AVAILABLE, UNAVAILABLE -> {
                if (to == null) {
                    own.announce(sent.withFrom(jid));
                } else {
                    own.direct(sent, to);
                }
            }
            // RFC 6121 3.1.2: a subscription is between accounts, not resources.
            case SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED -> {
                if (to != null) {
                    context().rules().subscription(this, sent.withTo(to.bare()).withFrom(jid.bareJid()));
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
    public Delivery probed(Presence probe, @Nullable Source source) {
        if (isClosed()) {
            return Delivery.CLOSED;
        }
        own.probed(probe);
        return Delivery.TAKEN;
    }

    /**
     * Returns the last broadcast presence, or null if the session is not available. Runs on the session's event loop.
     */
    public @Nullable Presence presence() {
        return own.last();
    }

    /**
     * Returns whether the session has sent directed available presence to this address. Runs on the session's event
     * loop.
     */
    public boolean hasTold(Jid to) {
        return own.hasTold(to);
    }

    /**
     * Removes and returns the matching recipients of directed presence; the caller sends them unavailable presence.
     * Runs on the session's event loop.
     */
    public Set<Jid> forget(Predicate<Jid> whom) {
        return own.forget(whom);
    }

    /**
     * Enables or disables Message Carbons (XEP-0280). The result completes when the directory has the change. Runs on
     * the session's event loop.
     */
    public CompletionStage<Void> copies(boolean wanted) {
        return own.copies(wanted);
    }

    /**
     * Sets a replicated flag on the session. Features use their namespace as the flag. Runs on the session's event
     * loop.
     */
    public void mark(String word) {
        if (marks.add(word)) {
            changed();
        }
    }

    /** Returns whether {@link #mark} has set this flag. Runs on the session's event loop. */
    public boolean isMarked(String word) {
        return marks.contains(word);
    }

    /**
     * Records that the client has this roster version or is being sent the pushes that lead to it, which makes it an
     * interested resource (RFC 6121 2.2). Runs on the session's event loop.
     *
     * @return whether the client had already requested its roster and has an older version
     */
    public boolean interested(long version) {
        boolean pushed = isInterested() && rosterVersion < version;
        if (rosterVersion < version) {
            rosterVersion = version;
            changed();
        }
        return pushed;
    }

    /** Returns whether the client has requested its roster. Runs on the session's event loop. */
    public boolean isInterested() {
        return rosterVersion >= 0;
    }

    /** Sends the message of the day, once per session, as a headline from the domain (RFC 6121 5.2.2). */
    void greet() {
        String text = sessions.messageOfTheDay();
        if (text != null && !greeted) {
            Element body = Element.of("body", Namespaces.CLIENT).text(text).build();
            deliver(Message.of(Message.Type.HEADLINE, Jid.of(jid.domain()), jid, body), null);
        }
        greeted = true;
    }

    // Ordering after the full JID was rebound from another node.

    /** Records that this session replaces one on another node. Must be called before anything is delivered. */
    void tookOver() {
        takeOver = new TakeOver(context().nanos());
    }

    /**
     * Returns whether a forwarded stanza would be delivered after a later stanza of the same sender. Runs on the
     * session's event loop.
     *
     * @param hops how often the stanza was rerouted or received from another node
     */
    public boolean isOvertaken(Stanza stanza, int hops) {
        TakeOver known = takeOver;
        return known != null && known.isOvertaken(stanza.from(), hops);
    }

    // Replication and migration between nodes.

    @Override
    public boolean isNew(String sender, int number) {
        return resumption.isNew(sender, number);
    }

    @Override
    public void until(CompletionStage<?> written) {
        resumption.taken().until(written);
    }

    @Override
    public void tell(Stanza stanza, long entry, int place) {
        resumption.report().fromLog(entry, place);
        super.tell(stanza, entry, place);
        resumption.report().fromLog(0, 0);
    }

    /**
     * Replicates that the client has received available or unavailable presence from a sender. Runs on the session's
     * event loop.
     */
    public void present(boolean available, Jid who, String session) {
        resumption.report().present(available, who, session);
    }

    /** Accounts for and replicates a change of the {@link SessionState}. */
    void changed() {
        stateChanged();
        resumption.report().changed();
    }

    @Override
    protected long stateBytes() {
        return own.footprint() + resumption.report().footprint();
    }

    /** The standby has evicted the replica of this session, and wants a new one when the queue is small. On the loop. */
    public void replicaLost() {
        resumption.report().pause();
    }

    SessionState state() {
        return new SessionState(
                resumption.time().toSeconds(),
                resumption.taken().uncounted(),
                rosterVersion,
                greeted,
                QueryMarks.add(marks, query),
                own.last(),
                own.directed());
    }

    /** Writes the pending changes for the standby; see {@link Copies#touched}. */
    public void report() {
        if (!isClosed()) {
            resumption.writeReport();
        }
    }

    /** Returns a snapshot from which another node can continue the session. Runs on the session's event loop. */
    public SessionCopy copy() {
        return resumption.copy();
    }

    /**
     * Stops acting for the client because the node's epoch is over. Nothing more is committed, acknowledged or replicated. The session
     * still collects its output, so it can serve as its own replica if the node recovers. Thread-safe.
     */
    public void suspend() {
        superseded = true;
        onLoop(() -> resumption.report().stop());
    }

    /** Whether the session can continue only through a move in the directory, as after a crash. Thread-safe. */
    boolean isSuperseded() {
        if (!superseded && isResumable() && context().copies().mayBeElsewhere()) {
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
        return isResumable() && isSuperseded() && !resumption.taken().hasAcknowledgedEarly();
    }

    /** Whether the stanza with this sequence number reached the log before the session moved here. On the loop. */
    public boolean wasCommitted(int number) {
        return resumption.taken().wasCommitted(number);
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
    public boolean isTold() {
        return resumption.report().isTold();
    }

    @Override
    public boolean isResumable() {
        return resumption.isResumable();
    }

    /**
     * Closes the local session after it has moved to another node. It keeps its directory entry, and its queued stanzas
     * are not rerouted. Runs on the session's event loop.
     */
    public void giveAway() {
        givenAway = true;
        superseded = true;
        if (resumption.isAway() || offered) {
            stream().drop();
        } else {
            stream()
                    .abandon(
                            StreamError.of(StreamError.Condition.CONFLICT, "this session was resumed on another node"));
        }
        closed();
    }

    /** Closes the connection without a stream error, as if the network had failed. Thread-safe. */
    void cut() {
        onLoop(() -> {
            if (isArriving()) {
                stream().drop();
            } else if (!isClosed() && !resumption.isAway()) {
                resumption.lost();
                stream().drop();
            }
        });
    }

    /** Whether the session has moved to this node, and its state has not been restored yet. Thread-safe. */
    public boolean isArriving() {
        return !restored.isDone();
    }

    void awaitCopy() {
        restored = new CompletableFuture<>();
        resumption.awaitCopy();
    }

    /**
     * Returns whether the session has recently migrated here, so that its client may resend stanzas that the previous
     * node already handled.
     */
    public boolean hasReturned() {
        return returned && context().nanos() - returnedAt < AGAIN.toNanos();
    }

    void restore(SessionCopy copy, Binding binding, @Nullable Integer acknowledged) {
        returned = true;
        returnedAt = context().nanos();
        SessionState state = copy.state();
        marks.addAll(state.marks());
        query = QueryMarks.resumed(QueryMarks.remove(marks), query);
        rosterVersion = state.roster();
        greeted = state.greeted();
        bound = true;
        own.restore(state, binding);
        resumption.restore(copy, state, superseded ? null : acknowledged);
        context().switchboard().present(this, copy.present());
        context().rules().returned(this);
        if (isClosed()) {
            releaseQueue(); // The session has ended while its state was in transit.
        }
        if (superseded) {
            suspend();
        }
        restored.complete(null);
    }

    // Resumption on a new stream (XEP-0198).

    Duration resumable() {
        return sessions.resumable(jid.bareJid());
    }

    @Override
    public StreamManagement management() {
        return resumption;
    }

    @Override
    protected boolean write(Stanza stanza, @Nullable Source source, boolean copy) {
        return resumption.write(stanza, source, copy);
    }

    @Override
    protected boolean keepsUp() {
        return resumption.isAway() || (super.keepsUp() && !resumption.isCrowded());
    }

    @Override
    protected boolean isConnected() {
        return !resumption.isAway();
    }

    /** Returns whether the session has lost its connection and is waiting to be resumed. Thread-safe. */
    public boolean isWaiting() {
        return resumption.isAway();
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
        if (stream() instanceof NoStream) {
            returnedAt = context().nanos(); // The client resends now, however long ago the session moved here.
        }
        ResumeResult result = resumption.resume(other, acknowledged);
        WebQuery resumed = QueryMarks.resumed(query, other.query());
        if (result instanceof ResumeResult.Resumed && !resumed.equals(query)) {
            query = resumed;
            changed();
        }
        return result;
    }

    /**
     * Returns the handled count to report to a client that tries to resume too late, or null if the session is not
     * resumable.
     */
    @Nullable
    Integer taken() {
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
        return resumption.isEnabled() ? resumption.has(count) : hasSpokenSince(moment);
    }

    /** Closes the connection of a resumable session without ending the stream, so that the client resumes. Thread-safe. */
    public void detach() {
        onLoop(() -> {
            if (!isClosed()) {
                queue(null);
                cut();
            }
        });
    }

    /** Whether every stanza that the client sent has reached its receivers, and the standby knows that. On the loop. */
    boolean isSettled() {
        return resumption.taken().isSettled();
    }

    /** Another node is asked to adopt this session. If the client resumes here first, it must not get a conflict. On the loop. */
    void offered() {
        offered = true;
    }

    /**
     * Ends a session that no other node can continue, as soon as the client has acknowledged what it was sent. Called repeatedly until
     * the session is over.
     *
     * @param last whether to stop waiting; unacknowledged stanzas are then rerouted by {@link #gone}
     */
    public void leave(Supplier<StreamError> elsewhere, boolean last) {
        onLoop(() -> {
            if (isClosed() || isParting() || (isResumable() && sessions.elsewhere() == null)) {
                return;
            }
            if (resumption.isAway()) {
                end(null);
                return;
            }
            queue(null);
            if (last || (keepsUp() && resumption.hasAll())) {
                part(elsewhere.get());
                sessions.giveBack(jid, id());
            } else {
                resumption.askOnce();
            }
        });
    }

    @Override
    public void broken() {
        if (resumption.isResumable() && !isClosed()) {
            resumption.lost();
        } else {
            closed();
        }
    }

    @Override
    protected void giveUp(StreamError error) {
        if (resumption.isResumable()) {
            resumption.lost();
            stream().abandon(error);
        } else {
            end(error);
        }
    }

    @Override
    protected void second() {
        resumption.taken().answerLate();
        resumption.report().tick();
        TakeOver known = takeOver;
        if (known != null && known.isOver(context().nanos())) {
            takeOver = null;
        }
        Instant until = stream().validUntil();
        if (until != null && isConnected() && !context().timers().now().isBefore(until)) {
            // Only the stream ends. The client can resume the session with a new certificate (RFC 6120 4.9.3.16).
            giveUp(StreamError.of(
                    StreamError.Condition.RESET, "the certificate that this stream was opened with has expired"));
        } else if (resumption.isOverdue()) {
            giveUp(StreamError.of(
                    StreamError.Condition.CONNECTION_TIMEOUT,
                    "the client did not answer an acknowledgement request in time"));
        }
    }

    @Override
    protected void ask() {
        if (resumption.isEnabled()) {
            resumption.ask();
        } else {
            deliver(Iq.of(Iq.Type.GET, Jid.of(jid.domain()), jid, "alive-" + ++pings, PING), null);
        }
    }

    /**
     * Reroutes unacknowledged stanzas as if they had been sent to an unavailable resource (XEP-0198 5), unless the
     * session has migrated.
     */
    @Override
    protected void gone() {
        afterwards(() -> restored.complete(null));
        if (givenAway) {
            sessions.left(this);
        } else {
            sessions.ended(this);
        }
        releaseQueue();
    }

    private void releaseQueue() {
        if (givenAway) {
            resumption.forget();
            return;
        }
        for (Unacknowledged.Sent sent : resumption.end()) {
            context().switchboard().undelivered(sent.stanza(), sent.copy(), sent.at(), sent.position(), id());
        }
    }

    @Override
    public String toString() {
        return jid + " (" + id() + ')';
    }
}
