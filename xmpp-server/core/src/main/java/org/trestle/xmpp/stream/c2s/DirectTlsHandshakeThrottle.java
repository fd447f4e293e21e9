package org.trestle.xmpp.stream.c2s;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.net.TlsRefusal;

/**
 * Delays the ClientHello of a direct TLS connection (XEP-0368) until the node's limit on concurrent handshakes admits
 * it. A connection that starts in plaintext is instead subject to that limit when its stream header arrives.
 */
final class DirectTlsHandshakeThrottle extends ChannelInboundHandlerAdapter {
    private final Supplier<CompletionStage<Boolean>> request;
    private @Nullable ByteBuf held;

    DirectTlsHandshakeThrottle(Supplier<CompletionStage<Boolean>> request) {
        this.request = request;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (held != null) {
            // More input can arrive although reading is disabled, because netty drains the socket of a peer that has
            // shut down its output.
            in.release();
            context.close();
        } else if (!in.isReadable()) {
            in.release();
        } else if (in.getByte(in.readerIndex()) != TlsRefusal.HANDSHAKE_RECORD) {
            context.pipeline().remove(this);
            context.fireChannelRead(in);
        } else {
            held = in;
            // Whatever closes the connection during the wait must reset it.
            context.channel().config().setOption(ChannelOption.SO_LINGER, 0);
            context.channel().config().setAutoRead(false);
            request.get().thenAccept(granted -> decided(context, granted));
        }
    }

    private void decided(ChannelHandlerContext context, boolean granted) {
        ByteBuf hello = held;
        if (hello == null || !context.channel().isOpen()) {
            return;
        }
        if (!granted) {
            TlsRefusal.reset(context.channel());
            return;
        }
        held = null;
        context.channel().config().setOption(ChannelOption.SO_LINGER, -1);
        context.channel().config().setAutoRead(true);
        context.pipeline().remove(this);
        context.fireChannelRead(hello);
        context.fireChannelReadComplete();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (held != null) {
            held.release();
            held = null;
        }
    }
}
