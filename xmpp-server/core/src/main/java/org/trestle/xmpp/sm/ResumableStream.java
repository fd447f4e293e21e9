package org.trestle.xmpp.sm;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.ReplayJournal;
import org.trestle.xmpp.endpoint.duplicate.SequencePosition;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionLifecycle;
import org.trestle.xmpp.session.StreamManagementOperations;
import org.trestle.xmpp.stream.ConferenceUrlParameters;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/**
 * Stream management (XEP-0198) for one session. It counts inbound stanzas, keeps outbound stanzas until the client
 * acknowledges them, and lets the session outlive its connection for a limited time. Confined to the session's event
 * loop.
 */
public final class ResumableStream implements StreamManagementOperations, InboundAckTracker.Host {
    private enum Mode {
        /** The client has not enabled stream management. */
        DISABLED,
        /** The session is moving here, and its output is buffered until its replica has been restored. */
        RESTORING,
        ENABLED
    }

    /** A client that is silent for this long after its binding, or for this much output, does not want acknowledgements. */
    private static final Duration REACTION_TIME = Duration.ofSeconds(30);

    private static final long MAX_BYTES_BEFORE_REACTION = 4 << 20;

    private final ClientSession session;
    private final StreamManagementFactory shared;
    private final EndpointContext context;
    private final StreamManagementLimits limits;
    private final UnacknowledgedQueue unacknowledged;
    private final StreamManagementReplication replication;
    private final InboundAckTracker inbound;
    private final AckRequester ackRequests;
    private final PresumedAcknowledgements presumed;

    private Mode mode;
    private volatile Duration timeout = Duration.ZERO;

    private boolean resending;

    /** Completes when reading may continue. It is null unless the journal is full. */
    private @Nullable CompletableFuture<Void> journalSpace;

    /** The stream of the latest resumption that has not been answered. */
    private @Nullable XmppStream resuming;

    /** Whether the session is detached only for a resumption, so that its client need not be woken. */
    private boolean isDetachedToResume;

    /**
     * The stanzas that were sent before the client could enable acknowledgements, which can be the whole queue of a replaced session.
     * They are rerouted if the connection fails before the client has reacted to the result of the binding.
     */
    private @Nullable List<UnacknowledgedQueue.SentStanza> awaitingBinding;

    private long awaitingBindingBytes;

    /** Whether the client has sent a stanza or an acknowledgement, or has had the time to. */
    private boolean hasReacted;

    private final long createdNanos;

    private volatile @Nullable PushHibernatedSessionState sleep;

    ResumableStream(ClientSession session, StreamManagementFactory shared) {
        this.session = session;
        this.shared = shared;
        this.context = shared.context();
        this.createdNanos = context.nanos();
        this.limits = context.limits().management();
        this.mode = session.isRestoring() ? Mode.RESTORING : Mode.DISABLED;
        this.unacknowledged = new UnacknowledgedQueue(session.memory()::retain, session.memory()::release);
        this.presumed = new PresumedAcknowledgements(session, unacknowledged);
        this.inbound = new InboundAckTracker(this);
        this.ackRequests = new AckRequester(session, unacknowledged, shared.wakeup());
        this.replication = shared.replication().apply(this);
    }

    /** Returns the stream management of a session. */
    public static ResumableStream of(ClientSession session) {
        return (ResumableStream) session.management();
    }

    public ClientSession session() {
        return session;
    }

    public UnacknowledgedQueue unacknowledged() {
        return unacknowledged;
    }

    @Override
    public StreamManagementReplication replication() {
        return replication;
    }

    @Override
    public @Nullable Enabled enable(boolean resume, int seconds) {
        if (isEnabled()) {
            return null;
        }
        mode = Mode.ENABLED;
        inbound.startCounting();
        if (!resume || session.stream().leftDuringLogin() || limits.resumption().isZero()) {
            return new Enabled(null, 0);
        }
        Duration requestedTimeout = Duration.ofSeconds(seconds);
        Duration limit = shared.maxResumptionTime(session.address().bareJid());
        timeout = seconds == 0 || requestedTimeout.compareTo(limit) > 0 ? limit : requestedTimeout;
        replication.start();
        return new Enabled(ResumptionIds.of(session), (int) timeout.toSeconds());
    }

