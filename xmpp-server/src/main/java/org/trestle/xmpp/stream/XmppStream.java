package org.trestle.xmpp.stream;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stanza.Stanza;

/**
 * The stream of a client (RFC 6120) or of a component (XEP-0114). All methods but {@link #id}, {@link #loop}, {@link #peer}, {@link #secured} and {@link #endedByPeer} are
 * called on its event loop only; others hop with {@code loop().execute(…)}.
 */
public interface XmppStream {

    /** The stream id that we gave (RFC 6120 4.7.3), unpredictable; good for logs. */
    String id();

    EventLoop loop();

    /** The address of the peer as we see it. */
    InetSocketAddress peer();

    /** Ours, to which the peer has connected; 0 for the web, whose clients keep theirs when they are sent elsewhere. */
    default int port() {
        return 0;
    }

    /** What the client's URL says, when it has one. */
    default WebQuery query() {
        return WebQuery.NONE;
    }

    /** Whether TLS protects it. */
    boolean secured();

    /**
     * Sends a stanza; flushed with all others of this turn of the loop. Before the answer to the bind or handshake is out it
     * waits until then.
     *
     * @return false when the stream is over: the stanza was not sent
     */
    boolean send(Stanza stanza);

    /** Tells {@code watch} from now on what is given to the socket; a stream without one of its own never does. */
    default void watch(WriteWatch watch) {}

    /** Reports the memory that this stream holds to {@code watch} from now on, instead of to the previous watch. */
    default void watchBuffers(BufferWatch watch) {}

    /** Whether the peer keeps up. When false, stop what feeds it until {@link StreamListener#writable()}. */
    boolean writable();

    /** Stops or goes on reading what the peer sends, so that a receiver that is slow slows its senders. */
    void reading(boolean on);

    /** Whether anything came from the peer since this was asked last, and be it a white space (RFC 6120 4.6.1). */
    boolean heard();

    /** Whether the peer has ended its stream in order. Any thread. */
    boolean endedByPeer();

    /** Sends a white space, so that a connection that is gone is noticed, and whoever is in between keeps it open. */
    void keepAlive();

    /** What was sent need not wait for the end of this turn of the loop. */
    default void flush() {}

    /**
     * Ends the stream: sends the error when there is one, then the end of the stream, waits a bounded time for the end of
     * the peer's, and closes the connection. {@link StreamListener#closed()} follows.
     */
    void close(@Nullable StreamError error);

    /**
     * Ends the stream likewise, but what the peer had under way is still taken: {@link StreamListener#closed()} follows only
     * when the peer has ended its own stream, or after the same bounded time.
     */
    default void part(StreamError error) {
        close(error);
    }

    /** Ends the stream likewise, and tells its listener nothing more: what was done on it goes on elsewhere. */
    void abandon(StreamError error);

    /**
     * Closes the connection without a word, and tells its listener nothing more: to the peer it is lost, so that it goes on elsewhere
     * (XEP-0198 5).
     */
    void drop();

    /** When what the peer has authenticated with expires (RFC 6120 13.7.2.3); null when it does not. */
    @Nullable
    Instant validUntil();

    /** Asks the peer how many stanzas it has taken (XEP-0198 4). */
    void request();

    /**
     * Moves the connection to another event loop, on which everything of this stream happens from then on. Only while the
     * stream waits for an answer from above, and reads nothing.
     *
     * @return completes on the new loop; also when the connection was lost meanwhile, which is told there
     */
    CompletionStage<Void> moveTo(EventLoop loop);
}
