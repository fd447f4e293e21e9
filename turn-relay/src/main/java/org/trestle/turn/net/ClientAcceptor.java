package org.trestle.turn.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollSocketChannel;

/** Accepts the connections of a listening channel and registers them on the same event loop. */
final class ClientAcceptor extends ChannelInboundHandlerAdapter {
    private final RelayEventLoop loop;

    ClientAcceptor(RelayEventLoop loop) {
        this.loop = loop;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        EpollSocketChannel channel = (EpollSocketChannel) message;
        channel.pipeline().addLast(new ChannelInitializer<EpollSocketChannel>() {
            @Override
            protected void initChannel(EpollSocketChannel accepted) {
                loop.accepted(accepted);
            }
        });
        ((EventLoop) loop.executor()).register(channel);
    }
}