    @Override
    public boolean isEnabled() {
        return mode == Mode.ENABLED;
    }

    @Override
    public int handled() {
        return isEnabled() ? inbound.notBelowReported(inbound.handled()) : 0;
    }

    /** A stanza that is still buffered on a stopping node may be lost with it, so its client must resend it. */
    @Override
    public int finalCount() {
        boolean mayLoseStanza = isResumable()
                && !session.isNodeAcceptingSessions()
                && shared.failover().hasWaitingStanzas(session);
        return mayLoseStanza ? inbound.notBelowReported(inbound.delivered()) : handled();
    }

    @Override
    public void whenDurable(IntConsumer task) {
        inbound.onAckRequested();
        inbound.whenSafe(task);
    }

    @Override
    public void identify(@Nullable Stanza stanza) {
        if (stanza != null) {
            onClientReacted();
        }
        replication.startJournalIfPossible();
        ReplayJournal journal = inbound.journal();
        if (journal != null) {
            inbound.identify(stanza);
            replication.replicateAdded(journal);
            if (journalSpace == null && isJournalFull()) {
                journalSpace = new CompletableFuture<>();
                session.stateChanged();
                session.pauseReadingUntil(journalSpace);
            }
        }
    }

    private boolean isJournalFull() {
        ReplayJournal journal = inbound.journal();
        return journal != null && journal.isFull(session.priority() == Priority.RESERVED);
    }

    @Override
    public void journalShrank() {
        CompletableFuture<Void> awaited = journalSpace;
        if (awaited != null && !isJournalFull()) {
            journalSpace = null;
            session.runLater(() -> awaited.complete(null));
        }
    }

    @Override
    public boolean isResuming() {
        return isDetachedToResume;
    }

    @Override
    public InboundAckTracker inbound() {
        return inbound;
    }

    /** Returns the resumption timeout, which is zero if the session is not resumable. */
    public Duration timeout() {
        return timeout;
    }

    @Override
    public boolean isResumable() {
        return !timeout.isZero();
    }

    @Override
    public boolean write(Stanza stanza, @Nullable StanzaSource source, boolean copy, StanzaOrigin origin) {
        if (mode == Mode.DISABLED) {
            return writeUncounted(stanza, copy, origin);
        }
        UnacknowledgedQueue.SentStanza sent = sentNow(stanza, copy, origin);
        if (mode == Mode.RESTORING) {
            replication.bufferUntilRestored(sent, origin);
            return true;
        }
        unacknowledged.add(sent);
        replication.replicate(sent, source, origin);
        if (!session.isDetached()) {
            send(stanza);
            if (presumed.isCheckDue()) {
                makeRoomIfSlowed();
            }
            if (ackRequests.isSilent()) {
                shared.wakeup().unread(session, stanza);
            } else if (session.hasCsiQueue()) {
                shared.wakeup().sentWhileInactive(session, stanza);
            }
            return true;
        }
        if (isDetachedToResume) {
            return true;
        }
        PushHibernatedSessionState sleeping = sleep;
        shared.wakeup().unread(session, stanza);
        if (sleeping != null) {
            sleeping.queueGrew();
        }
        if (isQueueFull()) {
            context.meters().detachedQueueFull();
            session.end(null);
        }
        return true;
    }

    private void makeRoomIfSlowed() {
        if (session.isInputDelayed()
                && isEnabled()
                && !session.isDetached()
                && presumed.makeRoom(replication.withheld())) {
            replication.countsChanged();
        }
    }

    private UnacknowledgedQueue.SentStanza sentNow(Stanza stanza, boolean copy, StanzaOrigin origin) {
        return new UnacknowledgedQueue.SentStanza(
                stanza, copy, context.timers().now(), shared.position().getAsLong(), SequencePosition.of(origin));
    }

    private boolean writeUncounted(Stanza stanza, boolean copy, StanzaOrigin origin) {
        boolean isAccepted = session.stream().send(stanza);
        if (!hasReacted
                && (awaitingBindingBytes > MAX_BYTES_BEFORE_REACTION
                        || context.nanos() - createdNanos > REACTION_TIME.toNanos())) {
            onClientReacted();
        }
        if (isAccepted && (lacksBindResult() || (!hasReacted && stanza instanceof Message))) {
            if (awaitingBinding == null) {
                awaitingBinding = new ArrayList<>();
            }
            awaitingBinding.add(sentNow(stanza, copy, origin));
            awaitingBindingBytes += stanza.footprint();
        }
        return isAccepted;
    }

