package org.trestle.xmpp.stream;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamError.Condition;

/**
 * The transport-independent part of a stream: its timeouts, its stanzas in both directions, and its closing (RFC 6120
 * 4.4, 4.9.1). The {@link StreamProtocolHandler} negotiates the stream. Any internal error that is not handled earlier is caught
 * here, so that it closes only this stream.
 */
public final class StreamLifecycleHandler implements XmppStream {
    private static final Logger LOG = LoggerFactory.getLogger(StreamLifecycleHandler.class);
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(500);

    private final StreamTransport transport;
    private final StreamLimits limits;
    private final StreamCounters counters;
    private final StreamTaskScheduler tasks;
    private final StreamProtocolHandler protocol;

    /** The stanzas that are sent before the stream is open. */
    private final PreBindStanzaQueue early;

    private @Nullable BufferUsageListener buffers;

    private volatile StreamPhase phase = StreamPhase.NEGOTIATING;
    private @Nullable StreamListener listener;
    private String id = StreamLevelXmlBuilder.newId();
    private @Nullable Instant validUntil;
    private @Nullable LoginCredential credential;
    private @Nullable StreamError sentError;
    private @Nullable String receivedError;
    private boolean passwordLogin;
    private boolean byToken;
    private boolean headerSent;
    private boolean abandoned;
    private boolean outputLost;
    private boolean leftDuringLogin;
    private boolean writesWatched;

    /** Whether the peer is a connector or the packaged bridge, which resend their unacknowledged input on another connection. */
    private boolean peerResends;

    private boolean wasReset;
    private volatile boolean endedByPeer;
    private volatile boolean fromConnector;
    private volatile @Nullable LeaseRequest leaseRequest;

    public StreamLifecycleHandler(
            StreamTransport transport,
            StreamLimits limits,
            StreamCounters counters,
            Function<StreamLifecycleHandler, StreamProtocolHandler> protocol) {
        this.transport = transport;
        this.limits = limits;
        this.counters = counters;
        this.tasks = new StreamTaskScheduler(transport, this::failed);
        this.early = new PreBindStanzaQueue(limits.maxWaiting());
        this.protocol = protocol.apply(this);
    }

    // The following methods are called by the transport.

    /** Starts the authentication timeout for a new connection. */
    public void connected() {
        tasks.deadline(limits.authentication(), this::timedOut);
    }

    /** Handles a token from the peer. */
    public void receive(Token token) {
        if (phase == StreamPhase.CLOSED) {
            return; // Ignore input that was still buffered when the stream was closed.
        }
        if (phase == StreamPhase.CLOSING || phase == StreamPhase.HALF_CLOSED) {
            receiveAfterClose(token);
            return;
        }
        switch (token) {
            case Token.Child child -> {
                if (isError(child)) {
                    handlePeerError(child);
                } else {
                    protocol.child(child);
                }
            }
            case Token.Header header -> protocol.header(header.tag());
            case Token.Violation violation ->
                close(StreamError.of(Condition.valueOf(violation.rule().name()), violation.text()));
            case Token.Close _ -> {
                endedByPeer = true;
                end(null);
                transport.close();
            }
        }
    }

    /** Handles a token that arrives after the server has closed its stream. */
    private void receiveAfterClose(Token token) {
        if (token instanceof Token.Close) {
            // On a half-closed stream, the peer's closing tag shows that it has read all of the server's output.
            endedByPeer = phase == StreamPhase.HALF_CLOSED;
            transport.close();
        } else if (phase == StreamPhase.HALF_CLOSED && token instanceof Token.Child child && !isError(child)) {
            protocol.child(child);
        }
    }

    private static boolean isError(Token.Child child) {
        return child.tag().is("error", Namespaces.STREAM);
    }

    /** Notes that the socket has reported an error. The end of the connection follows. */
    public void connectionReset() {
        wasReset = true;
    }

    @Override
    public boolean wasReset() {
        return wasReset;
    }

    /** Notifies the listener that the output buffer has drained. */
    public void writableAgain() {
        StreamListener current = listener;
        if (!hasEnded() && current != null) {
            current.writable();
        }
    }

    /**
     * Notes that the connection has ended, and returns whether the input that has arrived is still wanted. A login continues
     * only for the input that the peer has sent ahead. A resumption does not, because it would take the session from a later attempt.
     */
    public boolean connectionEnded(boolean hasUnparsedInput) {
        outputLost = true;
        return switch (phase) {
            case NEGOTIATING -> {
                leftDuringLogin = hasUnparsedInput && !protocol.isResuming() && !fromConnector && leaseRequest == null;
                yield leftDuringLogin;
            }
            case OPEN, HALF_CLOSED -> !peerResends || inputState() == InputState.CLOSED;
            case CLOSING, CLOSED -> false;
        };
    }

