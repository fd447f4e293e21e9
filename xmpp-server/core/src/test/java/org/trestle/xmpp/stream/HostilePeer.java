package org.trestle.xmpp.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.trestle.xmpp.stream.c2s.ClientPortListener;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentPortListener;
import org.trestle.xmpp.stream.component.ComponentSettings;
import org.trestle.xmpp.stream.transport.tcp.TcpTransport;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;

/** A peer on an in-memory channel. It measures the memory that the server retains for it. */
final class HostilePeer {

    /** The state of the stream before the hostile input begins. */
    enum Kind {
        /** The peer has sent no header. */
        STRANGER,
        /** The peer has sent a client header. */
        OPENED,
        /** The peer is a bound client. */
        CLIENT,
        /** The peer has sent a component header. */
        COMPONENT
    }

    private static final String OPEN = "<stream:stream xmlns='jabber:client'"
            + " xmlns:stream='http://etherx.jabber.org/streams' to='example.com' version='1.0'>";
    private static final String COMPONENT = "<stream:stream xmlns='jabber:component:accept'"
            + " xmlns:stream='http://etherx.jabber.org/streams' to='bridge.example.com'>";

    /** The maximum size of one read. */
    private static final int READ = 2048;

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false, true);
    private final StreamCounters counters;
    private final StringBuilder received = new StringBuilder();
    private final Pipe channel = new Pipe();
    private final TcpTransport handler;
    private final FakeHost host = new FakeHost();
    private long peakBytes;

    HostilePeer(Kind kind) {
        StreamLimits limits = StreamLimits.DEFAULT;
        TcpXmppStreamAcceptor.Connections connections = kind == Kind.COMPONENT
                ? ComponentPortListener.connections(new ComponentSettings(List.of(), limits), host)
                : ClientPortListener.connections(new ClientSettings(false, 3, limits), host);
        channel.config().setAllocator(allocator);
        channel.register();
        channel.freezeTime();
        TcpXmppStreamAcceptor.Initializer initializer = new TcpXmppStreamAcceptor.Initializer(
                limits,
                () -> {
                    throw new IllegalStateException("no TLS here");
                },
                connections);
        counters = initializer.endpoint.counters();
        channel.pipeline().addLast(initializer);
        begin(kind);
        handler = channel.pipeline().get(TcpTransport.class);
        received();
        received.setLength(0);
        peakBytes = 0;
    }

    private void begin(Kind kind) {
        switch (kind) {
            case STRANGER -> write(" ");
            case OPENED -> write(OPEN);
            case COMPONENT -> write(COMPONENT);
            case CLIENT -> {
                write(OPEN);
                write("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>AGp1bGlldABzZWNyZXQ=</auth>");
                write(OPEN);
                write("<iq id='b' type='set'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>");
            }
        }
    }

    /**
     * Sends the text in chunks until the server closes the connection, and measures the retained memory after each
     * chunk.
     */
    void send(String text) {
        for (int at = 0; at < text.length() && channel.isOpen(); at += READ) {
            write(text.substring(at, Math.min(text.length(), at + READ)));
            peakBytes = Math.max(peakBytes, retainedBytes());
        }
    }

    /** Sends bytes in a single read. */
    void send(byte[] bytes) {
        if (channel.isOpen()) {
            channel.writeInbound(allocator.buffer(Math.max(1, bytes.length)).writeBytes(bytes));
        }
    }

    private void write(String text) {
        send(text.getBytes(StandardCharsets.UTF_8));
    }

    void pass(long seconds) {
        channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
        channel.runScheduledPendingTasks();
        channel.runPendingTasks();
    }

    boolean isOpen() {
        return channel.isOpen();
    }

    /** Returns all output since the hostile input began. */
    String received() {
        channel.runPendingTasks();
        for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
            received.append(out.toString(StandardCharsets.UTF_8));
            out.release();
        }
        return received.toString();
    }

    /** Returns the events that the host's sessions have recorded. */
    List<String> events() {
        return host.events;
    }

    /** Returns the memory that the tokenizer and the buffers retain, excluding output. */
    long retainedBytes() {
        received();
        return TokenizerFootprint.of(handler)
                + allocator.metric().usedHeapMemory()
                + allocator.metric().usedDirectMemory();
    }

    long peakBytes() {
        return peakBytes;
    }

    long internalErrors() {
        return counters.total(StreamCounters.Event.INTERNAL_ERROR);
    }

    /** Closes the connection and checks that no buffer has leaked. */
    void leave() {
        channel.close();
        channel.runPendingTasks();
        received();
        channel.releaseInbound();
        long left = allocator.metric().usedHeapMemory() + allocator.metric().usedDirectMemory();
        if (left != 0) {
            throw new AssertionError("buffers were leaked: " + left);
        }
    }

    private static final class Pipe extends EmbeddedChannel {
        Pipe() {
            super(false, false);
        }

        @Override
        public SocketAddress remoteAddress() {
            return new InetSocketAddress("127.0.0.1", 40000);
        }

        @Override
        public void register() {
            try {
                super.register();
            } catch (Exception notRegistered) { // The channel declares this checked exception.
                throw new IllegalStateException(notRegistered);
            }
        }
    }
}