    private void onClientReacted() {
        if (!hasReacted && !lacksBindResult()) {
            hasReacted = true;
            awaitingBinding = null;
            awaitingBindingBytes = 0;
        }
    }

    @Override
    public long footprint() {
        // Until the result of the binding is written, the stream counts these stanzas.
        return (lacksBindResult() ? 0 : awaitingBindingBytes) + replication.footprint();
    }

    private boolean lacksBindResult() {
        return session.lifecycle().phase() == SessionLifecycle.Phase.BINDING
                || session.stream().leftDuringLogin();
    }

    @Override
    public boolean isSleeping() {
        return sleep != null;
    }

    private void send(Stanza stanza) {
        if (isResumable()) {
            replication.sendWhenReplicated(stanza);
        } else {
            sendNow(stanza);
        }
    }

    /** Writes a stanza that is already in the unacknowledged queue to the stream. */
    public void sendNow(Stanza stanza) {
        session.stream().send(stanza);
        requestAckIfDue();
    }

    @Override
    public void ending() {
        replication.releaseWithheld(0);
    }

    private void requestAckIfDue() {
        if (!resending) {
            ackRequests.requestIfDue(replication.withheld());
        }
    }

    @Override
    public void requestAck() {
        ackRequests.request();
    }

    @Override
    public void requestAckOnce() {
        if (isEnabled()) {
            ackRequests.requestOnce();
        }
    }

    @Override
    public void requestAckWhenWritten() {
        if (isEnabled() && !session.isDetached()) {
            ackRequests.requestWhenWritten();
            requestAckIfDue();
        }
    }

    @Override
    public boolean isOverdue() {
        return isEnabled() && !session.isDetached() && ackRequests.tick();
    }

    @Override
    public int sent() {
        return unacknowledged.sent();
    }

    @Override
    public boolean hasAcknowledged(int count) {
        return unacknowledged.acknowledged() - presumed.unconfirmed() - count >= 0;
    }

    @Override
    public boolean isQueueFull() {
        return presumed.isFilledTo(4);
    }

    @Override
    public boolean needsAcknowledgement() {
        return presumed.needsAcknowledgement();
    }

    @Override
    public @Nullable StreamError acknowledged(int count) {
        if (!presumed.acknowledge(count)) {
            return tooHigh(count);
        }
        onClientReacted();
        // A client can acknowledge stanzas that have not been sent yet because they are waiting for replication to the
        // standby node. Send those now. They have just left the unacknowledged queue, so their memory is no longer
        // counted.
        replication.releaseWithheld(unacknowledged.size());
        ackRequests.answered();
        if (presumed.unconfirmed() > 0 && unacknowledged.size() == 0 && !session.isDetached()) {
            ackRequests.request(); // No queued stanza would cause this request.
        }
        replication.countsChanged();
        requestAckIfDue();
        session.writable();
        return null;
    }

    // The following methods support replication and migration between nodes.

    /** Enables stream management for a migrated session whose counts and queue have been restored. */
    public void enableRestored(Duration resumptionTimeout, boolean clientConnected) {
        mode = Mode.ENABLED;
        timeout = resumptionTimeout;
        replication.start();
        if (clientConnected) {
            PushHibernatedSessionState.end(session);
            resend();
        } else {
            session.lifecycle().detach();
        }
    }

    /**
     * Returns the URL query parameters that a session has after it resumes on a new stream. A stream has a token only if its login has
     * verified it, and that token replaces the session's. A session with neither a token nor a room name also takes the stream's
     * parameters.
     */
    public static ConferenceUrlParameters resumedQuery(
            ConferenceUrlParameters ofSession, ConferenceUrlParameters ofStream) {
        boolean adopt = !ofStream.token().isEmpty()
                || (ofSession.token().isEmpty() && ofSession.room().isEmpty());
        return adopt ? ofStream : ofSession;
    }

