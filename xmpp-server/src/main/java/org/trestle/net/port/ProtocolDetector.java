package org.trestle.net.port;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.ReportedAddress;
import org.trestle.net.admission.TlsRefusal;
import org.trestle.net.buffer.BufferGuard;
import org.trestle.net.port.PortCounters.End;
import org.trestle.turn.net.ProxyHeader;
import org.trestle.turn.stun.TransportAddress;

/**
 * Listens to how a connection begins: with a PROXY header (from those who must send one), with TLS, or with the words of
 * somebody who takes connections here. Then it hands over, with the bytes that it has kept.
 */
final class ProtocolDetector extends ByteToMessageDecoder {
    private static final Logger LOG = LoggerFactory.getLogger(ProtocolDetector.class);

    /** A fatal alert, no_application_protocol (RFC 7301 3.2), in a record of its own. */
    private static final byte[] NO_APPLICATION_PROTOCOL = {0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x78};

    private final PendingConnection connection;
    private final boolean encrypted;
    private Header header;
    private Phase phase = Phase.LISTENING;

    /** Whether a header of the PROXY protocol comes first. */
    enum Header {
        NONE,
        POSSIBLE,
        DUE
    }

    private enum Phase {
        LISTENING,
        /** What comes is kept for the one who takes the connection. */
        HANDING_OVER,
        /** What comes is of no use. */
        OVER
    }

    /**
     * @param encrypted whether TLS has been taken off
     */
    ProtocolDetector(PendingConnection connection, Header header, boolean encrypted) {
        this.connection = connection;
        this.header = header;
        this.encrypted = encrypted;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (phase == Phase.OVER) {
            in.skipBytes(in.readableBytes());
            return;
        }
        if (phase == Phase.HANDING_OVER || !ctx.channel().isActive() || (header != Header.NONE && !proxy(in))) {
            return;
        }
        if (!encrypted && in.isReadable() && in.getUnsignedByte(in.readerIndex()) == ClientHello.HANDSHAKE) {
            hello(ctx, in);
            return;
        }
        PortServices services = connection.parts().services();
        PortService service = in.isReadable() ? services.beginning(in) : null;
        if (service != null) {
            hand(ctx, service);
        } else if (!services.undecided(in)) {
            end(End.UNKNOWN);
        }
    }

    /** Whether what follows the header can be looked at. */
    private boolean proxy(ByteBuf in) {
        ProxyHeader read = ProxyHeader.read(in);
        if (read == null) {
            return false;
        }
        if (read.isWrong() && header == Header.DUE) {
            end(End.PROXY_REFUSED);
            return false;
        }
        header = Header.NONE;
        if (read.isWrong()) {
            return true;
        }
        in.skipBytes(read.length());
        if (read.relayed()) {
            connection.relayedBy(
                    read.clientTls() ? PortService.Balancer.TERMINATES_TLS : PortService.Balancer.PASSES_BYTES);
        }
        TransportAddress source = read.source();
        TransportAddress destination = read.destination();
        InetSocketAddress client =
                source == null ? ReportedAddress.UNKNOWN : ReportedAddress.of(address(source), connection.peer());
        if (read.relayed()
                && !connection.isOf(client, destination == null ? connection.server() : address(destination))) {
            phase = Phase.OVER;
        }
        return phase == Phase.LISTENING;
    }

    private static InetSocketAddress address(TransportAddress address) {
        return new InetSocketAddress(address.ip(), address.port());
    }

    private void hello(ChannelHandlerContext ctx, ByteBuf in) {
        ClientHello hello = ClientHello.read(in);
        if (hello == null) {
            return;
        }
        SharedPort.Parts parts = connection.parts();
        PortService service =
                parts.services().choose(hello, connection.server().getAddress().getHostAddress());
        if (service == null) {
            phase = Phase.OVER;
            connection.end(End.NO_PROTOCOL.word(), Unpooled.wrappedBuffer(NO_APPLICATION_PROTOCOL));
            return;
        }
        phase = Phase.HANDING_OVER;
        ctx.channel().config().setAutoRead(false);
        connection
                .admitTls()
                .thenAccept(granted -> {
                    if (!granted) {
                        phase = Phase.OVER;
                        connection.end(End.OVERLOADED.word(), TlsRefusal.alert());
                    } else if (ctx.channel().isActive()) {
                        ctx.channel().config().setAutoRead(true);
                        startTls(ctx, service);
                    }
                })
                .exceptionally(failure -> {
                    exceptionCaught(ctx, failure);
                    return null;
                });
    }

