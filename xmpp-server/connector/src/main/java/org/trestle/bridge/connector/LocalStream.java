package org.trestle.bridge.connector;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelOutputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.bridge.link.FailoverLink;
import org.trestle.bridge.link.ProgramMonitor;
import org.trestle.bridge.link.ProgramPolicy;
import org.trestle.bridge.link.StreamFailure;
import org.trestle.net.WriteFailures;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;
import org.trestle.protocol.xml.XmlWriter;

/**
 * The stream of one local program. A subclass negotiates it and starts a link. This class passes the stanzas in both
 * directions, and stops reading from one side while the other is behind.
 */
abstract class LocalStream extends SimpleChannelInboundHandler<ByteBuf>
        implements FailoverLink.Listener, ProgramMonitor.Program {
    private static final Logger log = LoggerFactory.getLogger(LocalStream.class);

    /** These limits only protect the connector's memory. The nodes apply their own, which are lower by default. */
    private static final XmlLimits AUTHENTICATED = new XmlLimits(2 << 20, 200, 256, 1024, 1024, 4096);

    private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** How long a program may take to read the errors for its stanzas, before its connection is closed. */
    private static final Duration RETURN_TIMEOUT = Duration.ofSeconds(30);

    // The stream of a failed link stays open while the program's input arrives so fast that it must be a backlog.
    private static final Duration DRAIN_ROUND = Duration.ofMillis(100);
    private static final int DRAINED_BYTES_PER_ROUND = 16 << 10;
    private static final int MAX_DRAIN_ROUNDS = 50;

    /** The size of the unread errors at which the stream of a failed link answers no further stanza. */
    private static final int MAX_UNREAD_ERROR_BYTES = 16 << 20;

    /** How long a program that is being replaced may take to work off its input. */
    private static final Duration YIELD_TIMEOUT = Duration.ofSeconds(1);

    /** How long a working program may take to notice the end of its stream. */
    private static final Duration LAST_STANZAS_TIMEOUT = Duration.ofSeconds(1);

    /** The input that is read although the link is full. A program that exits loses what is still in its own socket. */
    private static final int MAX_READ_AHEAD_BYTES = 2 << 20;

    private final String contentNamespace;
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    private final CompletableFuture<Void> inputEnded = new CompletableFuture<>();
    private Tokenizer tokenizer = new Tokenizer(XmlLimits.BEFORE_AUTHENTICATION);
    private @Nullable Channel channel;
    private @Nullable FailoverLink link;
    private @Nullable ProgramMonitor monitor;
    private @Nullable Future<?> loginTimeout;
    private IntSupplier maxBacklogBytes = () -> Integer.MAX_VALUE;
    private long inputBytes;
    private boolean headerSent;
    private boolean waiting;
    private boolean parsing;
    private boolean ended;
    private boolean readsLastStanzas;
    private boolean isYielding;
    private boolean isRetiring;
    private boolean withholdsStanzas;

    /** Whether the link's unacknowledged stanzas have been returned, and whether any stanza of the program has. */
    private boolean hasReturnedBacklog;

    private boolean hasReturnedStanza;

    LocalStream(String contentNamespace) {
        this.contentNamespace = contentNamespace;
    }

    /** Handles a stream header that is addressed to {@code to}. */
    abstract void onHeader(StartTag tag, DomainJid to);

    /** Handles a first-level element other than a stream error. */
    abstract void onElement(Token.Child child);

    /** Returns whether the cluster should queue stanzas for a while if the program vanishes without ending its stream. */
    abstract boolean mayReconnect();

    /** Returns whether the program has presented credentials, and they have not been refused. */
    boolean hasTriedLogin() {
        return link != null;
    }

    /** Inspects a stanza of the program, and returns false if it has been answered here. */
    boolean onStanza(Stanza stanza, boolean isPingAnswer) {
        return true;
    }

    /** Called when the program has ended its stream or closed its connection. */
    void onProgramLeft() {}

    /** Returns the launcher that must stop the program before another instance may follow this stream, or null. */
    @Nullable
    ProgramLauncher launcher() {
        return null;
    }

    /** Returns a stage that completes when no further stanza of the program will be forwarded. */
    final CompletionStage<Void> inputEnded() {
        return inputEnded;
    }

    final boolean hasEnded() {
        return ended;
    }

    /** Returns a stage that completes when the program has gone and the link has closed. */
    final CompletionStage<Void> finished() {
        return finished;
    }

    /** Sets the size of the unacknowledged stanzas at which reading pauses, if that is below the link's own limit. */
    final void limitBacklog(IntSupplier bytes) {
        maxBacklogBytes = bytes;
    }

    /** Returns the state of the link, or null if the program has not tried to log in. */
    final ConnectorStatus.@Nullable Stream status() {
        return link == null
                ? null
                : new ConnectorStatus.Stream(link.status(), monitor == null ? ProgramState.UNKNOWN : monitor.state());
    }

    /** Returns whether this is a stream from that address which has not tried to log in. */
    final boolean isPendingFrom(InetAddress address) {
        return !hasTriedLogin()
                && channel != null
                && channel.remoteAddress() instanceof InetSocketAddress remote
                && remote.getAddress().equals(address);
    }

    final Channel channel() {
        return Objects.requireNonNull(channel);
    }

    @Override
    public final void channelActive(ChannelHandlerContext context) {
        channel = context.channel();
        WriteFailures.keepReading(channel);
        startLoginTimeout();
    }

    final void startLoginTimeout() {
        loginTimeout = channel()
                .eventLoop()
                .schedule(
                        () -> end("connection-timeout", "no login within " + LOGIN_TIMEOUT.toSeconds() + " s"),
                        LOGIN_TIMEOUT.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    /** Sends a stream header, and returns the ID of the new stream. */
    final String sendHeader(String namespace, @Nullable DomainJid from, boolean withVersion) {
        String id = UUID.randomUUID().toString();
        headerSent = true;
        write("<?xml version='1.0'?><stream:stream xmlns='" + namespace + "' xmlns:stream='" + Namespaces.STREAM
                + "' id='" + id + "'" + (from == null ? "" : XmlWriter.attribute("from", from.domain()))
                + (withVersion ? " version='1.0' xml:lang='en'>" : ">"));
        return id;
    }

    /** Expects a new stream header, and discards the input that precedes it. */
    final void restart(boolean authenticated) {
        tokenizer = new Tokenizer(XmlLimits.BEFORE_AUTHENTICATION);
        tokenizer.restart(authenticated ? AUTHENTICATED : XmlLimits.BEFORE_AUTHENTICATION);
        headerSent = false;
    }

    final void raiseLimits() {
        tokenizer.withLimits(AUTHENTICATED);
    }

    /** Starts the link, which has a timeout of its own. */
    final void start(FailoverLink started) {
        link = started;
        cancelLoginTimeout();
        started.start();
    }

    /** Starts to check the program, which has just been told of its session. */
    final void startMonitor(Jid address, ProgramPolicy policy) {
        monitor = new ProgramMonitor(Objects.requireNonNull(link), address, policy, this);
        monitor.start();
    }

    final void checkProgramAtOnce() {
        Objects.requireNonNull(monitor).checkAtOnce();
    }

    final void requireReaction() {
        Objects.requireNonNull(monitor).requireReaction();
    }

    final void pingProgram() {
        Objects.requireNonNull(monitor).ping();
    }

    @Override
    public final int maxUnconfirmedBytes() {
        return maxBacklogBytes.getAsInt();
    }

    /** Lets the program finish the stanzas that it has, so that a switch loses none of their results. */
    @Override
    public final void yieldRequested() {
        if (!isYielding) {
            isYielding = true;
            isRetiring = true;
            withholdStanzas(true);
            if (monitor != null) {
                monitor.ping();
                if (launcher() != null) {
                    monitor.reportStopping();
                }
            }
            channel().eventLoop().schedule(this::endForSuccessor, YIELD_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void endForSuccessor() {
        endGracefully("connection-timeout", "another instance is taking over; connect again as its standby");
    }

    /** While this is on, the cluster keeps the stanzas, so the next stream or instance can still get them. */
    final void withholdStanzas(boolean on) {
        withholdsStanzas = on;
        updateLinkReading();
    }

    private void updateLinkReading() {
        if (link != null && !ended) {
            // The remaining input of a program that has gone advances only while the acknowledgements are read.
            link.reading(isProgramGone() || (!withholdsStanzas && channel().isWritable()));
        }
    }

    private boolean isProgramGone() {
        return !channel().isActive() || WriteFailures.isOnlyReading(channel());
    }

    /** Handles no input until {@link #proceed}, because an answer of the cluster is pending. */
    final void suspend() {
        waiting = true;
    }

    final void proceed() {
        waiting = false;
        channel().eventLoop().execute(this::parse);
    }

    final void cancelLoginTimeout() {
        if (loginTimeout != null) {
            loginTimeout.cancel(false);
        }
    }

    final void write(String xml) {
        write(Unpooled.wrappedBuffer(xml.getBytes(StandardCharsets.UTF_8)));
    }

    private void write(ByteBuf bytes) {
        if (ended || isProgramGone()) {
            bytes.release();
        } else {
            channel().writeAndFlush(bytes, channel().voidPromise());
        }
    }

    @Override
    public final void received(Stanza stanza) {
        write(stanza);
        if (monitor != null) {
            monitor.delivered(stanza);
        }
    }

    @Override
    public final void ping(Iq request) {
        write(request);
    }

    final void write(Stanza stanza) {
        ByteBuf bytes = channel().alloc().buffer(stanza.payload().length + 256);
        stanza.encode(bytes);
        write(bytes);
    }

    /** Passes a stanza to the link. Like a node, it answers an invalid one itself. */
    final void forward(StanzaReader reader, Token.Child child) {
        switch (reader.read(child)) {
            case StanzaParseResult.Valid valid -> {
                boolean isPingAnswer = monitor != null && monitor.consumes(valid.stanza());
                if (onStanza(valid.stanza(), isPingAnswer) && !isPingAnswer) {
                    send(Objects.requireNonNull(link), valid.stanza());
                } else if (isPingAnswer
                        && isYielding
                        && Objects.requireNonNull(monitor).hasCaughtUp()) {
                    channel().eventLoop().execute(this::endForSuccessor);
                }
            }
            case StanzaParseResult.Refused refused -> {
                if (refused.reply() != null) {
                    received(refused.reply());
                }
            }
            case StanzaParseResult.BadSender _ -> end("invalid-from", "the attribute 'from' is not a valid JID");
            case StanzaParseResult.Unknown _ ->
                end("unsupported-stanza-type", "expected a message, presence or iq stanza");
        }
    }

    private void send(FailoverLink to, Stanza stanza) {
        if (to.isClosed()) {
            returnBacklog();
            returnToProgram(FailoverLink.refusalOf(stanza));
        } else if (!to.send(stanza)) {
            returnToProgram(FailoverLink.refusalOf(stanza));
            end("resource-constraint", "the nodes have not acknowledged the earlier stanzas");
        }
    }

    private void returnBacklog() {
        if (link != null && !hasReturnedBacklog) {
            hasReturnedBacklog = true;
            link.returnUnacknowledged(this::returnToProgram);
        }
    }

    private void returnToProgram(@Nullable Stanza error) {
        if (error != null) {
            hasReturnedStanza = true;
            write(error);
        }
    }

    private boolean isInputOpen() {
        return !ended || readsLastStanzas;
    }

    @Override
    protected final void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
        if (isInputOpen()) {
            inputBytes += bytes.readableBytes();
            tokenizer.append(bytes);
            parse();
        }
    }

    @Override
    public final void writable() {
        parse();
    }

    @Override
    public final void channelWritabilityChanged(ChannelHandlerContext context) {
        updateLinkReading();
        context.executor().execute(this::parse);
    }

    @Override
    public final void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelOutputShutdownEvent) {

            channelWritabilityChanged(context);
        }
    }

    private void parse() {
        handleInput(this::acceptsStanzas);
        // While an answer is pending, reading continues for a little input, so that a closed connection is noticed.
        long room = waiting || link == null || monitor == null
                ? XmlLimits.BEFORE_AUTHENTICATION.maxBytes()
                : Math.min(MAX_READ_AHEAD_BYTES, maxBacklogBytes.getAsInt() - link.backlogBytes());
        channel().config().setAutoRead(!isInputOpen() || tokenizer.buffered() < room || (!waiting && acceptsStanzas()));
    }

    private void handleInput(BooleanSupplier hasRoom) {
        if (!parsing) {
            parsing = true;
            try {
                while (isInputOpen() && !waiting && hasRoom.getAsBoolean() && handleNext()) {}
            } finally {
                parsing = false;
            }
        }
    }

    /** Returns whether the link has room, and the program has not left the connector's own answers unread. */
    private boolean acceptsStanzas() {
        if (link != null && link.isClosed()) {
            return channel().bytesBeforeWritable() < MAX_UNREAD_ERROR_BYTES;
        }
        return !isThrottled() && (isProgramGone() || channel().bytesBeforeWritable() < AUTHENTICATED.maxBytes());
    }

    @Override
    public final boolean isThrottled() {
        return link != null && (!link.isWritable() || link.backlogBytes() >= maxBacklogBytes.getAsInt());
    }

    /** Forwards the stanzas that backpressure has left unparsed. The link has room for them beyond its usual limit. */
    private void forwardRemainingInput() {
        handleInput(this::hasTriedLogin);
    }

    private boolean handleNext() {
        Token token = tokenizer.next();
        switch (token) {
            case null -> {}
            case Token.Header header -> {
                String to = header.tag().attribute("to");
                if (!header.tag().is("stream", Namespaces.STREAM)) {
                    end("invalid-namespace", "expected an XMPP stream");
                } else if (to != null && Jid.parse(to) instanceof DomainJid domain) {
                    onHeader(header.tag(), domain);
                } else {
                    end("improper-addressing", "the stream header needs a domain in 'to'");
                }
            }
            case Token.Child child when !child.tag().is("error", Namespaces.STREAM) -> onElement(child);
            case Token.Violation violation ->
                end(violation.rule().name().toLowerCase(Locale.ROOT).replace('_', '-'), violation.text());
            case Token.Child _, Token.Close _ -> {
                onProgramLeft();
                close(null, true);
            }
        }
        return token != null;
    }

    /** Returns the program's stanzas before it ends the stream, including those that backpressure has left in the socket. */
    @Override
    public final void failed(StreamFailure failure) {
        if (monitor == null || ended) {
            close(failure, true);
            return;
        }
        returnBacklog();
        parse();
        closeWhenDrained(failure, MAX_DRAIN_ROUNDS);
    }

    private void closeWhenDrained(StreamFailure failure, int rounds) {
        long before = inputBytes;
        Runnable check = () -> {
            if (rounds > 1 && inputBytes - before > DRAINED_BYTES_PER_ROUND) {
                closeWhenDrained(failure, rounds - 1);
            } else {
                close(failure, true);
            }
        };
        channel().eventLoop().schedule(check, DRAIN_ROUND.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Ends the stream with an error. The stanzas that the program has sent are still delivered. */
    final void end(String condition, String text) {
        forwardRemainingInput();
        close(new StreamFailure(condition, text), !mayReconnect());
    }

    /**
     * Like {@link #end}, but also delivers the stanzas that a working program sends until it has read the error, as section 4.4 of
     * RFC 6120 describes.
     */
    final void endGracefully(String condition, String text) {
        forwardRemainingInput();
        if (ended) {
            return;
        }
        isRetiring = true;
        if (link != null
                && !link.status().isStandby()
                && monitor != null
                && monitor.state() != ProgramState.UNRESPONSIVE) {
            readsLastStanzas = true;

            channel()
                    .eventLoop()
                    .schedule(() -> end(condition, text), LAST_STANZAS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }
        close(new StreamFailure(condition, text), !mayReconnect());
    }

    private void stopReadingLastStanzas() {
        if (readsLastStanzas) {
            readsLastStanzas = false;
            closeAfterFlush();
            onInputEnded();
        }
    }

    /**
     * Lets the link release its lease. A controlled program is stopped first, because it may hold what its successor needs for the
     * handover. It is stopped no earlier, because the departures that it sends when it exits must not reach the users.
     */
    private void onInputEnded() {
        FailoverLink finishing = link;
        ProgramLauncher launcher = isRetiring ? launcher() : null;
        if (finishing != null && launcher != null) {
            launcher.demoteForSuccessor(() -> finishing.holdOpen(false));
        } else if (finishing != null) {
            finishing.holdOpen(false);
        }
        inputEnded.complete(null);
    }

    /** @param failure null if the program has ended its stream */
    private void close(@Nullable StreamFailure failure, boolean forGood) {
        if (ended) {
            stopReadingLastStanzas();
            return;
        }
        StreamFailure sent = failure == null ? null : failure.withRfc3920Condition();
        if (sent != null) {
            log.info(
                    "closing the local stream of {} from {}: {}",
                    link == null ? "an unknown program" : link.status().peer(),
                    channel().remoteAddress(),
                    sent);
        }
        if (monitor != null) {
            returnBacklog();
        }
        closeChannel(sent == null ? "" : sent.xml());
        finishLink(forGood, sent == null ? "the program ended its stream" : "it sent the program " + sent);
    }

    private void closeChannel(String error) {
        if (!headerSent) {
            sendHeader(contentNamespace, null, false);
        }
        write(error + "</stream:stream>");
        ended = true;
        if (!readsLastStanzas) {
            closeAfterFlush();
        }
    }

    private void closeAfterFlush() {
        // If the socket were closed, the program's next write would reset the connection and discard its unread errors.
        channel().writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(flushed -> {
            if (hasReturnedStanza && flushed.isSuccess() && channel() instanceof DuplexChannel duplex) {
                duplex.shutdownOutput();
            } else {
                channel().close();
            }
        });
        Duration limit = hasReturnedStanza ? RETURN_TIMEOUT : CLOSE_TIMEOUT;
        Future<?> timeout =
                channel().eventLoop().schedule(() -> channel().close(), limit.toMillis(), TimeUnit.MILLISECONDS);
        channel().closeFuture().addListener(closed -> timeout.cancel(false));
    }

    private void finishLink(boolean forGood, String reason) {
        ended = true;
        cancelLoginTimeout();
        if (monitor != null) {
            monitor.stop();
        }
        if (link != null) {
            link.endReason(reason);
            link.holdOpen(true);
        }
        CompletionStage<Void> linkClosed =
                link == null ? CompletableFuture.completedFuture(null) : link.finish(forGood);
        linkClosed.thenRun(() -> channel().closeFuture().addListener(closed -> finished.complete(null)));
        if (!readsLastStanzas) {
            onInputEnded();
        }
    }

    @Override
    public final void channelInactive(ChannelHandlerContext context) {
        forwardRemainingInput();
        stopReadingLastStanzas();
        if (!ended) {
            onProgramLeft();
            finishLink(!mayReconnect(), "the program closed its connection");
        }
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (WriteFailures.isExpected(channel(), cause)) {
            return;
        }
        if (cause instanceof IOException || cause instanceof DecoderException) {
            log.info("lost the local connection from {}: {}", channel().remoteAddress(), FailureCauses.describe(cause));
            context.close();
        } else {
            log.error("closing a local stream: internal error", cause);
            end("internal-server-error", "internal error in the connector");
        }
    }
}
