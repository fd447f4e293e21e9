package org.trestle.xmpp.endpoint;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Tables;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Outbox.Delivery;
import org.trestle.xmpp.endpoint.admission.CommitAdmission;
import org.trestle.xmpp.endpoint.duplicate.Arrival;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.endpoint.order.RecipientDeliverySequencer;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.InputState;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamListener;
import org.trestle.xmpp.stream.XmppStream;

/**
 * A client session or a component connection, as seen by the rest of the core: a recipient of stanzas, and a source
 * of stanzas that can be paused. It is confined to one event loop, except for the methods marked as thread-safe.
 *
 * <p>When the peer stops reading, the senders of its stanzas are paused ({@link CongestionTracker}), each only once and
 * for a limited time ({@link Backpressure}). Stanzas that still arrive are written, up to
 * {@link SessionLimits#maxExcessBytes}.
 */
public abstract class Endpoint implements ConnectedPeer, StreamListener, SenderStanzaSequencer.Sender {

    /** The states of an endpoint, in the order in which it can pass through them. */
    private enum State {
        OPEN,
        /** The server has ended its side of the stream, and only handles the peer's in-flight stanzas. */
        HALF_CLOSED,
        CLOSED
    }

    /**
     * The prefix of the key under which presence sent to a component is tracked (see {@link #audience}). No session ID
     * contains this character, so the keys cannot collide.
     */
    public static final String COMPONENT_AUDIENCE = SequenceId.COMPONENT_PREFIX;

    /** How long a connector may be silent, although it writes several times per second. Its connection is closed then. */
    public static final Duration CONNECTOR_SILENCE_TIMEOUT = Duration.ofSeconds(3);

    /** Keeps a tick that comes slightly early from postponing a timeout until the next one. */
    private static final Duration HALF_TICK = Duration.ofMillis(500);

    /** The slowest rate at which a peer may read the output that precedes a request which it must answer. */
    private static final long MIN_READ_BYTES_PER_SECOND = 4 * 1024;

    private final String id;
    private final Priority priority;
    private final EventLoop loop;
    private final EndpointContext context;
    private final long since;
    private final CongestionTracker congestion;
    private final Backpressure backpressure;
    private final KeepAlive keepAlive;
    private final EndpointMemoryAccounting memory;
    private final OutboundQueueLimiter admission;
    private final Outbox outbox;
    private final InFlightCommitLimiter pending;
    private volatile XmppStream stream;

    private volatile State state = State.OPEN;

    /** Whether the stream reports its input, without which the endpoint cannot be parked. */
    private boolean reportsInput;

    /** Resumes the periodic checks; null unless the endpoint is parked. */
    private @Nullable Runnable unpark;

    /** Computed at the first use, so that an idle session does not hold it. A race only computes it twice. */
    private @Nullable Principal principal;

    /** While a {@link #continuation} runs, this collects what the acknowledgement of its stanza must wait for. */
    private @Nullable List<CompletableFuture<?>> continuationAcks;

    protected Endpoint(String id, Priority priority, XmppStream stream, EndpointContext context) {
        this.id = id;
        this.priority = priority;
        this.loop = stream.loop();
        this.context = context;
        this.since = context.timers().now().toEpochMilli();
        this.congestion = new CongestionTracker(this, context);
        this.backpressure = new Backpressure(this, context);
        this.memory = new EndpointMemoryAccounting(this, loop, context.memory());
        this.admission = new OutboundQueueLimiter(this, memory, congestion, context);
        this.outbox = new Outbox(this, admission, congestion, context);
        this.pending = new InFlightCommitLimiter(this, context.memory().routing());
        this.keepAlive = new KeepAlive(context.limits(), context.nanos());
        this.stream = stream;
    }

    // The methods below return the endpoint's identity, and are thread-safe.

    /** Returns the ID of the session or connection in the directory, which is unique in the cluster. */
    @Override
    public final String id() {
        return id;
    }

    @Override
    public String sessionId() {
        return id;
    }

    /** Returns the priority that {@link JidPriorityClassifier} gave this endpoint when it was created on this node. */
    @Override
    public final Priority priority() {
        return priority;
    }

