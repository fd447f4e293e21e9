package org.trestle.bridge.link;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.Timers;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;

/** One XML stream to a node. A subclass negotiates it and handles its elements. */
abstract class NodeConnection implements NodeSocket.Listener {
    /**
     * The XML limits for the stream from a node. They are higher than any limits that a node applies to clients, so a
     * stanza that the node has accepted and forwarded cannot break this stream.
     */
    static final XmlLimits LIMITS = new XmlLimits(32 << 20, 200, 256, 1024, 1024, 4096);

    /** The reason that {@link #closeGracefully} reports. */
    static final String CLOSED_HERE = "the stream was closed on this side";

    private final NodeAddress node;
    private final Timers timers;
    private final IsolationDetector isolation;
    private Tokenizer tokenizer = new Tokenizer(LIMITS);
    private @Nullable NodeSocket socket;
    private @Nullable StreamFailure failure;
    private boolean authenticated;
    private boolean closed;
    private boolean answered;
    private boolean paused;
    private long lastReadNanos;

    NodeConnection(NodeAddress node, FailoverLink.Environment environment) {
        this.node = node;
        this.timers = environment.timers();
        this.isolation = environment.nodes().isolation();
        this.lastReadNanos = timers.nanos();
    }

    /** Returns the header of a new stream. */
    abstract String header();

    /** Handles the node's stream header. */
    void onHeader(StartTag tag) {}

    /** Handles a first-level element other than a stream error. */
    abstract void onElement(Token.Child child);

    /** Called after the elements of one read have been handled. */
    void afterElements() {}

    /** Called before this side ends the stream. */
    void beforeEnd() {
        afterElements();
    }

    /** Called once, also if the connection was never established. */
    abstract void onClosed(String reason);

    final void open(NodeDialer dialer, NodeDialer.Port port, String domain) {
        socket = dialer.connect(node, port, domain, this);
    }

    final NodeAddress node() {
        return node;
    }

    final boolean isAuthenticated() {
        return authenticated;
    }

    final boolean isClusterMember() {
        return socket != null && socket.isClusterMember();
    }

    final void markAuthenticated() {
        authenticated = true;
    }

    /** Returns whether the node has sent any data. This distinguishes a node that refuses from a node that is down. */
    final boolean wasAnswered() {
        return answered;
    }

    /** Returns the stream error with which the node has closed the stream, or null. */
    final @Nullable StreamFailure failure() {
        return failure;
    }

    /** Returns whether the node has sent nothing for this long. Time in which reading was paused does not count. */
    final boolean isSilentFor(Duration time) {
        return !paused && timers.nanos() - lastReadNanos > time.toNanos();
    }

    final void reading(boolean on) {
        if (socket != null && paused == on) {
            paused = !on;
            lastReadNanos = timers.nanos();
            socket.reading(on);
            if (on) {
                timers.after(Duration.ZERO, this::parse);
            }
        }
    }

    final void write(byte[] bytes) {
        if (socket != null && !closed) {
            socket.write(bytes);
        }
    }

    final void write(String text) {
        write(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Starts TLS and a new stream. Input that followed the node's consent is discarded, because it is unprotected. */
    final void startTls() {
        if (socket != null) {
            socket.startTls();
        }
        tokenizer = new Tokenizer(LIMITS);
        write(header());
    }

    final void restartStream() {
        tokenizer.restart(LIMITS);
        write(header());
    }

    /** Ends the stream, which tells the node that this peer will not return. */
    final void closeGracefully() {
        beforeEnd();
        write("</stream:stream>");
        close(CLOSED_HERE);
    }

    /** Closes a connection that the link no longer needs. Ending the stream could end the peer's session. */
    final void leave() {
        beforeEnd();
        close(CLOSED_HERE);
    }

    final boolean isOnThisHost() {
        return socket != null && socket.isOnThisHost();
    }

    /** Closes the connection without ending the stream, so that the node keeps the stanzas for this peer. */
    final void close(String reason) {
        if (!closed) {
            closed = true;
            if (socket != null) {
                socket.close();
            }
            onClosed(reason);
        }
    }

    /** Like {@link #close}, for a node that does not answer. */
    final void abort(String reason) {
        if (!closed && socket != null) {
            socket.abort();
        }
        close(reason);
    }

    @Override
    public final void connected() {
        write(header());
    }

    @Override
    public final void received(ByteBuf bytes) {
        lastReadNanos = timers.nanos();
        answered = true;
        isolation.onInput(lastReadNanos);
        tokenizer.append(bytes);
        parse();
    }

    /** Stops at a pause, so that the cluster keeps the stanzas that the receiver has not taken. */
    private void parse() {
        Token token;
        while (!closed && !paused && (token = tokenizer.next()) != null) {
            if (token instanceof Token.Header header) {
                onHeader(header.tag());
            } else if (token instanceof Token.Child child && child.tag().is("error", Namespaces.STREAM)) {
                afterElements();
                failure = StreamFailure.read(child.element());
                close("the node closed the stream (" + failure + ")");
            } else if (token instanceof Token.Child child) {
                onElement(child);
            } else {
                close(token instanceof Token.Violation invalid ? invalid.text() : "the node closed the stream");
            }
        }
        afterElements();
    }

    @Override
    public final void closed(String reason, boolean refused) {
        answered |= refused;
        close(reason);
    }
}
