package org.trestle.xmpp.stream;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.stanza.Stanza;

/**
 * The stream of a client (RFC 6120) or a component (XEP-0114). All methods except {@link #loop},
 * {@link #peer}, {@link #secured} and {@link #endedByPeer} must be called on its event loop. Other threads use
 * {@code loop().execute(…)}.
 */
public interface XmppStream {

    EventLoop loop();

    /** Returns the peer's address, for limits and logs. Access checks must use {@link #connectionPeer}. */
    InetSocketAddress peer();

    /**
     * Returns the peer's address together with how it has connected, for example directly or through a proxy.
     * Thread-safe.
     */
    default ConnectionPeer connectionPeer() {
        return ConnectionPeer.direct(peer());
    }

    /** Returns the query parameters of a web client's URL. */
    default ConferenceUrlParameters query() {
        return ConferenceUrlParameters.NONE;
    }

    /** Whether TLS protects the stream. */
    boolean secured();

    /**
     * Sends a stanza, which is flushed at the end of the current event loop iteration. Stanzas are queued until the
     * result of the binding or handshake has been sent.
     *
     * @return false if the stream has ended and the stanza was not sent
     */
    boolean send(Stanza stanza);

    /** Sends an element that is not a stanza and declares its own namespace. Only streams with a connection send it. */
    default void sendXml(String xml) {}

    /** Removes and returns the stanzas that wait for the end of the negotiation. */
    default List<Stanza> takeQueuedStanzas() {
        return List.of();
    }

    /** Returns whether the peer is a connector, which hides a disconnection from its program. Thread-safe. */
    default boolean isFromConnector() {
        return false;
    }

    /** Returns the connector's request for a lease, or null if the peer has made none. Thread-safe. */
    default @Nullable LeaseRequest leaseRequest() {
        return null;
    }

    /** Reports socket writes to {@code watch} from now on. Only TCP streams report them. */
    default void watch(StanzaWrittenListener watch) {}

    /** Reports the memory of this stream's buffers to {@code watch} from now on. It replaces any previous listener. */
    default void watchBuffers(BufferUsageListener watch) {}

    /**
     * Whether the peer reads fast enough. If not, senders should pause until {@link StreamListener#writable()} is
     * called.
     */
    boolean writable();

    /** Whether the connection has ended with an error, as it does if the peer leaves input unread or its host has restarted. */
    default boolean wasReset() {
        return false;
    }

    /** Whether the peer is known to have accepted output within this period, however little. */
    default boolean hasAcceptedOutputWithin(Duration period) {
        return false;
    }

    /** Enables or disables reading from the peer, so that a slow recipient can apply backpressure to its senders. */
    void reading(boolean on);

    /**
     * Returns whether the peer has left before the result of its login, which continues for the stanzas that it has sent ahead. The
     * stream then discards the stanzas that it has queued, and the session must reroute them.
     */
    default boolean leftDuringLogin() {
        return false;
    }

    /** Returns what has become of the input that backpressure has delayed. Thread-safe. */
    default InputState inputState() {
        return InputState.CURRENT;
    }

    /** Returns whether input waits for its turn on the event loop. Thread-safe. */
    default boolean awaitsTurn() {
        return false;
    }

    /** Whether any input, including whitespace (RFC 6120 4.6.1), has arrived since the previous call. */
    boolean receivedSinceLastCheck();

    /**
     * Runs {@code listener} whenever {@link #receivedSinceLastCheck} becomes true, in place of any earlier listener. Returns
     * false if the stream cannot report that.
     */
    default boolean watchInput(Runnable listener) {
        return false;
    }

    /** Whether the stream has ended, for any reason. Thread-safe. */
    default boolean hasEnded() {
        return false;
    }

    /** Returns why the stream has ended, for the operator. The text can contain the peer's input. */
    default String endCause() {
        return "the connection was closed";
    }

    /** Whether the peer has closed its stream gracefully. Thread-safe. */
    boolean endedByPeer();

    /** Sends a keepalive, which detects a dead connection and keeps intermediaries from closing an idle one. */
    void keepAlive();

    /** Flushes the output without waiting for the end of the event loop iteration. */
    default void flush() {}

    /**
     * Sends the error, if any, and the closing tag, waits a limited time for the peer's closing tag, and closes the
     * connection. {@link StreamListener#closed()} follows.
     */
    void close(@Nullable StreamError error);

    /**
     * Like {@link #close}, but still delivers the peer's in-flight stanzas. {@link StreamListener#closed()} follows
     * only when the peer has closed its stream or the timeout has expired.
     */
    default void closeAfterInFlight(StreamError error) {
        close(error);
    }

    /** Like {@link #close}, but does not notify the listener, because the session continues on another stream. */
    void abandon(StreamError error);

    /**
     * Closes the connection silently and does not notify the listener. The peer sees a lost connection, and can resume
     * its session elsewhere (XEP-0198 5).
     */
    void drop();

    /** Resets the connection, and discards the unsent output. The listener learns that the connection has broken. */
    default void reset() {
        close(null);
    }

    /** Returns when the peer's credentials expire (RFC 6120 13.7.2.3), or null if they do not. */
    @Nullable
    Instant validUntil();

    /** Returns the login with which a client has authenticated, or null for any other stream. */
    default @Nullable LoginCredential credential() {
        return null;
    }

    /**
     * Returns whether the client has presented the account's own password on this stream, and not a token, a certificate or
     * a device password. Only that password is also valid for the console.
     */
    default boolean isPasswordLogin() {
        return false;
    }

    /** Requests an acknowledgement from the peer (XEP-0198 4). */
    void requestAcknowledgement();

    /**
     * Moves the stream permanently to another event loop. This is allowed only while the stream has suspended its input
     * to wait for an asynchronous result, such as that of a resumption.
     *
     * @return a stage that completes on the new loop, even if the connection is lost; the loss is then reported on that
     *     loop
     */
    CompletionStage<Void> moveTo(EventLoop loop);
}
