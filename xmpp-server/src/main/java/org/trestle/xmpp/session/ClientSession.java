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
 * One bound resource (RFC 6120 7, RFC 6121 4). Stamps what the client sends with its address, and treats what has no receiver
 * (RFC 6120 10.3). Its presence is {@link OwnPresence}; that it can outlive its stream is {@link Resumption}.
 */
public final class ClientSession extends Endpoint {
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    /** How long a client may take to send again what was not acknowledged. */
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

    /** The entry of the directory was seen: when it is not there any more somebody else has taken it out. */
    void bound() {
        bound = true;
    }

    boolean isBound() {
        return bound;
    }

    // What the client sends.

    @Override
    public void stanza(Stanza stanza) {
        if (resumption.isEnabled() && (isParting() || mayBeElsewhere())) {
            return; // it was told what was taken before, and sends this again
        }
        if (!isClosed()) {
            take(stanza);
        }
        resumption.taken().add();
    }

    /** Whoever goes on with the session elsewhere would take the same stanza again. */
    private boolean mayBeElsewhere() {
        if (!doubtful
                && isResumable()
                && !resumption.isAway()
                && context().copies().mayBeElsewhere()) {
            doubtful = true;
            loop().execute(
                            () -> { // the stream still hands over what it has read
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
                    "this stream is that of " + jid + ", it cannot send as " + from));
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
     * By this number the session knows the stanza that it is sending, so that it can be told from one that is sent again by another
     * node; 0 when nobody asks. On the loop.
     */
    @Override
    public int number() {
        return context().copies().supportsFailover() ? resumption.taken().number() : 0;
    }

    /** Sends a stanza in the name of this resource. */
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

    // What others ask of it.

    /** RFC 6121 4.3.2: those who may know that it is available are answered; to others this session does not exist. */
    @Override
    public Delivery probed(Presence probe, @Nullable Source source) {
        if (isClosed()) {
            return Delivery.CLOSED;
        }
        own.probed(probe);
        return Delivery.TAKEN;
    }

    /** The last presence for everybody; null when the session is not available. On the loop. */
    public @Nullable Presence presence() {
        return own.last();
    }

    /** Whether this address was told directly that the session is available. On the loop. */
    public boolean hasTold(Jid to) {
        return own.hasTold(to);
    }

    /** Tells those who match no more, for they are said goodbye; returns who they are. On the loop. */
    public Set<Jid> forget(Predicate<Jid> whom) {
        return own.forget(whom);
    }

    /**
     * Whether this resource gets copies of what others of its account send and receive (XEP-0280), as the whole cluster will
     * know once the result is there. On the loop.
     */
    public CompletionStage<Void> copies(boolean wanted) {
        return own.copies(wanted);
    }

    /** A feature remembers this word, its namespace, of the session. On the loop. */
    public void mark(String word) {
        if (marks.add(word)) {
            changed();
        }
    }

    /** Whether a feature remembers this word of the session. On the loop. */
    public boolean isMarked(String word) {
        return marks.contains(word);
    }

    /**
     * The client has the roster of this version, or gets what leads to it (RFC 6121 2.2: an interested resource). On the loop.
     *
     * @return whether it had asked for its roster before, and has an older version of it
     */
    public boolean interested(long version) {
        boolean pushed = isInterested() && rosterVersion < version;
        if (rosterVersion < version) {
            rosterVersion = version;
            changed();
        }
        return pushed;
    }

    /** Whether it has asked for its roster. On the loop. */
    public boolean isInterested() {
        return rosterVersion >= 0;
    }

    /** The message of the day, once a session, as a headline of the domain (RFC 6121 5.2.2). */
    void greet() {
        String text = sessions.messageOfTheDay();
        if (text != null && !greeted) {
            Element body = Element.of("body", Namespaces.CLIENT).text(text).build();
            deliver(Message.of(Message.Type.HEADLINE, Jid.of(jid.domain()), jid, body), null);
        }
        greeted = true;
    }

    // A Jid that was that of a session on another node.

    /** Called before anything is delivered. */
    void tookOver() {
        takeOver = new TakeOver(context().nanos());
    }

    /**
     * Whether a stanza that was sent after this session would be delivered behind a later one of the same sender. On the loop.
     *
     * @param hops how often it was sent after its receiver, or came from another node
     */
    public boolean isOvertaken(Stanza stanza, int hops) {
        TakeOver known = takeOver;
        return known != null && known.isOvertaken(stanza.from(), hops);
    }

    // One node after the other.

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

    /** The client was told whose presence this is. On the loop. */
    public void present(boolean available, Jid who, String session) {
        resumption.report().present(available, who, session);
    }

    /** Something that lasts is another. */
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

    /** Tells the heir, see {@link Copies#touched}. */
    public void report() {
        if (!isClosed()) {
            resumption.writeReport();
        }
    }

    /** All that another node needs to go on with it. On the loop. */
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

    /** Whether the heir is told of it. On the loop. */
    public boolean isTold() {
        return resumption.report().isTold();
    }

    @Override
    public boolean isResumable() {
        return resumption.isResumable();
    }

    /** The session goes on elsewhere: it ends here without a word to anybody. On the loop. */
    public void giveAway() {
        givenAway = true;
        superseded = true;
        if (resumption.isAway() || offered) {
            stream().drop();
        } else {
            stream()
                    .abandon(StreamError.of(
                            StreamError.Condition.CONFLICT,
                            "this session goes on with another stream, of another node"));
        }
        closed();
    }

    /** The connection is closed as if it were lost. Any thread. */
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

    /** Whether the session has come from another node a moment ago: its client sends what that one may have taken already. */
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

    // One stream after the other (XEP-0198).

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

    /** Whether the session has no connection and waits for one. Any thread. */
    public boolean isWaiting() {
        return resumption.isAway();
    }

    /** Goes on with another stream; {@code acknowledged}: how many stanzas the client has. On the loop of both. */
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

    /** The count of stanzas that a client who comes too late may ask for; null when it could not have resumed. */
    @Nullable
    Integer taken() {
        return resumption.isResumable() ? resumption.handled() : null;
    }

    /** How many stanzas were sent to the client, to be asked for with {@link #hasRead}. On the loop. */
    public int sent() {
        return resumption.sent();
    }

    /**
     * Whether the client has read the first {@code count} stanzas, as far as it can be told without a question: it has acknowledged
     * them, or, when it acknowledges nothing, has said something after {@code moment}. On the loop.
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
            // The stream is over and not what is done on it: with another certificate the session can go on (4.9.3.16).
            giveUp(StreamError.of(
                    StreamError.Condition.RESET, "the certificate that this stream was opened with has expired"));
        } else if (resumption.isOverdue()) {
            giveUp(StreamError.of(
                    StreamError.Condition.CONNECTION_TIMEOUT,
                    "no stanza was acknowledged although that was asked for"));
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

    /** XEP-0198 5: what the client may not have goes the way of what is sent to a resource that is not there. */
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
