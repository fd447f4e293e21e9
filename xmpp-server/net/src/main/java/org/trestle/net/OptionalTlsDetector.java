package org.trestle.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Lets one port serve both TLS and a plaintext protocol. The first byte decides: 0x16 starts a TLS handshake (RFC 8446
 * 5.1) and never starts text.
 */
public final class OptionalTlsDetector extends ChannelInboundHandlerAdapter {

    private final Supplier<SslHandler> tls;
    private final Consumer<ChannelHandlerContext> plain;

    /** @param plain called for a plaintext connection, before its first byte is passed on */
    public OptionalTlsDetector(Supplier<SslHandler> tls, Consumer<ChannelHandlerContext> plain) {
        this.tls = tls;
        this.plain = plain;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof ByteBuf in && !in.isReadable()) {
            in.release();
            return;
        }
        if (message instanceof ByteBuf in && in.getByte(in.readerIndex()) == TlsRefusal.HANDSHAKE_RECORD) {
            context.pipeline().addAfter(context.name(), "tls", tls.get());
            context.pipeline().remove(this);
        } else {
            context.pipeline().remove(this);
            plain.accept(context);
        }
        context.fireChannelRead(message);
    }
}