    private void startTls(ChannelHandlerContext ctx, PortService service) {
        SharedPort.Parts parts = connection.parts();
        SslHandler handler = service.tls().newHandler(ctx.alloc());
        handler.setHandshakeTimeout(parts.limits().decision().toMillis(), TimeUnit.MILLISECONDS);
        BufferGuard guard = BufferGuard.of(ctx.channel());
        ctx.pipeline().addAfter(ctx.name(), null, guard.watch(new ProtocolDetector(connection, Header.NONE, true)));
        ctx.pipeline().addAfter(ctx.name(), "tls", guard.watch(handler));
        ctx.pipeline().remove(this);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && phase == Phase.LISTENING) {
            if (handshake.isSuccess()) {
                negotiated(ctx);
            } else {
                end(End.TLS_FAILED);
            }
        }
        ctx.fireUserEventTriggered(event);
    }

    private void negotiated(ChannelHandlerContext ctx) {
        SslHandler tls = ctx.pipeline().get(SslHandler.class);
        PortService service = connection.parts().services().speaking(tls == null ? null : tls.applicationProtocol());
        if (service != null) {
            hand(ctx, service);
        }
    }

    /** What is read until the service is there waits here, which is not much. */
    private void hand(ChannelHandlerContext ctx, PortService service) {
        phase = Phase.HANDING_OVER;
        Channel channel = ctx.channel();
        channel.config().setAutoRead(false);
        if (service.limitsItsBuffers() && channel.pipeline().get(BufferGuard.class) != null) {
            channel.pipeline().remove(BufferGuard.class);
        }
        CompletionStage<Void> taken = service.take(
                channel,
                new PortService.Caller(encrypted, connection.peer(), connection.server(), connection.balancer()));
        if (taken == null) {
            phase = Phase.OVER;
            connection.end(service.missing(), Unpooled.EMPTY_BUFFER);
            return;
        }
        connection.parts().counters().count(service.name());
        if (channel.eventLoop().inEventLoop() && taken.toCompletableFuture().isDone()) {
            handedOver(channel);
            return;
        }
        taken.whenComplete((there, failed) -> {
            if (failed == null) {
                channel.eventLoop().execute(() -> handedOver(channel));
            } else {
                LOG.debug("a connection is not taken by {}: {}", service.name(), failed.toString());
                channel.close();
            }
        });
    }

    private void handedOver(Channel channel) {
        connection.decided();
        if (channel.pipeline().context(this) != null) {
            // In this order, because the service may want to read no more after what it gets now.
            channel.config().setAutoRead(true);
            channel.pipeline().remove(this);
        }
    }

    private void end(End why) {
        phase = Phase.OVER;
        connection.end(why);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        if (phase == Phase.LISTENING) {
            super.channelReadComplete(ctx);
        } else {
            // The decoder above would ask for more, because it has given nothing on.
            ctx.fireChannelReadComplete();
        }
    }

    @Override
    @SuppressWarnings("deprecation") // the handler of an inbound error is this method
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        // The decoder above wraps what is thrown in it, and mistakes of ours are no news of the peer.
        boolean ours = cause.getCause() instanceof RuntimeException || cause.getCause() instanceof Error;
        if (cause instanceof IOException || (cause instanceof DecoderException && !ours)) {
            LOG.debug("connection lost: peer={} why={}", connection.peer(), why(cause));
            ctx.close();
        } else {
            LOG.error("a connection ends because of a mistake of ours: peer={}", connection.peer(), cause);
            end(End.INTERNAL_ERROR);
        }
    }

    private static @Nullable String why(Throwable cause) {
        return cause.getMessage();
    }
}
