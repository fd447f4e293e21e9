package org.trestle.cluster.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.AbstractSniHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Reads the SNI name from the ClientHello before responding. Joining nodes use special names and get a handshake that
 * does not require a cluster certificate. All other clients must authenticate as members.
 */
final class SniSelector extends AbstractSniHandler<SSLEngine> {
    /** The maximum size of a ClientHello, which is far more than any legitimate one needs. */
    private static final int MAX_HELLO_BYTES = 16 << 10;

    private final PeerLinkDependencies context;
    private final InboundConnections accepted;
    private final InboundLink link;
    private final JoiningNodeAdmission joinAdmission;
    private boolean refused;

    SniSelector(
            PeerLinkDependencies context,
            InboundConnections accepted,
            InboundLink link,
            JoiningNodeAdmission joinAdmission) {
        super(MAX_HELLO_BYTES, context.limits.handshakeTime().toMillis());
        this.context = context;
        this.accepted = accepted;
        this.link = link;
        this.joinAdmission = joinAdmission;
    }

    @Override
    protected Future<SSLEngine> lookup(ChannelHandlerContext ctx, @Nullable String name) {
        JoinAuthenticationMethod kind = JoinAuthenticationMethod.named(name);
        SSLEngine engine = kind == null ? link.tls().server() : joinAdmission.engine(kind, link.tls());
        return engine == null
                ? ctx.executor().newFailedFuture(new JoiningDisabledException())
                : ctx.executor().newSucceededFuture(engine);
    }

    @Override
    protected void onLookupComplete(ChannelHandlerContext ctx, @Nullable String name, Future<SSLEngine> found) {
        if (!found.isSuccess()) {
            if (refused) {
                return; // The connection was already refused; netty calls this method again while the channel closes.
            }
            refused = true;
            context.meters.rejected(TransportMeters.Reason.GUESTS_CLOSED);
            ctx.close();
            return;
        }
        SslHandler ssl = new SslHandler(found.getNow());
        ssl.setHandshakeTimeoutMillis(context.limits.handshakeTime().toMillis());
        ssl.setCloseNotifyFlushTimeoutMillis(0);
        ChannelPipeline pipeline = ctx.pipeline();
        JoinAuthenticationMethod kind = JoinAuthenticationMethod.named(name);
        if (kind == null) {
            pipeline.addBefore(pipeline.context(link).name(), "frames", link.decoder());
        } else {
            InboundJoinHandler joinLink = new InboundJoinHandler(context, joinAdmission, kind);
            pipeline.replace(link, "guest", joinLink);
            pipeline.addBefore("guest", "frames", joinLink.decoder());
            pipeline.addFirst(new JoinConnectionByteLimiter(context.limits.joinFrameBytes()));
            accepted.unregister(null, ctx.channel());
        }
        pipeline.replace(this, "tls", ssl);
    }

    /** Signals that joining nodes are not admitted, so no handshake is started. */
    private static final class JoiningDisabledException extends Exception {
        private static final long serialVersionUID = 1L;

        JoiningDisabledException() {
            super("no invitation is open", null, false, false);
        }
    }
}