    @Override
    public final Principal payer(ConnectionPeer peer) {
        return context.priorities().principal(address(), priority, peer.network());
    }

    @Override
    public final Principal principal() {
        Principal known = principal;
        if (known == null) {
            known = context.priorities()
                    .principal(address(), priority, stream.connectionPeer().network());
            principal = known;
        }
        return known;
    }

    /**
     * Returns the key under which the presence delivered to this endpoint is tracked. By default it is the endpoint's
     * ID. All connections of one component share a key, because they can replace each other.
     */
    public String audience() {
        return id;
    }

    /** Returns the wall-clock time at which the endpoint was created. */
    public final Instant since() {
        return Instant.ofEpochMilli(since);
    }

    /** Returns the current stream, which changes when a session is resumed. */
    public final XmppStream stream() {
        return stream;
    }

    @Override
    public final ConnectionPeer connectionPeer() {
        return stream.connectionPeer();
    }

    @Override
    public final void reportRefusal(Stanza stanza, StanzaError error) {
        context.logins()
                .stanzaRefused(
                        connectionPeer().client(), address().bare().toString(), RefusedStanzaText.of(stanza, error));
    }

    public final EndpointContext context() {
        return context;
    }

    @Override
    public final EventLoop loop() {
        return loop;
    }

    @Override
    public final void onLoop(Runnable task) {
        if (loop.inEventLoop()) {
            task.run();
        } else {
            runLater(task);
        }
    }

