package org.trestle.xmpp.stream;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.loop.WorkShare;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Token;

/**
 * The transport of one stream. It passes the peer's elements to {@link StreamLifecycleHandler#receive} and frames the server's
 * output. TCP uses a single XML document (RFC 6120 4), and WebSocket uses one document per element (RFC 7395). All
 * methods except {@link #loop}, {@link #peer} and {@link #security} must be called on the event loop.
 */
public interface StreamTransport {

    EventLoop loop();

    /** Returns the share of the loop's time to which the input is charged. */
    WorkShare share();

    /** Returns the peer, as reported by a trusted proxy if there is one. */
    ConnectionPeer peer();

    /** Returns whether the peer may be in a TLS handshake, so that it could not read a stream error. */
    default boolean mayBeInTlsHandshake() {
        return false;
    }

    /** Returns the TLS state of the connection. */
    TransportSecurity security();

    /** Sends the server's stream header, followed by the features unless they are null. */
    void open(ServerHeader header, @Nullable List<Element> features);

    /**
     * Sends {@code <stream:features/>} without a new stream header. The default implementation adds namespace
     * declarations, so that the element is a complete XML document.
     */
    default void sendFeatures(List<Element> features) {
        sendXml(StreamLevelXmlBuilder.standalone(StreamLevelXmlBuilder.features(features)));
    }

    /** Sends an element that declares its own namespace. */
    void sendXml(String xml);

    void send(Stanza stanza);

    /** Reports socket writes to this listener; see {@link XmppStream#watch}. */
    default void watch(StanzaWrittenListener watch) {}

    /**
     * Reports the memory of the buffers to this listener; see {@link XmppStream#watchBuffers}. Only called while the
     * connection is open.
     */
    void watchBuffers(BufferUsageListener watch);

    /** Sends a keepalive, so that a dead connection is detected. */
    void keepAlive();

    /** Flushes the output immediately; see {@link XmppStream#flush}. */
    default void flush() {}

    /** Sends the error, if any, and closes the server's stream. */
    void end(@Nullable StreamError error);

    /** Closes the connection after all output has been written. */
    void close();

    /** Closes the connection immediately. */
    void abort();

    /** Like {@link #abort}, but a TCP peer reads a reset, and not the end of its input. */
    default void reset() {
        abort();
    }

    /** Like {@link #abort}, and frees the unsent output before it returns. */
    void discard();

    /**
     * Whether the peer reads fast enough. If it does not, {@link StreamLifecycleHandler#writableAgain} is called when it has
     * caught up.
     */
    boolean writable();

    /** Whether the peer is known to have accepted output within this period, however little. */
    default boolean hasAcceptedOutputWithin(Duration period) {
        return false;
    }

    /** Whether any input has arrived since the previous call. */
    boolean receivedSinceLastCheck();

    /** See {@link XmppStream#watchInput}. */
    void watchInput(Runnable listener);

    /**
     * Called when the negotiation has ended.
     *
     * @param priority determines how much of the node's buffer memory the connection may use
     */
    void established(InputPolicy policy, Priority priority);

    /** Thread-safe. */
    InputState inputState();

    /** Passes on all further input regardless of backpressure, in order to receive the peer's closing tag. */
    void readUntilClosed();

    /** Enables or disables reading, to apply backpressure on behalf of the recipients of the peer's stanzas. */
    void reading(boolean on);

    /** Suspends input until {@link #resumeInput} has been called the same number of times. */
    void suspendInput();

    void resumeInput();

    /** Applies the higher limits for authenticated peers, and stops counting the connection as unauthenticated. */
    void authenticated();

    /** Raises the stanza size limit to this many bytes. The web transports ignore this. */
    default void raiseStanzaLimit(int bytes) {}

    /** Restarts the stream, so that the next token is a {@link Token.Header}. */
    void restart();

    /**
     * Moves the connection to another event loop while input is suspended. Completes on that loop, even if the
     * connection is lost.
     */
    CompletionStage<Void> moveTo(EventLoop target);
}
