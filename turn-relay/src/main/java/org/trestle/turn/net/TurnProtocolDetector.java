package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.Transport;

/**
 * Detects whether a connection begins with a PROXY header (required from configured proxies), TLS or TURN, and then
 * replaces itself with the matching handler.
 */
final class TurnProtocolDetector extends ByteToMessageDecoder {

    /** The first byte of a TLS record that carries a handshake. */
    private static final int TLS_HANDSHAKE = 0x16;

    private final RelayEventLoop loop;
    private boolean proxied;
    private boolean encrypted;
    private TransportAddress client;
    private TransportAddress server;

    /**
     * Creates the detector for one new connection.
     *
     * @param proxied whether the connection must begin with a PROXY protocol header
     * @param encrypted whether the connection's TLS has already been terminated, so that this handler sees decrypted
     *     bytes
     */
    TurnProtocolDetector(
            RelayEventLoop loop, TransportAddress client, TransportAddress server, boolean proxied, boolean encrypted) {
        this.loop = loop;
        this.client = client;
        this.server = server;
        this.proxied = proxied;
        this.encrypted = encrypted;
    }

    /**
     * Returns whether the bytes begin like STUN (RFC 8489 section 5), or null if more bytes are needed to decide. This
     * also identifies TURN on shared ports such as 443, because a TURN client's first message is always STUN and never
     * ChannelData.
     */
    static @Nullable Boolean beginsLikeStun(ByteBuf bytes) {
        int at = bytes.readerIndex();
        int available = bytes.readableBytes();
        if (available > 0 && bytes.getByte(at) >> 6 != 0) {
            return false;
        }
        byte[] cookie = {0x21, 0x12, (byte) 0xa4, 0x42};
        for (int i = 4; i < Math.min(8, available); i++) {
            if (bytes.getByte(at + i) != cookie[i - 4]) {
                return false;
            }
        }
        return available < 8 ? null : true;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (proxied && !proxy(ctx, in)) {
            return;
        }
        if (!in.isReadable()) {
            return;
        }
        if (!encrypted && in.getUnsignedByte(in.readerIndex()) == TLS_HANDSHAKE) {
            tls(ctx);
            return;
        }
        Boolean stun = beginsLikeStun(in);
        if (stun != null) {
            if (stun) {
                serve(ctx);
            } else {
                refuse(ctx, NetCounters.Count.NOT_TURN, in);
            }
        }
    }

    private boolean proxy(ChannelHandlerContext ctx, ByteBuf in) {
        ProxyHeader header = ProxyHeader.read(in);
        if (header == null) {
            return false;
        }
        if (header.isInvalid()) {
            refuse(ctx, NetCounters.Count.PROXY_REFUSED, in);
            return false;
        }
        in.skipBytes(header.length());
        proxied = false;
        TransportAddress source = header.source();
        TransportAddress destination = header.destination();
        if (source != null && destination != null) {
            if (!loop.moved(ctx.channel(), client, source)) {
                refuse(ctx, NetCounters.Count.REFUSED_PER_ADDRESS, in);
                return false;
            }
            client = source;
            server = destination;
        }
        return true;
    }

    private void tls(ChannelHandlerContext ctx) {
        TurnTls tls = loop.tls();
        if (tls == null) {
            loop.counters().add(NetCounters.Count.NOT_TURN, 1);
            ctx.close();
            return;
        }
        SslHandler handler = tls.tls().newHandler(ctx.alloc());
        handler.setHandshakeTimeout(loop.limits().handshakeSeconds(), TimeUnit.SECONDS);
        ctx.pipeline().get(ConnectionBufferBudget.Tracker.class).watch(handler);
        ctx.pipeline().addAfter(ctx.name(), null, new TurnProtocolDetector(loop, client, server, false, true));
        ctx.pipeline().addAfter(ctx.name(), null, handler);
        ctx.pipeline().remove(this);
    }

    private void serve(ChannelHandlerContext ctx) {
        FiveTuple tuple = new FiveTuple(client, server, encrypted ? Transport.TLS : Transport.TCP);
        TcpClientTransport leg = new TcpClientTransport(
                tuple, ctx.channel(), loop.datagrams(), loop.limits().writeBufferBytes());
        loop.unauthenticated(leg);
        TurnStreamDecoder stream = new TurnStreamDecoder(loop, loop.relay(), leg);
        ctx.pipeline().get(ConnectionBufferBudget.Tracker.class).watch(stream);
        ctx.pipeline().addAfter(ctx.name(), null, stream);
        ctx.pipeline().remove(this);
    }

    private void refuse(ChannelHandlerContext ctx, NetCounters.Count counter, ByteBuf in) {
        in.skipBytes(in.readableBytes());
        loop.counters().add(counter, 1);
        ctx.close();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslHandshakeCompletionEvent done && !done.isSuccess()) {
            loop.counters().add(NetCounters.Count.HANDSHAKE_FAILED, 1);
            ctx.close();
        }
        ctx.fireUserEventTriggered(event);
    }

    @Override
    @SuppressWarnings("deprecation") // Netty still reports inbound errors through this deprecated method.
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        RelayEventLoop.failed(ctx.channel(), cause);
    }
}
