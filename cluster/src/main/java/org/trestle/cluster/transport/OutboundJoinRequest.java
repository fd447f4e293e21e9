package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.transport.PeerException.Kind;

/** The client side of a joining node's single request. */
final class OutboundJoinRequest extends ChannelInboundHandlerAdapter implements FrameSink {
    static final String CLOSED = "it closed the connection because it does not accept joining nodes now. Create an "
            + "invitation on a member with \"xmpp cluster invite\" (or install the trust bundle "
            + "there), and try again";

    private final NodeAddress to;
    private final String subject;
    private final Function<byte[], byte[]> body;
    private final TransportLimits limits;
    private final FrameDecoder decoder;
    private final CompletableFuture<byte[]> answer = new CompletableFuture<>();
    private @Nullable ChannelHandlerContext channel;
    private boolean sent;

    OutboundJoinRequest(NodeAddress to, String subject, Function<byte[], byte[]> body, TransportLimits limits) {
        this.to = to;
        this.subject = subject;
        this.body = body;
        this.limits = limits;
        this.decoder = new FrameDecoder(limits.joinFrameBytes(), this);
    }

    FrameDecoder decoder() {
        return decoder;
    }

    CompletableFuture<byte[]> answer() {
        return answer;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        channel = ctx;
        if (answer.isDone()) {
            ctx.close();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws CertificateException {
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            if (handshake.isSuccess()) {
                byte[] binding = PeerTls.binding(PeerTls.certificate(
                        ctx.pipeline().get(SslHandler.class).engine().getSession()));
                sendRequest(ctx, body.apply(binding));
            } else {
                end(Kind.UNREACHABLE, describe(handshake.cause()));
            }
        }
    }

    private void sendRequest(ChannelHandlerContext ctx, byte[] request) {
        if (FrameWireFormat.FIXED + subject.length() + request.length > limits.joinFrameBytes()) {
            end(Kind.UNREACHABLE, "a request of " + request.length + " bytes is too long to be sent");
            return;
        }
        ByteBuf out = Unpooled.buffer(FrameWireFormat.overhead(subject) + request.length);
        FrameWireFormat.head(out, FrameKind.REQUEST, subject, 1, request.length);
        out.writeBytes(request);
        sent = true;
        ctx.writeAndFlush(out);
    }

    @Override
    public void bytesReceived() {
        // Nothing to do: the timeout covers the whole request, so partial input does not extend it.
    }

    @Override
    public void frame(FrameKind kind, String ignored, long id, ByteBuf content) {
        if (kind == FrameKind.RESPONSE) {
            answer.complete(ByteBufUtil.getBytes(content));
            end(Kind.FAILED, "answered");
        } else if (kind == FrameKind.FAILURE) {
            answer.completeExceptionally(new PeerException(Kind.FAILED, content.toString(StandardCharsets.UTF_8)));
            end(Kind.FAILED, "answered");
        } else {
            malformed("a frame of kind " + kind);
        }
    }

    @Override
    public void malformed(String reason) {
        end(Kind.TIMEOUT, "it sent " + reason);
    }

    void onTimeout() {
        end(sent ? Kind.TIMEOUT : Kind.UNREACHABLE, "no answer in time");
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        end(sent ? Kind.TIMEOUT : Kind.UNREACHABLE, sent ? "the connection was lost before the answer came" : CLOSED);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        end(sent ? Kind.TIMEOUT : Kind.UNREACHABLE, describe(cause));
    }

    private static String describe(Throwable cause) {
        return cause instanceof ClosedChannelException ? CLOSED : ErrorMessageFormatter.root(cause);
    }

    /** Closes the connection. The failure is reported only if no response has arrived. */
    void end(Kind kind, String reason) {
        answer.completeExceptionally(new PeerException(kind, "the node at " + to + ": " + reason));
        ChannelHandlerContext open = channel;
        if (open != null) {
            open.close();
        }
    }
}
