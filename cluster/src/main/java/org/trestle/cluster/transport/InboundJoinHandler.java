package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;

/** The server side of a joining node's connection. It handles one short request and then closes. */
final class InboundJoinHandler extends ChannelInboundHandlerAdapter implements FrameSink {
    private static final Logger LOG = LoggerFactory.getLogger(InboundJoinHandler.class);

    private final PeerLinkDependencies context;
    private final JoiningNodeAdmission admission;
    private final JoinAuthenticationMethod kind;
    private final PeerTls tls;
    private final @Nullable X509Certificate presented;
    private final FrameDecoder decoder;
    private @Nullable ChannelHandlerContext channel;
    private @Nullable JoiningNode joiningNode;
    private Timers.@Nullable Timer deadline;
    private boolean entered;
    private boolean requestReceived;

    InboundJoinHandler(PeerLinkDependencies context, JoiningNodeAdmission admission, JoinAuthenticationMethod kind) {
        this.context = context;
        this.admission = admission;
        this.kind = kind;
        this.tls = context.tls();
        this.presented = admission.presentedCertificate(kind, tls);
        this.decoder = new FrameDecoder(context.limits.joinFrameBytes(), this);
    }

    FrameDecoder decoder() {
        return decoder;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        channel = ctx;
        entered = admission.enter();
        if (!entered) {
            context.meters.rejected(TransportMeters.Reason.TOO_MANY);
            ctx.close();
            return;
        }
        deadline = context.timers.after(
                context.limits.joinTime(), () -> ctx.executor().execute(ctx::close));
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (entered) {
            entered = false;
            admission.leave();
        }
        if (deadline != null) {
            deadline.cancel();
        }
        ctx.fireChannelInactive();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws CertificateException {
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            X509Certificate own = presented;
            if (!handshake.isSuccess() || own == null) {
                context.meters.rejected(TransportMeters.Reason.HANDSHAKE);
                ctx.close();
                return;
            }
            X509Certificate certificate = null;
            if (kind == JoinAuthenticationMethod.TRUSTED) {
                certificate = PeerTls.certificate(
                        ctx.pipeline().get(SslHandler.class).engine().getSession());
                admission.check(certificate);
            }
            joiningNode = new JoiningNode(
                    (InetSocketAddress) ctx.channel().remoteAddress(), certificate, PeerTls.binding(own));
        }
    }

    @Override
    public void bytesReceived() {
        // Nothing to do: the time of the last contact is not tracked for joining nodes.
    }

    @Override
    public void frame(FrameKind frameKind, String subject, long id, ByteBuf body) {
        JoiningNode known = joiningNode;
        BiFunction<JoiningNode, byte[], CompletionStage<byte[]>> handler = admission.handler(subject);
        if (known == null || requestReceived || frameKind != FrameKind.REQUEST || handler == null) {
            malformed("a frame of kind " + frameKind);
            return;
        }
        requestReceived = true;
        call(handler, known, ByteBufUtil.getBytes(body)).whenComplete((answer, failure) -> {
            ChannelHandlerContext open = channel;
            if (open != null) {
                open.executor().execute(() -> answer(open, id, answer, failure));
            }
        });
    }

    private static CompletionStage<byte[]> call(
            BiFunction<JoiningNode, byte[], CompletionStage<byte[]>> handler, JoiningNode joiningNode, byte[] body) {
        try {
            return handler.apply(joiningNode, body);
        } catch (RuntimeException failed) {
            LOG.error("{} the handler of a joining node's request failed", joiningNode, failed);
            return CompletableFuture.failedFuture(new IllegalStateException("internal error on the remote node"));
        }
    }

    private void answer(ChannelHandlerContext open, long id, byte @Nullable [] answer, @Nullable Throwable failure) {
        context.meters.countJoinRequest(answer == null ? "refused" : "answered");
        byte[] body = answer == null ? ErrorMessageFormatter.stated(failure).getBytes(StandardCharsets.UTF_8) : answer;
        ByteBuf out = Unpooled.buffer(FrameWireFormat.overhead("") + body.length);
        FrameWireFormat.head(out, answer == null ? FrameKind.FAILURE : FrameKind.RESPONSE, "", id, body.length);
        out.writeBytes(body);
        open.writeAndFlush(out).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void malformed(String reason) {
        context.meters.rejected(TransportMeters.Reason.MALFORMED);
        ChannelHandlerContext open = channel;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        LOG.debug("guest={} connection failed: {}", ctx.channel().remoteAddress(), cause.toString());
        ctx.close();
    }
}
