package org.trestle.deploy.bench.client;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** A component (XEP-0114) that stands in for a conference focus. It answers each request with its sequence number. */
public final class FocusComponent extends SimpleChannelInboundHandler<ByteBuf> {
    private final LoadGenerator generator;
    private final String domain;
    private final String secret;
    private final ElementFramer framer = new ElementFramer();
    private @Nullable ChannelHandlerContext connection;
    private boolean flushScheduled;
    private boolean accepted;

    private FocusComponent(LoadGenerator generator, String domain, String secret) {
        this.generator = generator;
        this.domain = domain;
        this.secret = secret;
    }

    /** Connects the focus as the server's first component, and returns its JID. */
    public static String connect(LoadGenerator generator, XmppBenchmarkServer server) throws IOException {
        return connect(generator, server, 1, server.components()).jid();
    }

    /** Connects as component 1 or 2 of a server, at one of its nodes or at a connector. */
    public static FocusComponent connect(
            LoadGenerator generator, XmppBenchmarkServer server, int number, InetSocketAddress address)
            throws IOException {
        FocusComponent focus = new FocusComponent(generator, server.component(number), server.secret(number));
        ChannelFuture opened = generator.connect(address, new InetSocketAddress("127.0.0.1", 0));
        opened.addListener(done -> {
            if (done.isSuccess()) {
                opened.channel().pipeline().addLast(focus);
            } else {
                generator.fail("the focus could not connect: " + done.cause());
            }
        });
        generator.awaitCondition(() -> focus.accepted, "the handshake of the focus");
        return focus;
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
        if (element.startsWith("<stream:stream")) {
            write(
                    context,
                    "<handshake>" + Digests.sha1Hex(XmlTextSearch.attribute(element, "id") + secret) + "</handshake>");
        } else if (element.startsWith("<handshake")) {
            accepted = true;
        } else if (element.startsWith("<stream:error")) {
            generator.fail("the focus was disconnected: " + element);
        } else if (element.startsWith("<iq")) {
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
        generator.fail("the connection of the focus failed: " + cause);
    }
}
