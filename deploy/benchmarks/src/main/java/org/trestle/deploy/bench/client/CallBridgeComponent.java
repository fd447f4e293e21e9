package org.trestle.deploy.bench.client;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.trestle.base.crypto.Digests;

/**
 * An instance of a call bridge behind a connector. It confirms each join, and answers each request with its sequence number. Confined
 * to the generator's event loop.
 */
public final class CallBridgeComponent extends SimpleChannelInboundHandler<ByteBuf> {
    private final LoadGenerator generator;
    private final String domain;
    private final String secret;
    private final ElementFramer framer = new ElementFramer();
    private boolean isConnected;
    private long nanosPerRequest;
    private long busyUntilNanos = System.nanoTime();

    private CallBridgeComponent(LoadGenerator generator, String domain, String secret) {
        this.generator = generator;
        this.domain = domain;
        this.secret = secret;
    }

    /** Connects, and waits for the result of the handshake. */
    public static CallBridgeComponent connect(
            LoadGenerator generator, String domain, String secret, InetSocketAddress connector) throws IOException {
        CallBridgeComponent bridge = new CallBridgeComponent(generator, domain, secret);
        ChannelFuture opened = generator.connect(connector, new InetSocketAddress("127.0.0.1", 0));
        opened.addListener(done -> {
            if (done.isSuccess()) {
                opened.channel().pipeline().addLast(bridge);
            } else {
                generator.fail("the bridge could not connect: " + done.cause());
            }
        });
        generator.awaitCondition(() -> bridge.isConnected, "the handshake of the bridge");
        return bridge;
    }

    /** Makes the program handle one numbered request after another, at this rate. */
    public void limitRate(int requestsPerSecond) {
        nanosPerRequest = TimeUnit.SECONDS.toNanos(1) / requestsPerSecond;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        write(
                context,
                "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' to='"
                        + domain + "'>");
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
        } else if (element.startsWith("<handshake")) {
            isConnected = true;
        } else if (element.startsWith("<stream:error") || type.equals("error")) {
            generator.report(LoadGenerator.Incident.RETURNED_STANZA, domain, element);
        } else if (element.startsWith("<presence") && type.isEmpty()) {
            write(
                    context,
                    "<presence" + addressesOfAnswerTo(element) + "><x xmlns='http://jabber.org/protocol/muc#user'>"
                            + "<item affiliation='none' role='participant'/><status code='110'/></x></presence>");
        } else if (element.startsWith("<iq") && !type.equals("result")) {
            answer(context, element);
        }
    }

    private void answer(ChannelHandlerContext context, String request) {
        long number = XmlTextSearch.sequence(request);
        String content = number < 0
                ? ""
                : "<conference xmlns='http://jitsi.org/protocol/focus' ready='true'>" + XmlTextSearch.marker(number)
                        + "</conference>";
        String result = "<iq type='result' id='" + XmlTextSearch.attribute(request, "id") + "'"
                + addressesOfAnswerTo(request) + ">" + content + "</iq>";
        if (number < 0 || nanosPerRequest == 0) {
            write(context, result);
            return;
        }
        long backlogNanos = Math.max(0, busyUntilNanos - System.nanoTime()) + nanosPerRequest;
        busyUntilNanos = System.nanoTime() + backlogNanos;
        generator.schedule(
                () -> {
                    write(context, result);
                    context.flush();
                },
                backlogNanos);
    }

    private static String addressesOfAnswerTo(String stanza) {
        return " from='" + XmlTextSearch.attribute(stanza, "to") + "' to='" + XmlTextSearch.attribute(stanza, "from")
                + "'";
    }

    private static void write(ChannelHandlerContext context, String text) {
        context.write(ByteBufUtil.writeAscii(context.alloc(), text), context.voidPromise());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        generator.report(LoadGenerator.Incident.DISCONNECTION, domain, cause.toString());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        generator.report(LoadGenerator.Incident.DISCONNECTION, domain, "the connector closed the connection");
    }
}
