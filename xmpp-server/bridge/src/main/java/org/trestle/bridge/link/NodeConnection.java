package org.trestle.bridge.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.FailureCauses;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaParseResult;
import org.trestle.protocol.stanza.StanzaReader;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;
import org.trestle.protocol.xml.XmlWriter;

/** One component stream (XEP-0114) from the bridge to a node. */
final class NodeConnection extends SimpleChannelInboundHandler<ByteBuf> {
    private static final Logger log = LoggerFactory.getLogger(NodeConnection.class);

    /**
     * The XML limits for the stream from a node. They are higher than any limits that a node applies to clients, so a
     * stanza that the node has accepted and forwarded cannot break this stream.
     */
    private static final XmlLimits LIMITS = new XmlLimits(32 << 20, 200, 256, 1024, 1024, 4096);

    /** The reason that {@link #closeGracefully} reports. */
    static final String CLOSED_BY_BRIDGE = "the bridge closed the stream";

    /** Receives the events of a connection. */
    interface Events {
        void authenticated(NodeConnection connection);

        void received(NodeConnection connection, Stanza stanza);

        /** Called once, also if the connection was never established. */
        void closed(NodeConnection connection, String reason);
    }

    private final NodeAddress node;
    private final DomainJid domain;
    private final String secret;
    private final Events events;
    private final Tokenizer tokenizer = new Tokenizer(LIMITS);
    private final StanzaReader reader = StanzaReader.ofComponent(null);
    private @Nullable ChannelHandlerContext context;
    private boolean authenticated;
    private boolean closed;
    private boolean answered;
    private long lastReadNanos = System.nanoTime();

    NodeConnection(NodeAddress node, DomainJid domain, String secret, Events events) {
        this.node = node;
        this.domain = domain;
        this.secret = secret;
        this.events = events;
    }

    NodeAddress node() {
        return node;
    }

    boolean isAuthenticated() {
        return authenticated;
    }

    /**
     * Returns whether the node has sent any data on this connection. This distinguishes a node that refused the bridge
     * from a node that is down.
     */
    boolean wasAnswered() {
        return answered;
    }

    long silentNanos() {
        return System.nanoTime() - lastReadNanos;
    }

    void write(byte[] bytes) {
        if (context != null && !closed) {
            context.writeAndFlush(Unpooled.wrappedBuffer(bytes))
                    .addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
        }
    }

    private void write(String text) {
        write(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Closes the stream cleanly. The node then bounces stanzas for the bridge immediately, instead of queuing them
     * until the bridge reconnects.
     */
    void closeGracefully() {
        write("</stream:stream>");
        close(CLOSED_BY_BRIDGE);
    }

    void close(String reason) {
        if (closed) {
            return;
        }
        closed = true;
        if (context != null) {
            context.close();
        }
        events.closed(this, reason);
    }

    @Override
    public void channelActive(ChannelHandlerContext active) {
        context = active;
        if (closed) {
            active.close();
        }
        write("<?xml version='1.0'?><stream:stream xmlns='jabber:component:accept'"
                + " xmlns:stream='http://etherx.jabber.org/streams' " + XmlWriter.attribute("to", domain.domain())
                + ">");
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ignored, ByteBuf bytes) {
        lastReadNanos = System.nanoTime();
        answered = true;
        tokenizer.append(bytes);
        for (Token token = tokenizer.next(); token != null && !closed; token = tokenizer.next()) {
            if (token instanceof Token.Header header) {
                write("<handshake>" + digest(header.tag().attribute("id") + secret) + "</handshake>");
            } else if (token instanceof Token.Child child) {
                element(child);
            } else {
                close(token instanceof Token.Violation invalid ? invalid.text() : "the node closed the stream");
            }
        }
    }

    private void element(Token.Child child) {
        if (child.tag().name().equals("error")) {
            close(describeStreamError(child.element()));
        } else if (child.tag().name().equals("handshake") && !authenticated) {
            authenticated = true;
            events.authenticated(this);
        } else if (authenticated && reader.read(child) instanceof StanzaParseResult.Valid valid) {
            try {
                events.received(this, valid.stanza());
            } catch (RuntimeException internalError) {
                // Log the error and continue: all calls share this connection, so a failure with one stanza must not
                // close it.
                log.error(
                        "internal error while handling a stanza from {}",
                        valid.stanza().from(),
                        internalError);
            }
        }
    }

    private static String describeStreamError(Element error) {
        Element condition = error.firstChild();
        String name = condition == null ? "no reason" : condition.name();
        return switch (name) {
            case "not-authorized", "host-unknown" ->
                "the node does not accept this domain or secret (" + name
                        + "); write a new configuration with \"trestle bridge init\" and restart the bridge";
            default -> "the node closed the stream (" + name + ")";
        };
    }

    @Override
    public void channelInactive(ChannelHandlerContext ignored) {
        close("the connection was closed");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ignored, Throwable cause) {
        answered |= cause instanceof SSLException || cause.getCause() instanceof SSLException;
        close(FailureCauses.describe(cause.getCause() instanceof SSLException tls ? tls : cause));
    }

    private static String digest(String text) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-1").digest(text.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("every Java platform has SHA-1", missing);
        }
    }
}
