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
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.PortCounters.End;

/**
 * Detects the protocol of a connection from its first bytes: a PROXY header (from configured proxies), TLS, or the
 * protocol of a service. It then hands the connection and the buffered bytes over to that service.
 */
final class ProtocolDetector extends ByteToMessageDecoder {
    private static final Logger LOG = LoggerFactory.getLogger(ProtocolDetector.class);

    /** A fatal alert, no_application_protocol (RFC 7301 3.2), in a record of its own. */
    private static final byte[] NO_APPLICATION_PROTOCOL = {0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x78};

    private final PendingConnection connection;
    private final boolean encrypted;
    private Phase phase = Phase.LISTENING;

    private enum Phase {
        LISTENING,
        /** Input is buffered for the service that takes over the connection. */
        HANDING_OVER,
        /** Protocol detection has ended, and any further input is discarded. */
        OVER
    }

    /** @param encrypted whether the input has already been decrypted */
    ProtocolDetector(PendingConnection connection, boolean encrypted) {
        this.connection = connection;
        this.encrypted = encrypted;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (phase == Phase.OVER) {
            in.skipBytes(in.readableBytes());
            return;
        }
        if (phase == Phase.HANDING_OVER || !ctx.channel().isActive() || (connection.awaitsHeader() && !proxy(in))) {
            return;
        }
        if (!encrypted && in.isReadable() && in.getUnsignedByte(in.readerIndex()) == ClientHello.HANDSHAKE) {
            hello(ctx, in);
            return;
        }
        SharedPortProtocolSelector services = connection.portState().services();
        SharedPortProtocol service = in.isReadable() ? services.forFirstBytes(in) : null;
        if (service != null) {
            handOver(ctx, service);
        } else if (!services.undecided(in)) {
            end(End.UNKNOWN);
        }
    }

    /** Processes the PROXY header. Returns whether detection can continue with the bytes that follow. */
    private boolean proxy(ByteBuf in) {
        ProxyProtocol.Result result = connection.portState().proxies().read(in, connection.peer());
        if (result instanceof ProxyProtocol.Identified identified) {
            if (connection.identify(identified.peer())) {
                return true;
            }
            phase = Phase.OVER;
        } else if (result instanceof ProxyProtocol.Rejected) {
            end(End.PROXY_REFUSED);
        }
        return false;
    }

    private void hello(ChannelHandlerContext ctx, ByteBuf in) {
        ClientHello hello = ClientHello.read(in);
        if (hello == null) {
            return;
        }
        SharedPort.State portState = connection.portState();
        SharedPortProtocol service = portState
                .services()
                .choose(hello, connection.peer().server().getAddress().getHostAddress());
        if (service == null) {
            phase = Phase.OVER;
            connection.end(End.NO_PROTOCOL.tag(), Unpooled.wrappedBuffer(NO_APPLICATION_PROTOCOL));
            return;
        }
        phase = Phase.HANDING_OVER;
        ctx.channel().config().setAutoRead(false);
        connection
                .admitTls()
                .thenAccept(granted -> {
                    if (!granted) {
                        phase = Phase.OVER;
                        connection.refuseTls();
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

    private void startTls(ChannelHandlerContext ctx, SharedPortProtocol service) {
        SharedPort.State portState = connection.portState();
        SslHandler handler = service.tls().newHandler(ctx.alloc());
        handler.setHandshakeTimeout(portState.limits().decision().toMillis(), TimeUnit.MILLISECONDS);
        ConnectionBufferLimiter guard = ConnectionBufferLimiter.of(ctx.channel());
        ctx.pipeline().addAfter(ctx.name(), null, guard.watch(new ProtocolDetector(connection, true)));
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
        SharedPortProtocol service =
                connection.portState().services().forProtocol(tls == null ? null : tls.applicationProtocol());
        if (service != null) {
            handOver(ctx, service);
        }
    }

    /**
     * Passes the connection to a service. Reading is suspended until the service is ready, so little input is buffered
     * here.
     */
    private void handOver(ChannelHandlerContext ctx, SharedPortProtocol service) {
        phase = Phase.HANDING_OVER;
        Channel channel = ctx.channel();
        channel.config().setAutoRead(false);
        if (service.limitsItsBuffers() && channel.pipeline().get(ConnectionBufferLimiter.class) != null) {
            channel.pipeline().remove(ConnectionBufferLimiter.class);
        }
        CompletionStage<Void> takeover =
                service.takeOver(channel, new SharedPortProtocol.Caller(encrypted, connection.peer()));
        if (takeover == null) {
            phase = Phase.OVER;
            connection.end(service.unavailableTag(), Unpooled.EMPTY_BUFFER);
            return;
        }
        connection.portState().counters().count(service.name());
        if (channel.eventLoop().inEventLoop() && takeover.toCompletableFuture().isDone()) {
            handedOver(channel);
            return;
        }
        takeover.whenComplete((ignored, failed) -> {
            if (failed == null) {
                channel.eventLoop().execute(() -> handedOver(channel));
            } else {
                LOG.debug("service {} failed to take over a connection: {}", service.name(), failed.toString());
                channel.close();
            }
        });
    }

    private void handedOver(Channel channel) {
        connection.decided();
        if (channel.pipeline().context(this) != null) {
            // Enable reading before this handler is removed. The removal passes the buffered bytes to the service,
            // which may then disable reading again.
            channel.config().setAutoRead(true);
            channel.pipeline().remove(this);
        }
    }

    private void end(End reason) {
        phase = Phase.OVER;
        connection.end(reason);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        if (phase == Phase.LISTENING) {
            super.channelReadComplete(ctx);
        } else {
            // Pass the event on directly. The superclass, ByteToMessageDecoder, would read more input because no
            // message has been decoded, but protocol detection needs no more input.
            ctx.fireChannelReadComplete();
        }
    }

    @Override
    @SuppressWarnings("deprecation") // The deprecation does not apply to inbound handlers such as this one.
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        // ByteToMessageDecoder wraps every exception in a DecoderException, so only the cause shows whether this is an
        // internal error or invalid input.
        boolean internal = cause.getCause() instanceof RuntimeException || cause.getCause() instanceof Error;
        if (cause instanceof IOException || (cause instanceof DecoderException && !internal)) {
            LOG.debug("connection lost: peer={} why={}", connection.peer(), reason(cause));
            ctx.close();
        } else {
            LOG.error("closing a connection: internal error: peer={}", connection.peer(), cause);
            end(End.INTERNAL_ERROR);
        }
    }

    private static @Nullable String reason(Throwable cause) {
        return cause.getMessage();
    }
}