    /** Handles the end of the connection, after the last of its input. */
    public void disconnected() {
        tasks.cancelDeadline();
        boolean broken = !hasEnded();
        boolean wasHalfClosed = phase == StreamPhase.HALF_CLOSED;
        phase = StreamPhase.CLOSED;
        if (broken || wasHalfClosed) {
            notifyEnded(broken);
        }
    }

    /** Queues a task behind those that already wait on the event loop. */
    public void later(Runnable task) {
        tasks.later(task);
    }

    /** Runs a task on the event loop, and at once if the caller is on it. */
    public void run(Runnable task) {
        tasks.run(task);
    }

    /** Logs an internal error and closes the stream. */
    public void failed(Throwable cause) {
        counters.count(Event.INTERNAL_ERROR);
        LOG.error("closing a stream: internal error: peer={}", peer(), cause);
        close(StreamError.of(Condition.INTERNAL_SERVER_ERROR));
    }

    // The following methods are called by the StreamProtocolHandler that negotiates the stream.

    boolean isOpen() {
        return phase == StreamPhase.OPEN;
    }

    @Override
    public boolean hasEnded() {
        return phase.hasEnded();
    }

    public TransportSecurity security() {
        return transport.security();
    }

    /**
     * Returns the query parameters of a web client's URL. The login token among them is included only if the client has
     * authenticated with that token.
     */
    @Override
    public ConferenceUrlParameters query() {
        ConferenceUrlParameters parameters = transport.security().query();
        return byToken ? parameters : parameters.withoutToken();
    }

    public void count(Event event) {
        counters.count(event);
    }

    /**
     * Sends the server's stream header and features.
     *
     * @param features null if this kind of stream has no features
     */
    public void sendHeader(ServerHeader header, @Nullable List<Element> features) {
        headerSent = true;
        transport.open(header, features);
    }

    /** Sends stream features without a new header. */
    public void sendFeatures(List<Element> features) {
        if (!hasEnded()) {
            transport.sendFeatures(features);
        }
    }

    @Override
    public List<Stanza> takeQueuedStanzas() {
        List<Stanza> queued = early.drain();
        return leftDuringLogin ? List.of() : queued;
    }

    @Override
    public void sendXml(String xml) {
        if (!hasEnded() && !outputLost) {
            transport.sendXml(xml);
        }
    }

    /** Sends a reply from the stream layer, even before the stream is open. Does nothing for null. */
    public void answer(@Nullable Stanza stanza) {
        if (stanza != null) {
            write(stanza);
        }
    }

    /** Restarts the stream, so that the peer must send a new header. */
    public void restart() {
        transport.restart();
        id = StreamLevelXmlBuilder.newId();
        headerSent = false;
    }

    public void authenticated(@Nullable Instant until) {
        authenticated(until, false);
    }

    /**
     * Records that the peer has authenticated. The authentication timeout keeps running until the binding or handshake
     * has completed.
     *
     * @param until when the peer's credentials expire, or null if they do not; see {@link #validUntil}
     * @param token whether the peer authenticated with a token
     */
    public void authenticated(@Nullable Instant until, boolean token) {
        validUntil = until;
        byToken = token;
        counters.count(Event.AUTHENTICATED);
        transport.authenticated();
    }

    /** @param withPassword whether the SASL mechanism checks a password, which may be a device password */
    public void credential(LoginCredential login, boolean withPassword) {
        credential = login;
        passwordLogin = withPassword && login.devicePassword().isEmpty();
    }

    @Override
    public boolean isPasswordLogin() {
        return passwordLogin;
    }

    @Override
    public @Nullable LoginCredential credential() {
        return credential;
    }

    public void largestStanza(int bytes) {
        transport.raiseStanzaLimit(bytes);
    }

    /**
     * Suspends input until the stage completes, passes its result to {@code then} on the event loop, and resumes input.
     */
    public <T> void await(CompletionStage<T> stage, BiConsumer<@Nullable T, @Nullable Throwable> then) {
        transport.suspendInput();
        protocol.awaits(stage);
        stage.whenComplete((value, error) -> tasks.run(() -> {
            then.accept(value, error);
            transport.resumeInput();
        }));
    }

    /**
     * Attaches the session or component and opens the stream for stanzas.
     *
     * @param answer sends the success response; the stanzas that were queued during the negotiation are sent after it
     * @return false if the stream has already ended, in which case the listener is notified
     */
    public boolean open(StreamListener sessionListener, Runnable answer) {
        if (hasEnded()) {
            if (!abandoned) {
                sessionListener.broken();
            }
            return false;
        }
        listener = sessionListener;
        transport.established(new ListenerInputPolicy(sessionListener), sessionListener.priority());
        transport.share().chargeTo(() -> sessionListener.payer(transport.peer()));
        phase = StreamPhase.OPEN;
        tasks.cancelDeadline();
        answer.run();
        boolean slowed = !early.isBelowBackpressure();
        for (Stanza stanza = early.next(); stanza != null; stanza = early.next()) {
            write(stanza);
        }
        if (slowed && writable()) {
            sessionListener.writable();
        }
        return true;
    }