    /** Returns the error for a client that acknowledges more stanzas than it was sent (XEP-0198 6). */
    private StreamError tooHigh(int count) {
        String sent = Integer.toUnsignedString(unacknowledged.sent());
        String claimed = Integer.toUnsignedString(count);
        return new StreamError(
                StreamError.Condition.UNDEFINED_CONDITION,
                "You acknowledged " + claimed + " stanzas, but I only sent you " + sent + " so far.",
                null,
                Element.of("handled-count-too-high", Namespaces.STREAM_MANAGEMENT)
                        .attribute("h", claimed)
                        .attribute("send-count", sent)
                        .build());
    }

    @Override
    public Duration onDetached() {
        replication.discardWithheld();
        ackRequests.cancel();
        isDetachedToResume = resuming != null;
        if (isDetachedToResume) {
            return timeout;
        }
        Duration resumable = startSleepIfWakeable();
        ackRequests.reportUnread();
        return resumable;
    }

    /**
     * Puts the session to sleep if its client can be woken, for example by a push notification, and returns how long it
     * stays resumable. A session whose resumption timeout is shorter than the server's maximum keeps that timeout and
     * does not sleep.
     */
    private Duration startSleepIfWakeable() {
        Duration sleepTimeout = shared.wakeup().sleepTimeout(session);
        if (sleepTimeout.compareTo(timeout) <= 0 || timeout.compareTo(limits.resumption()) < 0) {
            return timeout;
        }
        PushHibernatedSessionState sleeping = new PushHibernatedSessionState(this);
        sleep = sleeping;
        return sleeping.remaining(sleepTimeout, context.timers().now());
    }

    /** Announces the stream whose resumption has brought a session to this node, before the session is restored. */
    public void expectResumption(XmppStream other) {
        resuming = other;
    }

    /**
     * Resumes the session on another stream (XEP-0198 5). The count in {@code <resumed/>} must include every stanza that
     * this node has received, or the client would send those again. It also acknowledges them, so the resumption waits
     * until they would survive a failure of this node. A later attempt ends an earlier one.
     *
     * @param acknowledged the number of stanzas that the client has received
     */
    public CompletionStage<ResumeResult> resume(XmppStream other, int acknowledged) {
        resuming = other;
        return attempt(other, acknowledged).whenComplete((result, failure) -> {
            if (other.equals(resuming)) {
                resuming = null;
                if (isDetachedToResume && !session.isClosed()) {
                    session.lifecycle().detach(); // The client is away after all.
                }
            }
        });
    }

    private CompletionStage<ResumeResult> attempt(XmppStream other, int acknowledged) {
        ResumeResult refusal = acceptResumption(acknowledged);
        if (refusal != null) {
            return CompletableFuture.completedFuture(refusal);
        }
        boolean isReady = inbound.mayReportAll();
        if (!session.isDetached()) {
            XmppStream previous = session.stream();
            if (isReady) {
                session.onDisconnected();
            } else {
                session.lifecycle().detach();
            }
            previous.abandon(
                    StreamError.of(StreamError.Condition.CONFLICT, "this session was resumed on another stream"));
        }
        if (isReady) {
            return CompletableFuture.completedFuture(attach(other));
        }
        BooleanSupplier isWanted = () -> other.equals(resuming) && !other.hasEnded();
        return new PendingResumption(this, isWanted)
                .start()
                .thenComposeAsync(
                        mayContinue -> mayContinue && isWanted.getAsBoolean()
                                ? attempt(other, acknowledged)
                                : CompletableFuture.completedFuture(new ResumeResult.NotNow()),
                        session::runLater);
    }

    /** Applies the count of a resuming client. Returns the answer if the session cannot be resumed, or else null. */
    private @Nullable ResumeResult acceptResumption(int acknowledged) {
        if (session.isSuperseded()) {
            return new ResumeResult.NotNow();
        }
        if (session.isClosed() || !isResumable()) {
            return new ResumeResult.Failed(StanzaError.Condition.ITEM_NOT_FOUND, handled());
        }
        if (ReplicatedSentCount.apply(session, acknowledged)) {
            replication.start();
        }
        StreamError error = acknowledged(acknowledged);
        if (acknowledged - unacknowledged.acknowledged() < 0) {
            // The client lacks stanzas that cannot be resent; see PresumedAcknowledgements.
            return new ResumeResult.Failed(StanzaError.Condition.ITEM_NOT_FOUND, handled());
        }
        return error == null ? null : new ResumeResult.Broken(error);
    }

