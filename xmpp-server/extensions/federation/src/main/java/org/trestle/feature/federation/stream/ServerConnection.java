package org.trestle.feature.federation.stream;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.loop.WorkShare;
import org.trestle.net.TlsRefusal;
import org.trestle.net.WriteFailures;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.buffer.FairReader;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;
import org.trestle.xmpp.stream.transport.InboundFlowController;
import org.trestle.xmpp.stream.transport.OutputBatcher;
import org.trestle.xmpp.stream.transport.SocketProgress;

/**
 * One TCP connection with another server, in either direction. It frames the XML stream and passes its elements to a
 * {@link Handler}, which changes as the negotiation proceeds. Confined to the connection's event loop.
 */
public final class ServerConnection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ServerConnection.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
    private static final XmlLimits AUTHENTICATED =
            XmlLimits.AFTER_AUTHENTICATION.withMaxBytes(ServerStreamElements.MAX_STANZA_BYTES);

    /**
     * The connection is closed if more than this many bytes of output are waiting because the peer does not read them.
     */
    private static final int MAX_UNREAD_BYTES = 2 * ServerStreamElements.MAX_STANZA_BYTES;

    /** Receives the events of a connection. */
    public interface Handler {
        void header(StartTag tag);

        void element(Token.Child child);

        /** Called when the connection has become writable again, because the peer has read the pending output. */
        default void writable() {}

        /** Returns whether the elements that still wait when the connection ends must be handled. */
        default boolean wantsLastInput() {
            return false;
        }

        /** Called when the connection has ended while elements are still waiting. They and {@link #closed} follow. */
        default void outputLost(String reason) {}

        /** Called once when the stream has ended. {@code reason} is a description for the operator. */
        void closed(String reason);
    }

    private final Channel channel;
    private final ConnectionPeer peer;
    private final ConnectionBufferLimiter guard;
    private final WorkShare share;
    private final Tokenizer tokenizer = new Tokenizer(XmlLimits.BEFORE_AUTHENTICATION);
    private final OutputBatcher output = new OutputBatcher(this::context, false);
    private final InboundFlowController input;
    private final Set<Object> pausedBy = new HashSet<>(2);
    private XmlLimits limits = XmlLimits.BEFORE_AUTHENTICATION;
    private @Nullable ChannelHandlerContext context;
    private @Nullable Handler handler;
    private @Nullable Future<?> deadline;
    private @Nullable String peerError;
    private String disconnectReason = "the connection was closed";
    private boolean headerSent;
    private boolean ended;
    private boolean outputClosed;
    private boolean received;

    /** Creates a connection that handles no input until {@link #start} is called. */
    public ServerConnection(Channel channel, ConnectionPeer peer, ConnectionResourceBudgets buffers) {
        this.channel = channel;
        this.peer = peer;
        this.guard = ConnectionBufferLimiter.install(channel, buffers);
        this.share = FairReader.shareOf(channel);
        share.chargeTo(peer::unauthenticated);
        this.input = new InboundFlowController(new Input(), buffers.input());
        WriteFailures.keepReading(channel);
        guard.measure(tokenizer::capacity);
        guard.keepBackpressureAfterHangUp(() -> loop().execute(() -> guarded(this::hungUp)));
    }

    /** Adds this connection to the end of the channel's pipeline. */
    public void start(Handler first) {
        handler = first;
        channel.pipeline().addLast(this);
        if (!channel.isActive()) {
            end("the connection was closed");
        }
    }

    /** Passes all further events to another handler. */
    public void handler(Handler next) {
        handler = next;
    }

    /** Called when the negotiation has ended. All input waits for any stage that {@code obstacle} returns. */
    public void gateInput(Supplier<@Nullable CompletionStage<?>> obstacle) {
        input.open(obstacle::get, Priority.ANONYMOUS);
    }

    /** Charges the event loop's time for this connection to an authenticated server. */
    public void chargeTo(Principal server) {
        share.chargeTo(() -> server);
    }

    public ConnectionPeer peer() {
        return peer;
    }

    public EventLoop loop() {
        return channel.eventLoop();
    }

    private ChannelHandlerContext context() {
        return Objects.requireNonNull(context);
    }

    private final class Input implements InboundFlowController.Connection {
        @Override
        public @Nullable Token next() {
            Token token = tokenizer.next();
            if (token == null) {
                guard.update();
                limitReadSize();
            }
            return token;
        }

        @Override
        public boolean hasInput() {
            return tokenizer.buffered() > 0;
        }

        @Override
        public boolean isEndDeferred() {
            return FairReader.isEndDeferred(channel);
        }

        @Override
        public WorkShare share() {
            return share;
        }

        @Override
        public void runNow(Runnable task) {
            guarded(task);
        }

        @Override
        public void handle(Token token) {
            receive(token);
        }

        @Override
        public void read(boolean on) {
            limitReadSize();
            channel.config().setAutoRead(on);
        }

        @Override
        public long unparsedBytes() {
            return tokenizer.capacity();
        }

        @Override
        public ConnectionPeer peer() {
            return peer;
        }

        @Override
        public void abort() {
            ServerConnection.this.abort("this node has no memory left for the peer's input");
        }

        @Override
        public void execute(Runnable task) {
            loop().execute(() -> guarded(task));
        }
    }

    private void receive(Token token) {
        Handler current = handler;
        if (ended || current == null) {
            if (token instanceof Token.Close) {
                channel.close();
            }
            return;
        }
        switch (token) {
            case Token.Child child -> {
                if (child.tag().is("error", Namespaces.STREAM)) {
                    peerError = ServerStreamElements.describe(child.element());
                    close(null, "the peer ended the stream: " + peerError);
                } else {
                    current.element(child);
                }
            }
            case Token.Header header -> current.header(header.tag());
            case Token.Violation violation ->
                fail(StreamError.Condition.valueOf(violation.rule().name()), violation.text());
            case Token.Close _ -> {
                close(null, "the peer closed the stream");
                output.flush().addListener(ChannelFutureListener.CLOSE);
            }
        }
    }

    /**
     * Returns the stream error that the peer has sent, as its condition followed by any text, or null if it has sent
     * none.
     */
    public @Nullable String peerError() {
        return peerError;
    }

    public void sendHeader(@Nullable String from, @Nullable String to, @Nullable String id) {
        headerSent = true;
        sendXml(ServerStreamElements.header(from, to, id));
    }

    public void sendXml(String xml) {
        if (isOpen()) {
            output.xml(xml);
            if (output.waiting() > MAX_UNREAD_BYTES && channel.isActive() && !WriteFailures.isOnlyReading(channel)) {
                abort("the peer does not read its input");
            }
        }
    }

    public void send(Stanza stanza) {
        if (isOpen()) {
            output.stanza(StanzaCodec.translated(stanza)); // A link's queue outlasts an upgrade.
        }
    }

    public boolean isWritable() {
        return isOpen() && channel.isWritable();
    }

    /** Returns whether the peer has left, and its last elements still wait. */
    public boolean hasFinalInput() {
        return input.state().isFinal();
    }

    public boolean isOpen() {
        return !ended && !outputClosed;
    }

    /** Returns whether any input has arrived since the previous call, or reading is paused or waits for a turn. */
    public boolean receivedSinceLastCheck() {
        boolean result = received || !pausedBy.isEmpty() || share.isWaiting();
        received = false;
        return result;
    }

    /** Expects a new stream header (RFC 6120 4.3.3). */
    public void restart() {
        tokenizer.restart(limits);
        headerSent = false;
    }

    /**
     * Starts TLS and restarts the stream. If the peer has already sent further plaintext, the connection is closed
     * instead (RFC 6120 5.4.3.3).
     */
    public void startTls(SslHandler tls) {
        if (tokenizer.buffered() > 0) {
            abort("the peer sent plaintext after the STARTTLS negotiation");
            return;
        }
        output.flushBatch();
        channel.pipeline().addAfter(channel.pipeline().context(guard).name(), "tls", watched(tls));
        restart();
    }

    /**
     * Counts the buffers of a TLS handler against this node's memory limits, and returns the handler. The caller adds
     * it to the pipeline.
     */
    public SslHandler watched(SslHandler tls) {
        return guard.watch(tls);
    }

    /** Returns the TLS session, or null if the connection is not encrypted. */
    public @Nullable SSLSession tlsSession() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return tls == null ? null : tls.engine().getSession();
    }

    /** Returns the certificates that the peer has presented, which nothing has validated. */
    public List<X509Certificate> certificates() {
        SSLSession session = tlsSession();
        try {
            return session == null
                    ? List.of()
                    : Arrays.stream(session.getPeerCertificates())
                            .map(X509Certificate.class::cast)
                            .toList();
        } catch (SSLPeerUnverifiedException noCertificate) {
            return List.of();
        }
    }

    /** Switches to the higher XML and buffer limits for authenticated peers. Called when the peer has authenticated. */
    public void authenticated() {
        limits = AUTHENTICATED;
        tokenizer.withLimits(limits);
        guard.charge(ConnectionBufferLimiter.Output.SESSION);
        guard.priority(Priority.ANONYMOUS);
        // The rest of the output stays in the link's queue, which survives the connection.
        SocketProgress.limitUnsentBytes(channel);
    }

    /**
     * Pauses input on behalf of {@code holder}. Input continues when every object that has paused it has called
     * {@link #resume}.
     */
    public void pause(Object holder) {
        if (pausedBy.add(holder)) {
            input.wanted(false);
        }
    }

    public void resume(Object holder) {
        if (pausedBy.remove(holder) && pausedBy.isEmpty()) {
            input.wanted(true);
        }
    }

    /** Pauses input until the stage completes, and then passes its result to {@code then} unless the stream has ended. */
    public <T> void await(CompletionStage<T> stage, Consumer<T> then) {
        pause(stage);
        stage.whenCompleteAsync(
                (value, failure) -> {
                    if (failure != null) {
                        fail(StreamError.Condition.RESOURCE_CONSTRAINT, "this server is overloaded; try again later");
                    } else if (!ended) {
                        guarded(() -> then.accept(value));
                    }
                    resume(stage);
                },
                loop());
    }

    private void guarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException failure) {
            exceptionCaught(context(), failure);
        }
    }

    /** Ends the stream with {@code connection-timeout} unless {@link #cancelDeadline} is called in time. */
    public void deadline(Duration timeout, String reason) {
        schedule(timeout, () -> fail(StreamError.Condition.CONNECTION_TIMEOUT, reason));
    }

    private void schedule(Duration delay, Runnable task) {
        cancelDeadline();
        deadline = loop().schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    public void cancelDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
            deadline = null;
        }
    }

    /** Ends the stream with an error. */
    public void fail(StreamError.Condition condition, String text) {
        close(StreamError.of(condition, text), text);
    }

    /** Ends the stream, and waits briefly for the peer to end its own (RFC 6120 4.4). */
    public void close(@Nullable StreamError error, String reason) {
        closeOutput(error);
        end(reason);
        input.readUntilClosed();
    }

    /**
     * Sends the error, if any, and the closing stream tag. The peer's elements are still handled until the peer has
     * closed its stream too.
     */
    public void closeOutput(@Nullable StreamError error) {
        if (!isOpen()) {
            return;
        }
        outputClosed = true;
        if (TlsRefusal.mayBeInHandshake(channel)) {
            TlsRefusal.close(channel);
            return;
        }
        output.xml((headerSent ? "" : ServerStreamElements.header(null, null, StreamLevelXmlBuilder.newId()))
                + (error == null ? "" : StreamLevelXmlBuilder.error(error))
                + StreamLevelXmlBuilder.END);
        output.flushBatch();
        schedule(CLOSE_TIMEOUT, output::discard);
    }

    /** Closes the connection without ending the stream, so that the peer may resume it (XEP-0198 5). */
    public void abort(String reason) {
        disconnectReason = reason;
        input.stop();
        guard.abort();
        end(reason);
    }

    private void end(String reason) {
        Handler last = handler;
        handler = null;
        ended = true;
        if (last != null) {
            last.closed(reason);
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
    }

    @Override
    public void channelRead(ChannelHandlerContext ignored, Object message) {
        ByteBuf in = (ByteBuf) message;
        received = true;
        try {
            tokenizer.append(in);
        } finally {
            in.release();
        }
        input.drain();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ignored) {
        // Notify the handler in a later task. This event can fire in the middle of the handler's own write, which must
        // finish first.
        loop().execute(() -> {
            if (handler != null && isWritable()) {
                handler.writable();
            }
        });
    }

    private void limitReadSize() {
        if (input.isShortOfRoom()) {
            guard.useSmallReads();
        }
    }

    private void hungUp() {
        Handler current = handler;
        if (ended || current == null || !current.wantsLastInput()) {
            abort(disconnectReason);
            return;
        }
        cancelDeadline();
        outputClosed = true;
        input.hungUp();
        current.outputLost(disconnectReason);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ignored) {
        cancelDeadline();
        output.release();
        guard.release();
        outputClosed = true;
        input.disconnected(!ended && handler != null && handler.wantsLastInput(), () -> end(disconnectReason));
        if (handler != null) {
            handler.outputLost(disconnectReason);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ignored, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
            abort("the TLS handshake failed: " + describe(handshake.cause()));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ignored, Throwable cause) {
        if (WriteFailures.isExpected(channel, cause)) {
            return;
        }
        if (cause instanceof IOException || cause instanceof DecoderException) {
            disconnectReason = "the connection was lost: " + describe(cause);
            guard.abort();
        } else {
            LOG.error("closing a server-to-server stream: internal error: peer={}", peer, cause);
            fail(StreamError.Condition.INTERNAL_SERVER_ERROR, "internal error");
        }
    }

    private static String describe(Throwable cause) {
        return cause instanceof NotSslRecordException || cause.getCause() instanceof NotSslRecordException
                ? "the peer does not speak TLS on this port"
                : ServerStreamElements.printable(
                        Objects.requireNonNullElse(cause.getMessage(), "the connection was closed"));
    }
}