    /** Returns the attached listener, or null before the stream is open and after it has ended. */
    @Nullable
    public StreamListener listener() {
        return listener;
    }

    // The following methods are called by the session or component.

    /** Returns the unpredictable stream ID that the server assigned (RFC 6120 4.7.3). */
    public String id() {
        return id;
    }

    @Override
    public EventLoop loop() {
        return transport.loop();
    }

    @Override
    public InetSocketAddress peer() {
        return transport.peer().client();
    }

    @Override
    public ConnectionPeer connectionPeer() {
        return transport.peer();
    }

    @Override
    public boolean secured() {
        return transport.security().isSecured();
    }

    @Override
    public @Nullable Instant validUntil() {
        return validUntil;
    }

    @Override
    public boolean leftDuringLogin() {
        return leftDuringLogin;
    }

    @Override
    public String endCause() {
        if (sentError != null) {
            return "this node sent " + sentError.condition().elementName()
                    + (sentError.text() == null ? "" : ": " + sentError.text());
        }
        if (receivedError != null) {
            return "the peer sent " + receivedError;
        }
        return endedByPeer ? "the peer ended its stream" : XmppStream.super.endCause();
    }

    @Override
    public boolean endedByPeer() {
        return endedByPeer;
    }

    @Override
    public boolean send(Stanza stanza) {
        if (phase != StreamPhase.NEGOTIATING) {
            return write(stanza);
        }
        if (!early.add(stanza)) {
            early.clear();
            close(StreamError.of(Condition.RESOURCE_CONSTRAINT, "too many stanzas are queued for this stream"));
            return false;
        }
        return true;
    }

    @Override
    public void watch(StanzaWrittenListener watch) {
        writesWatched = true;
        transport.watch(watch);
    }

    @Override
    public void watchBuffers(BufferUsageListener watch) {
        if (phase != StreamPhase.CLOSED) {
            buffers = watch;
            early.watch(watch);
            transport.watchBuffers(watch);
        }
    }

    private boolean write(Stanza stanza) {
        if (hasEnded()) {
            return false;
        }
        if (outputLost) {
            return writesWatched; // A watcher keeps the stanza until it is written. Any other caller must reroute it.
        }
        counters.count(Event.STANZA_SENT);
        transport.send(stanza);
        return true;
    }

    @Override
    public boolean hasAcceptedOutputWithin(Duration period) {
        return transport.hasAcceptedOutputWithin(period);
    }

    /**
     * Returns whether more stanzas may be sent without backpressure. During the negotiation, outbound stanzas are
     * queued, and this returns false once that queue is long. The queue could otherwise grow large, because a
     * resumption may have to wait until the cluster has detected a node failure.
     */
    @Override
    public boolean writable() {
        return phase == StreamPhase.OPEN
                ? outputLost || transport.writable()
                : phase == StreamPhase.NEGOTIATING && early.isBelowBackpressure();
    }

    @Override
    public void reading(boolean on) {
        transport.reading(on);
    }

    @Override
    public InputState inputState() {
        return transport.inputState();
    }

    @Override
    public boolean awaitsTurn() {
        return transport.share().isWaiting();
    }

    @Override
    public boolean receivedSinceLastCheck() {
        return transport.receivedSinceLastCheck();
    }

    @Override
    public boolean watchInput(Runnable inputListener) {
        transport.watchInput(inputListener);
        return true;
    }

    @Override
    public void keepAlive() {
        if (!hasEnded() && !outputLost) {
            transport.keepAlive();
        }
    }

    /**
     * Sends a keepalive twice per second until the stream ends, even while reading is paused. A connector takes a few
     * seconds of silence for the failure of this node. The stream must be open, so that it stays on its event loop.
     */
    public void startHeartbeats() {
        peerResends = true;
        if (isOpen()) {
            loop().schedule(
                            () -> {
                                keepAlive();
                                startHeartbeats();
                            },
                            HEARTBEAT_INTERVAL.toMillis(),
                            TimeUnit.MILLISECONDS);
        }
    }

    public void leaseRequest(@Nullable LeaseRequest request) {
        leaseRequest = request;
    }

    @Override
    public @Nullable LeaseRequest leaseRequest() {
        return leaseRequest;
    }

    public void markAsConnector() {
        fromConnector = true;
    }

