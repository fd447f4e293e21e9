package org.trestle.deploy.bench.xmpp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.client.ScramClient;

/** One client that logs in with STARTTLS, SCRAM-SHA-1 and resource binding, then ends its stream. It never retries. */
final class LoginAttempt extends ChannelInboundHandlerAdapter {
    enum Outcome {
        COMPLETED,
        /** The server answered with an error that tells the client to retry later. */
        REFUSED,
        /** The server answered with another error, or closed the connection without one. */
        FAILED,
        TIMED_OUT
    }

    private enum Step {
        PLAIN_FEATURES("</stream:features>"),
        PROCEED("<proceed"),
        SECURE_FEATURES("</stream:features>"),
        CHALLENGE(ScramClient.CHALLENGE_END),
        SUCCESS("</success>"),
        BIND_FEATURES("</stream:features>"),
        BOUND("</jid>");

        final String awaited;

        Step(String awaited) {
            this.awaited = awaited;
        }
    }

    private final String user;
    private final SslContext tls;
    private final Map<String, byte[]> salted;
    private final Consumer<LoginAttempt> whenDone;
    private final long started = System.nanoTime();
    private final Iterator<Step> steps = EnumSet.allOf(Step.class).iterator();
    private Step step = steps.next();
    private String received = "";
    private @Nullable ScramClient scram;
    private @Nullable ChannelHandlerContext context;
    private @Nullable Outcome outcome;

    LoginAttempt(String user, SslContext tls, Map<String, byte[]> salted, Consumer<LoginAttempt> whenDone) {
        this.user = user;
        this.tls = tls;
        this.salted = salted;
        this.whenDone = whenDone;
    }

    long started() {
        return started;
    }

    /** Returns the outcome, or null while the attempt is in progress. */
    @Nullable
    Outcome outcome() {
        return outcome;
    }

    /** Describes how far the attempt came, for the report of a failure. */
    String progress() {
        return step + ": " + received;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        send(ctx, XmppLoadGenerator.STREAM);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) throws IOException {
        ByteBuf in = (ByteBuf) message;
        received = received.concat(in.toString(StandardCharsets.ISO_8859_1));
        in.release();
        if (outcome != null) {
            return;
        }
        if (received.contains(step.awaited)) {
            advance(ctx);
        } else if (received.contains("<resource-constraint") || received.contains("<temporary-auth-failure")) {
            finish(Outcome.REFUSED);
        } else if (received.contains("</stream:stream>")
                || received.contains("</failure>")
                || received.contains("</iq>")) {
            finish(Outcome.FAILED);
        }
    }

    private void advance(ChannelHandlerContext ctx) throws IOException {
        switch (step) {
            case PLAIN_FEATURES -> send(ctx, "<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>");
            case PROCEED -> {
                ctx.pipeline().addFirst(tls.newHandler(ctx.alloc()));
                send(ctx, XmppLoadGenerator.STREAM);
            }
            case SECURE_FEATURES -> send(ctx, scram().auth());
            case CHALLENGE -> send(ctx, scram().response(received));
            case SUCCESS -> send(ctx, XmppLoadGenerator.STREAM);
            case BIND_FEATURES ->
                send(ctx, "<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>");
            case BOUND -> {
                send(ctx, "</stream:stream>");
                finish(Outcome.COMPLETED);
                return;
            }
        }
        received = "";
        step = steps.next();
    }

    private ScramClient scram() {
        if (scram == null) {
            scram = new ScramClient(user, salted);
        }
        return scram;
    }

    private static void send(ChannelHandlerContext ctx, String text) {
        ctx.writeAndFlush(ByteBufUtil.writeAscii(ctx.alloc(), text));
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        finish(Outcome.FAILED);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        fail(cause);
    }

    void fail(Throwable cause) {
        received += cause;
        finish(Outcome.FAILED);
    }

    /**
     * Records the outcome of this login attempt; later calls do nothing. After an unsuccessful login it closes the
     * connection. After a successful one, the server closes it.
     */
    void finish(Outcome result) {
        if (outcome != null) {
            return;
        }
        outcome = result;
        if (context != null && result != Outcome.COMPLETED) {
            context.close();
        }
        whenDone.accept(this);
    }
}