    @Override
    public final void runLater(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException stopped) {
            context.meters().lateTask();
        }
    }

    @Override
    public final void runInLogOrder(Runnable delivery) {
        RecipientDeliverySequencer order = congestion.queued();
        order.logQueued();
        context.fromLog().now(loop, () -> {
            try {
                delivery.run();
            } finally {
                order.logDelivered();
            }
        });
    }

    // The methods below send stanzas to the peer.

    /**
     * Returns this endpoint's congestion tracker. Other event loops use it to reserve memory before they queue a stanza
     * for this endpoint.
     */
    public final CongestionTracker congestion() {
        return congestion;
    }

    public final Outbox outbox() {
        return outbox;
    }

    @Override
    public final CompletionStage<Void> awaitBacklog() {
        return outbox.awaitBacklog();
    }

    @Override
    public final boolean deliver(Stanza stanza, @Nullable StanzaSource source) {
        return outbox.deliver(stanza, source) != Delivery.CLOSED;
    }

    /**
     * Called with the Raft log position of each stanza that is delivered from the log, whether the stanza is then
     * written, deferred or discarded.
     */
    protected void onLogPosition(LogPosition position) {}

    /** Called before a stanza is written or deferred. The endpoint may deliver other stanzas ahead of it. */
    protected void beforeDelivery(Stanza stanza, @Nullable StanzaSource source) {}

    /** Called when the {@link CsiQueue} has queued or discarded a stanza. */
    protected void onDeferred(Stanza stanza, StanzaOrigin origin) {}

    /** Called when the stanzas of the {@link CsiQueue} have been written. */
    protected void onDeferredSent() {}

    /** Writes a stanza to the stream, and returns false if the stream has closed. */
    protected boolean write(Stanza stanza, @Nullable StanzaSource source, boolean copy, StanzaOrigin origin) {
        return stream.send(stanza);
    }

    /**
     * Records that a stanza was deliberately not delivered, so that the sender's node does not
     * resend it. Runs on the endpoint's event loop.
     */
    public void recordSkipped(StanzaOrigin origin) {}

    /** Returns whether the peer is keeping up with its output. */
    protected boolean isKeepingUp() {
        return stream.writable();
    }

    /** Handles a presence probe. By default it is delivered, because a component answers probes itself. */
    public Delivery handleProbe(Presence probe, @Nullable StanzaSource source) {
        return outbox.deliver(probe, source);
    }

    @Override
    public final void writable() {
        if (congestion.isSlow() && isKeepingUp()) {
            congestion.clear();
        }
        outbox.onWritable();
        onPeerProgress();
    }

    /** Called when the peer has read or acknowledged output. */
    protected void onPeerProgress() {}

    // The methods below account for the endpoint's memory.

    /** Returns the accounting of this endpoint's memory. */
    public final EndpointMemoryAccounting memory() {
        return memory;
    }

    public final OutboundQueueLimiter admission() {
        return admission;
    }

    /** Returns the heap that the endpoint holds besides its queues, in bytes. Runs on the endpoint's event loop. */
    protected abstract long stateBytes();

    /**
     * Updates the memory accounting with the current {@link #stateBytes}. Callers may omit this for growth that is not
     * urgent, because the periodic {@link #tick} also updates it.
     */
    public final void stateChanged() {
        memory.setStateBytes(isClosed() ? 0 : stateBytes() + outbox.deferredBytes());
    }

    /**
     * Starts counting the current stream's buffers toward this endpoint's memory usage. Runs on the endpoint's event
     * loop.
     */
    final void watchStream() {
        stream.watchBuffers(memory.newStream());
        reportsInput = stream.watchInput(this::wake);
        wake();
    }

    // The methods below support subclasses in handling stanzas from the peer.

    /** Returns the object that keeps the peer's stanzas in order. */
    protected abstract SenderStanzaSequencer order();

    /** Returns the numbers of the stanza that the peer has sent last. A stanza that waits for an earlier one keeps its own. */
    protected abstract StreamPosition receivedPosition();

    /** Defers the acknowledgement of the stanza that the peer has sent last. */
    protected abstract void deferReceivedAckUntil(CompletionStage<?> written);

    @Override
    public final Jid addressOf(Stanza stanza) {
        Jid from = stanza.from();
        // A client may omit its resource, which the server adds later.
        return from == null || address() instanceof FullJid ? address() : from;
    }

    @Override
    public final @Nullable CompletionStage<Optional<StanzaError>> prepareRequest(Iq request) {
        return willResend() ? null : context().router().prepareRequest(request, addressOf(request));
    }

    @Override
    public final void refuse(Iq request, StanzaError error) {
        if (!willResend()) {
            context.router().refuse(request.withFrom(addressOf(request)), error, sequenceId(), sequenceNumber());
        }
    }

    @Override
    public final StreamPosition defer(Stanza stanza, CompletionStage<?> handled) {
        deferAckUntil(handled);
        limitDeferred(stanza, handled);
        return position();
    }

    protected void limitDeferred(Stanza stanza, CompletionStage<?> handled) {
        pending(stanza, handled);
    }

    private StreamPosition position() {
        StreamPosition deferred = order().deferredPosition();
        return deferred == null ? receivedPosition() : deferred;
    }

    @Override
    public final String sequenceId() {
        return position().sequenceId();
    }

    @Override
    public final int sequenceNumber() {
        return position().sequenceNumber();
    }

    @Override
    public final boolean mayBeResending() {
        return position().mayBeResent();
    }

    @Override
    public final void deferAckUntil(CompletionStage<?> written) {
        if (!order().track(written)) {
            deferReceivedAckUntil(written);
        }
    }

    @Override
    public final void deferOnlyAckUntil(CompletionStage<?> finished) {
        if (continuationAcks == null) {
            order().withoutWaiting(() -> deferAckUntil(finished));
        } else {
            continuationAcks.add(finished.toCompletableFuture());
        }
    }

    @Override
    public final Executor continuation() {
        CompletableFuture<Void> safe = new CompletableFuture<>();
        deferOnlyAckUntil(safe);
        return task -> runLater(() -> {
            List<CompletableFuture<?>> awaited = new ArrayList<>();
            continuationAcks = awaited;
            try {
                task.run();
            } finally {
                continuationAcks = null;
                CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new))
                        .whenComplete((done, failure) -> safe.complete(null));
            }
        });
    }

    @Override
    public CompletionStage<Tables.Outcome> commit(Tables tables, Change change) {
        if (isSuperseded()) {
            return CompletableFuture.failedFuture(
                    new ClusterUnavailableException("this node no longer serves the stream; nothing was written"));
        }
        CompletionStage<Tables.Outcome> outcome = tables.awaitOutcome(submitFenced(tables, change));
        onLoop(() -> order().trackCommit(outcome, this, tables));
        return outcome.exceptionallyCompose(failure -> {
            onCommitFailed();
            // Commits time out during a pause. An error would be false if the peer then resent the stanza to another
            // node.
            CompletionStage<?> decided = context.replication().pendingLeaseDecision();
            return decided == null ? outcome : decided.thenCompose(done -> outcome);
        });
    }

    /**
     * Returns the key under which this node tracks the peer's stanzas while they wait for a recipient, or null if the peer gets no
     * acknowledgements. The endpoints that share an acknowledgement share the key.
     */
    public @Nullable String acknowledgementScope() {
        return null;
    }

    /** Records whether this node owes stanzas with the peer's address, before any of them is acknowledged. */
    public void recordOwing(boolean isOwing) {}

    /** Keeps the peer's next stanzas behind those that were acknowledged to its address on another connection, and still wait. */
    public final void continueBehindOwedStanzas() {
        order().awaitFirst(context.replication().claimOwedStanzas(this));
    }

    /** Returns whether this event loop's queues may still lack such stanzas. */
    public final boolean isClaimingOwedStanzas() {
        return order().isClaiming();
    }

    /** Called on any thread, before the caller of {@link #commit} learns of a failure. */
    protected void onCommitFailed() {}

    /** Submits a change that must not take effect after the peer has continued on another node. Thread-safe. */
    protected CompletionStage<Tables.Outcome> submitFenced(Tables tables, Change change) {
        return resendsUnacknowledged() ? tables.commitInEpoch(context.self().get(), change) : tables.commit(change);
    }

    /** Returns whether this node has stopped serving the peer, which can continue only on another stream. Thread-safe. */
    public boolean isSuperseded() {
        return willResend();
    }

    @Override
    public final @Nullable CompletionStage<?> inputObstacle() {
        return context.replication().pendingLeaseDecision();
    }

    /** Records a sender's sequence number, for duplicate detection. Runs on the endpoint's event loop. */
    public Arrival recordArrival(String sender, int sequenceNumber) {
        return Arrival.IN_ORDER;
    }

    /** Returns whether a sender's sequence number is known to have arrived. Runs on the endpoint's event loop. */
    public boolean hasArrived(String sender, int sequenceNumber) {
        return false;
    }

    @Override
    public final void pending(Stanza request, CompletionStage<?> done) {
        pending.add(request, done);
    }

    @Override
    public final void pauseReadingFor(Duration time) {
        pending.pauseFor(time);
    }

    @Override
    public final void pauseReadingUntil(CompletionStage<?> turn) {
        pending.pauseUntil(turn);
    }

    @Override
    public final CommitAdmission.Share newCommitShare() {
        CommitAdmission.Weight weight = switch (principal().type()) {
            case COMPONENT -> CommitAdmission.Weight.CALL_CONTROL;
            case GATEWAY, REMOTE -> CommitAdmission.Weight.SHARED;
            case ACCOUNT, GUEST, ANONYMOUS, UNAUTHENTICATED -> CommitAdmission.Weight.USER;
        };
        String name = weight == CommitAdmission.Weight.SHARED
                ? address().domain()
                : principal().name();
        return context.commits().newShare(name, weight, loop);
    }

    /** Returns whether this node is slowing the peer down, so that the peer's answers wait behind its unread stanzas. */
    public final boolean isInputDelayed() {
        return pending.isDelayingInput() || stream.inputState() != InputState.CURRENT || stream.awaitsTurn();
    }

    /** Returns whether the peer has left, and only this node has the stanzas that it sent last. Thread-safe. */
    public final boolean hasFinalInput() {
        // A closed endpoint stays registered until its sequencer is idle.
        return stream.inputState().isFinal() || (isClosed() && stream.hasEnded());
    }

    /** Lets the stream handle its waiting input, unless backpressure applies. */
    public final void updateReading() {
        if (!isClosed()) {
            setReading(!backpressure.isPaused());
        }
    }

    @Override
    public void answered(@Nullable Stanza reply) {
        if (reply != null) {
            deliver(reply, null);
        }
    }

    @Override
    public final void pauseReading(Object holder) {
        onLoop(() -> {
            if (!isClosed()) {
                wake();
                backpressure.requestPause(holder);
            }
        });
    }

    @Override
    public final void resumeReading(Object holder) {
        onLoop(() -> {
            if (!isClosed()) {
                backpressure.withdrawPause(holder);
            }
        });
    }

    /** Pauses or resumes reading from the peer. */
    final void setReading(boolean on) {
        keepAlive.resetIdleTimer(context.nanos());
        stream.reading(on && !pending.isFull());
    }

    /** Returns when data was last received from the peer, on the clock of {@link EndpointContext#nanos}. */
    public final long lastReceivedNanos() {
        return keepAlive.idleSinceNanos();
    }

    /**
     * Returns whether data was received from the peer after this time. Received data is noticed with a delay of about a
     * second.
     */
    public final boolean hasReceivedSince(long moment) {
        return keepAlive.hasReceivedSince(moment);
    }

    /**
     * Closes the connection of a connector that has fallen silent. Time in which reading was paused does not count. Tells a
     * connector that is being slowed down that its stanzas advance, so that it does not leave this node as stalled.
     */
    protected final void checkConnector() {
        if (order().committedSinceLastCheck()
                && (isInputDelayed() || order().hasWaitingStanzas())
                && stream.leaseRequest() != null) {
            stream.sendXml(ConnectorProtocol.SLOWED.toString());
        }
        if (!backpressure.isPaused()
                && !pending.isFull()
                && context.nanos() - lastReceivedNanos()
                        > CONNECTOR_SILENCE_TIMEOUT.minus(HALF_TICK).toNanos()) {
            abortConnection(StreamError.of(
                    StreamError.Condition.CONNECTION_TIMEOUT,
                    "nothing was received for " + CONNECTOR_SILENCE_TIMEOUT.toSeconds() + " s"));
        }
    }

    /** Starts to count the peer's silence from now, because it has been waiting for this node. */
    protected final void restartIdleTimer() {
        keepAlive.resetIdleTimer(context.nanos());
    }

    // The methods below run the periodic checks of the peer.

    /** Returns how long {@link #tick} has nothing to do unless the endpoint is {@linkplain #wake woken}. */
    final long nanosUntilNextCheck(long now) {
        boolean isIdle = reportsInput
                && isOpen()
                && isConnected()
                && order().isIdle()
                && memory.isIdle()
                && admission.isIdle()
                && congestion.isIdle()
                && !backpressure.isPaused()
                && !pending.isFull();
        return isIdle ? Math.min(keepAlive.nanosUntilDue(now), nanosUntilOwnCheck()) : 0;
    }

    /** Like {@link #nanosUntilNextCheck}, for {@link #onTick}. */
    protected long nanosUntilOwnCheck() {
        return 0;
    }

    final void park(Runnable onWake) {
        unpark = onWake;
    }

    /** Resumes the periodic checks, because they may have work. Runs on the endpoint's event loop. */
    public final void wake() {
        Runnable resume = unpark;
        if (resume != null) {
            unpark = null;
            resume.run();
        }
    }

    /** Disconnects a peer that is not reading or not responding. Called about once a second, unless the endpoint is idle. */
    public final void tick() {
        order().tick();
        if (!isOpen()) {
            return;
        }
        long now = context.nanos();
        if (stream.receivedSinceLastCheck()) {
            keepAlive.received(now);
        }
        memory.tick();
        admission.expireShares();
        onTick();
        stateChanged();
        if (isClosed() || !isConnected()) {
            return;
        }
        StreamError slowReaderError = congestion.slowReaderError(now);
        if (slowReaderError != null) {
            abortConnection(slowReaderError);
            return;
        }
        congestion.resumeIfCleared();
        // Expire old pause requests, because another node's request to resume reading may have been lost.
        backpressure.expireRequestsBefore(
                now - context.limits().slowReaderTimeout().multipliedBy(2).toNanos());
        if (!backpressure.isPaused() && !pending.isFull() && !congestion.isSlow()) {
            keepAlive.check(this, now);
        }
    }

    /**
     * Returns whether a peer whose answer is overdue may not have reached the request yet, because it is still reading
     * the {@code precedingBytes} of earlier output.
     */
    public final boolean isReadingBacklog(long precedingBytes, long overdueNanos) {
        return overdueNanos < TimeUnit.SECONDS.toNanos(precedingBytes / MIN_READ_BYTES_PER_SECOND)
                && stream.hasAcceptedOutputWithin(context.limits().pingTimeout());
    }

    final void wrote(Stanza stanza) {
        wake();
        keepAlive.wrote(stanza.payload().length);
    }

    /** Performs the periodic work of the subclass. Called about once a second, with or without a stream. */
    protected void onTick() {}

    /** Returns whether the endpoint has a stream. Thread-safe. */
    protected boolean isConnected() {
        return true;
    }

    /**
     * Returns whether the endpoint is a disconnected session that may wait for days for its client to resume it.
     * Thread-safe.
     */
    protected boolean isSleeping() {
        return false;
    }

    /** Sends a request that the peer must answer, to check that it is alive. */
    public abstract void ping();

    /** Closes the connection of an unresponsive peer. By default this ends the endpoint. */
    protected void abortConnection(StreamError error) {
        end(error);
    }

    /**
     * Called when the stream has closed but the endpoint stays alive, as a resumable session does. Resumes the senders
     * that this endpoint has paused, and discards other recipients' requests to pause this endpoint.
     */
    public final void onDisconnected() {
        congestion.clear();
        backpressure.clear();
    }

    /** Attaches a new stream, which must be on the same event loop. */
    public final void attachStream(XmppStream other) {
        stream = other;
        keepAlive.reconnected(context.nanos());
        watchStream();
        if (pending.isFull()) {
            updateReading();
        }
    }

    // The methods below close the endpoint.

    /** Returns whether the endpoint is neither closed nor half-closed. Thread-safe. */
    public final boolean isOpen() {
        return state == State.OPEN;
    }

    @Override
    public final boolean isClosed() {
        return state == State.CLOSED;
    }

    @Override
    public final void closeForOverrun() {
        onLoop(() -> {
            if (!isClosed()) {
                context.meters().overrun();
                end(StreamError.of(
                        StreamError.Condition.RESOURCE_CONSTRAINT,
                        "too much output is queued for this stream; the peer is not reading fast enough"));
            }
        });
    }

    @Override
    public final void close(@Nullable StreamError error) {
        onLoop(() -> end(error));
    }

    /**
     * Returns whether the server has ended its side of the stream and only handles the peer's in-flight stanzas.
     * Thread-safe.
     */
    public final boolean isHalfClosed() {
        return state == State.HALF_CLOSED;
    }

    /**
     * Ends the stream gracefully: nothing more is sent, but the peer's in-flight stanzas are still handled. Runs on the
     * endpoint's event loop.
     */
    public final void closeGracefully(StreamError error) {
        if (isOpen()) {
            state = State.HALF_CLOSED;
            outbox.discardBacklog();
            onDisconnected();
            stream.closeAfterInFlight(error);
            updateReading();
        }
    }

    public final void end(@Nullable StreamError error) {
        if (!isClosed()) {
            beforeEnd(error);
            closed();
            stream.close(error);
        }
    }

    /** Called when this node ends the endpoint. Its stream may have closed earlier, and then never sees the error. */
    protected void beforeEnd(@Nullable StreamError error) {}

    /** Marks the endpoint as closed and releases its resources. */
    @Override
    public final void closed() {
        if (!isClosed()) {
            state = State.CLOSED;
            congestion.resumeSources();
            backpressure.clear();
            outbox.setCsiQueue(null);
            outbox.discardBacklog();
            stateChanged();
            context.replication().onClosed(this);
            onClosed();
        }
    }

    /** Called once, when the endpoint closes. Its stream has closed or is about to. */
    protected abstract void onClosed();
}
