package org.trestle.deploy.bench.client;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** A component (XEP-0114) that stands in for a conference focus. It answers each request with its sequence number. */
public final class FocusComponent extends SimpleChannelInboundHandler<ByteBuf> {
    private static final int MAX_ATTEMPTS = 30;

    private final LoadGenerator generator;
    private final String domain;
    private final String secret;
    private final ElementFramer framer = new ElementFramer();
    private @Nullable ChannelHandlerContext connection;
    private boolean flushScheduled;
    private Consumer<String> handler = stanza -> {};
    private boolean isStandby;
    private boolean reachable;
    private String closeReason = "";

    private FocusComponent(LoadGenerator generator, String domain, String secret) {
        this.generator = generator;
        this.domain = domain;
        this.secret = secret;
    }

    /** Connects the focus as the server's first component, and returns its JID. */
    public static String connect(LoadGenerator generator, XmppBenchmarkServer server) throws IOException {
        return connect(generator, server, 1, server.components()).jid();
    }

    /**
     * Connects as component 1 or 2 of a server, at one of its nodes or at a connector. Retries while the server refuses, which it
     * does until it has noticed the end of the component's previous connection.
     */
    public static FocusComponent connect(
            LoadGenerator generator, XmppBenchmarkServer server, int number, InetSocketAddress address)
            throws IOException {
        for (int attempt = 1; ; attempt++) {
            FocusComponent focus = new FocusComponent(generator, server.component(number), server.secret(number));
            if (focus.open(address)) {
                return focus;
            }
            if (attempt == MAX_ATTEMPTS) {
                throw new IOException("the server refuses the focus: " + focus.closeReason);
            }
            generator.pause(Duration.ofSeconds(1));
        }
    }

    /** Connects to a connector without waiting for the result of the handshake, which a standby gets only when it is needed. */
    public static FocusComponent waitAsStandby(
            LoadGenerator generator, XmppBenchmarkServer server, int number, InetSocketAddress connector) {
        FocusComponent focus = new FocusComponent(generator, server.component(number), server.secret(number));
        focus.isStandby = true;
        focus.dial(connector);
        return focus;
    }

    private boolean open(InetSocketAddress address) throws IOException {
        dial(address);
        generator.awaitCondition(() -> reachable || !closeReason.isEmpty(), "the handshake of the focus");
        return reachable;
    }

    private void dial(InetSocketAddress address) {
        ChannelFuture opened = generator.connect(address, new InetSocketAddress("127.0.0.1", 0));
        opened.addListener(done -> {
            if (done.isSuccess()) {
                opened.channel().pipeline().addLast(this);
            } else {
                generator.fail("the focus could not connect: " + done.cause());
            }
        });
    }

    /** Returns whether the handshake has succeeded and the stream is open. Runs on the event loop. */
    public boolean isConnected() {
        return reachable && closeReason.isEmpty();
    }

    /** Passes all further stanzas, except requests and errors, to {@code stanzas}. */
    public void onStanza(Consumer<String> stanzas) {
        handler = stanzas;
    }

    public String jid() {
        return "focus@" + domain;
    }

    /** Sends a stanza together with the others of this iteration of the event loop. Runs on that loop. */
    public void send(String stanza) {
        ChannelHandlerContext context = Objects.requireNonNull(connection);
        write(context, stanza);
        if (!flushScheduled) {
            flushScheduled = true;
            context.executor().execute(() -> {
                flushScheduled = false;
                context.flush();
            });
        }
    }

    /** Sends a stanza that was written for a client, with this component's namespace and address. */
    public void sendClientStanza(String stanza) {
        send(stanza.replace("xmlns='jabber:client'", "from='" + jid() + "'"));
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        connection = context;
        write(
                context,
                "<?xml version='1.0'?><stream:stream xmlns='jabber:component:accept'"
                        + " xmlns:stream='http://etherx.jabber.org/streams' to='" + domain + "'>");
        context.flush();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf input) {
        framer.feed(input, element -> handle(context, element));
        context.flush();
    }

    private void handle(ChannelHandlerContext context, String element) {
        String type = XmlTextSearch.attribute(element, "type");
        if (element.startsWith("<stream:stream")) {
            write(
                    context,
                    "<handshake>" + Digests.sha1Hex(XmlTextSearch.attribute(element, "id") + secret) + "</handshake>");
        } else if (element.startsWith("<handshake") && isStandby) {
            reachable = true; // The connector's ping follows, whose answer leads to the promotion.
        } else if (element.startsWith("<handshake")) {
            // A server may accept a component before it routes stanzas to it.
            write(context, "<message from='" + jid() + "' to='" + jid() + "'><body>Hello</body></message>");
        } else if (element.startsWith("<stream:error") || (!reachable && type.equals("error"))) {
            closeReason = element;
            context.close();
        } else if (!reachable) {
            reachable = element.startsWith("<message");
        } else if (type.equals("error")) {
            generator.report(LoadGenerator.Incident.RETURNED_STANZA, jid(), element);
        } else if (!element.startsWith("<iq") || type.equals("result")) {
            handler.accept(element);
        } else {
            write(
                    context,
                    "<iq type='result' id='" + XmlTextSearch.attribute(element, "id") + "' from='"
                            + XmlTextSearch.attribute(element, "to") + "' to='"
                            + XmlTextSearch.attribute(element, "from")
                            + "'><conference xmlns='http://jitsi.org/protocol/focus' ready='true'>"
                            + XmlTextSearch.marker(XmlTextSearch.sequence(element)) + "</conference></iq>");
        }
    }

    private static void write(ChannelHandlerContext context, String text) {
        context.write(ByteBufUtil.writeAscii(context.alloc(), text), context.voidPromise());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        closeReason = cause.toString();
        context.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        closeReason = closeReason.isEmpty() ? "the server closed the connection" : closeReason;
        if (reachable) {
            generator.report(LoadGenerator.Incident.DISCONNECTION, jid(), closeReason);
        }
    }
}