    @Override
    public boolean isFromConnector() {
        return fromConnector;
    }

    @Override
    public void flush() {
        if (phase == StreamPhase.OPEN) {
            transport.flush();
        }
    }

    @Override
    public void requestAcknowledgement() {
        sendXml(StreamLevelXmlBuilder.ACK_REQUEST);
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public CompletionStage<Void> moveTo(EventLoop target) {
        if (loop() == target) {
            return CompletableFuture.completedFuture(null);
        }
        tasks.cancelDeadline();
        return transport.moveTo(target).thenRun(() -> {
            if (!hasEnded()) {
                connected();
            }
        });
    }

    @Override
    public void close(@Nullable StreamError error) {
        if (hasEnded()) {
            return;
        }

        if (error != null) {
            counters.count(Event.STREAM_ERROR);
            LOG.debug("stream error sent: peer={} error={}", peer(), error);
        }
        end(error);
    }

    /**
     * Ends the stream because this node is fenced or stopping. If the peer {@linkplain StreamProtocolHandler#mayResume may be about
     * to resume} a session or be in a TLS handshake, the connection is closed without a stream error.
     */
    void shutDown(StreamError error) {
        if (!hasEnded() && (protocol.mayResume() || transport.mayBeInTlsHandshake())) {
            transport.abort();
        } else {
            close(error);
        }
    }

    @Override
    public void closeAfterInFlight(StreamError error) {
        if (phase != StreamPhase.OPEN) {
            close(error);
            return;
        }
        sendFinalAcknowledgement();
        phase = StreamPhase.HALF_CLOSED;
        sentError = error;
        tasks.deadline(limits.closing(), transport::abort);
        if (peerResends) {
            transport.readUntilClosed();
        }
        transport.end(error);
    }

    @Override
    public void abandon(StreamError error) {
        abandoned = true;
        listener = null;
        close(error);
    }

    @Override
    public void drop() {
        abandoned = true;
        listener = null;
        if (!hasEnded()) {
            phase = StreamPhase.CLOSED;
            tasks.cancelDeadline();
            early.clear();
            protocol.streamEnded();
        }
        transport.readUntilClosed();
        transport.abort();
        discardUnderMemoryPressure();
    }

    @Override
    public void reset() {
        transport.reset();
    }

    // The following methods close the stream.

    private void end(@Nullable StreamError error) {
        if (phase == StreamPhase.OPEN) {
            sendFinalAcknowledgement();
        }
        phase = StreamPhase.CLOSING;
        sentError = error;
        tasks.deadline(limits.closing(), transport::abort);
        tasks.later(() -> notifyEnded(false));
        if (!headerSent) {
            sendHeader(protocol.serverHeader(), null);
        }
        early.clear();
        transport.readUntilClosed();
        transport.end(error);
        discardUnderMemoryPressure();
    }

    /**
     * Sends a final acknowledgement, so that the peer does not resend handled stanzas on its next stream (XEP-0198 4).
     * Outbound stanzas that are still waiting for replication are sent first. Sending them can end the stream, which then sends nothing more.
     */
    private void sendFinalAcknowledgement() {
        StreamManagementCallbacks management = listener == null ? null : listener.management();
        if (management != null && management.isEnabled()) {
            management.ending();
            if (!endedByPeer) {
                sendXml(StreamLevelXmlBuilder.acknowledgement(management.finalCount()));
            }
        }
    }

    /**
     * Discards the unsent output of an ended stream if memory is short. With enough memory, the output is kept so that
     * the peer can still read it.
     */
    private void discardUnderMemoryPressure() {
        if (buffers != null && buffers.mustDiscard()) {
            transport.discard();
        }
    }

    /**
     * Handles a stream error. A stream error from the peer ends the stream in both directions, and is not answered with
     * another error (RFC 6120 4.9.1.1).
     */
    private void handlePeerError(Token.Child child) {
        LOG.debug("stream error received: peer={} error={}", peer(), child.element());
        Element condition = child.element().firstChild();
        receivedError = condition == null ? "a stream error" : condition.name();
        close(null);
    }

    private void timedOut() {
        counters.count(Event.TIMED_OUT);
        close(StreamError.of(
                Condition.CONNECTION_TIMEOUT,
                "not authenticated within " + limits.authentication().toSeconds() + " seconds"));
    }

    /**
     * Notifies the listener that the stream has ended.
     *
     * @param broken whether the connection was lost before either side closed the stream
     */
    private void notifyEnded(boolean broken) {
        early.clear();
        protocol.streamEnded();
        StreamListener current = listener;
        listener = null;
        if (current == null) {
            return;
        }
        if (broken) {
            current.broken();
        } else {
            current.closed();
        }
    }
}
