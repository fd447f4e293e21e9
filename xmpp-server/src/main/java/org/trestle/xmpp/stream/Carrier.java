package org.trestle.xmpp.stream;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Token;

/**
 * What carries one stream: brings the elements of the peer to {@link CarriedStream#take}, and writes ours as its kind of
 * connection has them. A TCP connection writes one document (RFC 6120 4), a WebSocket one document for each element (RFC 7395).
 * Everything but {@link #loop}, {@link #peer} and {@link #security} is on the loop.
 */
interface Carrier {

    EventLoop loop();

    /** The address that counts as the peer's. */
    InetSocketAddress peer();

    /** See {@link XmppStream#port}. */
    default int port() {
        return 0;
    }

    /** What protects the connection. */
    Security security();

    /** Our header, and the features that follow it; null: none are offered. */
    void open(OwnHeader header, @Nullable List<Element> features);

    /** An element that declares its own namespace. */
    void say(String xml);

    void send(Stanza stanza);

    /** See {@link XmppStream#watch}. */
    default void watch(WriteWatch watch) {}

    /** See {@link XmppStream#watchBuffers}. Only called while the connection is open. */
    void watchBuffers(BufferWatch watch);

    /** Something without a meaning, so that a connection that is gone is noticed. */
    void keepAlive();

    /** See {@link XmppStream#flush}. */
    default void flush() {}

    /**
     * The error, when there is one, and the end of our stream. What the peer sends is taken from now on, whoever has stopped it:
     * its end is awaited.
     */
    void end(@Nullable StreamError error);

    /** Closes the connection when the peer has all that was said. */
    void close();

    /** Closes the connection at once. */
    void abort();

    /** Like {@link #abort}, and frees the unsent output before it returns. */
    void discard();

    /** Whether the peer keeps up. When not, {@link CarriedStream#writableAgain} follows. */
    boolean writable();

    /** Whether anything has come since this was asked last. */
    boolean heard();

    /** Whether those who get what the peer sends want more of it. */
    void reading(boolean on);

    /** Takes nothing more until {@link #goOn} was called as often. */
    void hold();

    void goOn();

    /** The peer is known: it may send more at once, and counts no more among those who are not. */
    void authenticated();

    /** Sets the priority with which the peer's buffers are charged. */
    void priority(Priority priority);

    /** It may send stanzas of so many bytes, when that is more than usual. Browsers may not. */
    default void largestStanza(int bytes) {}

    /** The peer is to open its stream anew: a {@link Token.Header} follows. */
    void restart();

    /** Goes to another loop while it is held; completes there, also when the connection was lost meanwhile. */
    CompletionStage<Void> moveTo(EventLoop target);
}