    private ResumeResult attach(XmppStream other) {
        isDetachedToResume = false;
        session.lifecycle().attach();
        ackRequests.cancel();
        sleep = null;
        PushHibernatedSessionState.end(session);
        session.attachStream(other);
        resend();
        session.setCsiQueue(null);
        context.meters().resumed();
        session.lifecycle().onResumed();
        ConferenceUrlParameters query = resumedQuery(session.query(), other.query());
        if (!query.equals(session.query())) {
            session.query(query);
            session.replicateState();
        }
        session.login().renew();
        return new ResumeResult.Resumed(session, handled());
    }

    /**
     * Resends the unacknowledged stanzas after a resumption. The stream queues them until it has sent
     * {@code <resumed/>}. No acknowledgement is requested while they are resent, because such a request is not queued
     * and would reach the client before {@code <resumed/>}.
     */
    private void resend() {
        replication.discardWithheld();
        resending = true;
        unacknowledged.all().forEach(sent -> send(sent.stanza()));
        resending = false;
    }

    @Override
    public void recordFinalCount() {
        if (isResumable()) {
            shared.history().add(session.id(), session.address().bareJid(), handled());
        }
    }

    @Override
    public void releaseQueue() {
        if (session.lifecycle().ownership() == SessionLifecycle.Ownership.MOVED) {
            replication.discardWithheld();
            unacknowledged.drain();
            replication.drainBuffered();
            return;
        }
        List<UnacknowledgedQueue.SentStanza> left = new ArrayList<>(unacknowledged.drain());
        left.addAll(replication.drainBuffered());
        if (awaitingBinding != null && (lacksBindResult() || !session.stream().endedByPeer())) {
            session.stream().takeQueuedStanzas(); // The client may bind again on the same stream.
            left.addAll(0, awaitingBinding);
        }
        if (left.stream().anyMatch(sent -> sent.stanza() instanceof Message && !sent.copy())) {
            replication.stopAfterRerouting(() -> reroute(left));
        } else {
            replication.stop();
            reroute(left);
        }
    }

    private void reroute(List<UnacknowledgedQueue.SentStanza> left) {
        if (session.login().hasAccountEnded()) {
            left.forEach(sent -> shared.failover().returnUnacknowledged(sent.stanza(), sent.copy()));
            return;
        }
        for (UnacknowledgedQueue.SentStanza sent : left) {
            shared.failover()
                    .rerouteUnacknowledged(
                            sent.stanza(), sent.copy(), sent.at(), sent.position(), session.id(), sent.origin());
        }
    }

    @Override
    public void tick() {
        inbound.sendPartialAckIfOverdue();
        presumed.tick(inbound.sequenceNumber());
        makeRoomIfSlowed();
        replication.tick();
    }

    @Override
    public boolean isIdle() {
        return session.lifecycle().phase() == SessionLifecycle.Phase.ESTABLISHED
                && ackRequests.isIdle()
                && inbound.isIdle()
                && replication.isIdle();
    }

    // The following methods implement InboundAckTracker.Host.

    @Override
    public void execute(Runnable task) {
        session.onLoop(task);
    }

    @Override
    public void executeLater(Runnable task) {
        session.runLater(task);
    }

    @Override
    public long nanos() {
        return context.nanos();
    }

    @Override
    public boolean isReplicated() {
        return replication.isReplicated();
    }

    @Override
    public boolean hasStandby() {
        return context.replication().hasStandby();
    }

    @Override
    public boolean isSuperseded() {
        return session.isSuperseded();
    }

    @Override
    public void afterBarrier(Runnable task) {
        context.replication().whenSafe(session, task);
    }

    @Override
    public void afterLoopBarrier(Runnable task) {
        context.replication().whenLoopIsSafe(session, task);
    }

    @Override
    public void beforeNextFrame(Runnable task) {
        replication.beforeNextFrame(task);
    }

    @Override
    public void deliveredCountChanged() {
        replication.countsChanged();
    }
}
