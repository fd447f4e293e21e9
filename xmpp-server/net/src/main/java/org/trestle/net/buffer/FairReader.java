package org.trestle.net.buffer;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.IoHandle;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.epoll.EpollIoEvent;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.AttributeKey;
import io.netty.util.UncheckedBooleanSupplier;
import org.trestle.base.budget.Principal;
import org.trestle.base.loop.WorkShare;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Reads a socket only while its {@link WorkShare} may work, and charges the handling of the input, including TLS. Deferred input
 * stays in the socket, and so does the end of the input. The other handlers therefore see only a peer whose bytes arrive later, and
 * keep their own control over {@code autoRead}. Confined to the connection's event loop.
 */
public final class FairReader extends ChannelDuplexHandler {
    private static final AttributeKey<WorkShare> SHARE = AttributeKey.valueOf(FairReader.class, "share");
    private static final AttributeKey<Boolean> END_DEFERRED = AttributeKey.valueOf(FairReader.class, "end-deferred");

    /** In all later states of Linux, the peer has closed or reset the connection. */
    private static final int TCP_FIN_WAIT2 = 5;

    private static final EpollIoEvent READABLE = () -> EpollIoOps.EPOLLIN;

    private final SocketChannel socket;
    private final WorkShare share;

    /** Whether a read waits for its turn. The socket is not polled meanwhile. */
    private boolean deferred;

    private boolean hasRead;

    private FairReader(SocketChannel socket) {
        this.socket = socket;
        this.share = shareOf(socket);
    }

    /** Schedules the reads of a socket that has not read yet, and that has its final allocator. A second call has no effect. */
    public static void install(Channel channel) {
        if (channel instanceof SocketChannel socket && channel.pipeline().get(FairReader.class) == null) {
            FairReader reader = new FairReader(socket);
            RecvByteBufAllocator usual = channel.config().getRecvByteBufAllocator();
            channel.config().setRecvByteBufAllocator(() -> reader.new DeferringHandle(usual));
            channel.pipeline().addFirst(reader);
        }
    }

    /** Returns the channel's share, which is at first charged to the network of the socket's peer. */
    public static WorkShare shareOf(Channel channel) {
        WorkShare share = channel.attr(SHARE).get();
        if (share == null) {
            share = new WorkShare(
                    channel::eventLoop, () -> ConnectionPeer.of(channel).unauthenticated());
            channel.attr(SHARE).set(share);
        }
        return share;
    }

    /** Charges the channel to a client that is only known by its network, but has come further than a new connection. */
    public static void chargeAsAnonymous(Channel channel, ConnectionPeer client) {
        shareOf(channel).chargeTo(() -> Principal.anonymous("", client.network()));
    }

    /** Returns whether the peer has ended the connection behind input that has had to wait for a turn. Thread-safe. */
    public static boolean isEndDeferred(Channel channel) {
        return channel.hasAttr(END_DEFERRED);
    }

    /** Adds a handler in front of all others except this one, so that its time is charged too. */
    public static void addFirstHandler(ChannelPipeline pipeline, String name, ChannelHandler handler) {
        ChannelHandlerContext reader = pipeline.context(FairReader.class);
        if (reader == null) {
            pipeline.addFirst(name, handler);
        } else {
            pipeline.addAfter(reader.name(), name, handler);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        hasRead = true;
        share.charge(() -> context.fireChannelRead(message));
    }

    /** A decoder would answer a deferred read, which has produced nothing, with a request that defeats the backpressure. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        boolean isEmptyDeferral = deferred && !hasRead;
        hasRead = false;
        if (!isEmptyDeferral) {
            context.fireChannelReadComplete();
        }
    }

    /** The read in the turn serves the requests that are dropped here. */
    @Override
    public void read(ChannelHandlerContext context) {
        if (!deferred) {
            context.read();
        }
    }

    /** Called before each read. Returns whether it must take nothing from the socket. */
    private boolean defersRead() {
        if (!deferred && (share.isWaiting() || !share.mayWork())) {
            deferred = true;
            // Turning autoRead off stops the polling. Turning it on only requests a read, which this handler withholds.
            ChannelConfig config = socket.config();
            boolean autoRead = config.isAutoRead();
            config.setAutoRead(!autoRead).setAutoRead(autoRead);
            share.awaitTurn(this::readInTurn);
        }
        if (deferred && socket instanceof EpollSocketChannel epoll && !isEndDeferred(epoll) && hasPeerLeft(epoll)) {
            socket.attr(END_DEFERRED).set(true);
            // Netty stops watching for the end once it has seen it. Without another flag, it would then remove a
            // paused socket from epoll for good.
            HangUpBackpressure.makeEdgeTriggered(epoll);
        }
        return deferred;
    }

    private static boolean hasPeerLeft(EpollSocketChannel socket) {
        return socket.isOpen() && socket.tcpInfo().state() > TCP_FIN_WAIT2;
    }

    /** Reads even if {@code autoRead} is off, because netty reports only once that the peer has closed the connection. */
    private void readInTurn() {
        deferred = false;
        if (!socket.isActive() || !socket.isRegistered() || socket.isInputShutdown()) {
            return;
        }
        if (socket.unsafe() instanceof AbstractNioChannel.NioUnsafe nio) {
            nio.read();
        } else {
            ((IoHandle) socket.unsafe()).handle(null, READABLE);
        }
    }

    @SuppressWarnings("deprecation") // Netty's own signatures use the deprecated Handle.
    private final class DeferringHandle extends RecvByteBufAllocator.DelegatingHandle
            implements RecvByteBufAllocator.ExtendedHandle {
        private boolean isSkipping;

        DeferringHandle(RecvByteBufAllocator usual) {
            super(usual.newHandle());
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            isSkipping = defersRead();
            return isSkipping ? allocator.ioBuffer(1, 1).setIndex(1, 1) : super.allocate(allocator);
        }

        /** Netty would take the result of a read into a full buffer for the end of the input. */
        @Override
        public void lastBytesRead(int bytes) {
            super.lastBytesRead(isSkipping ? 0 : bytes);
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier mayHaveMore) {
            return ((RecvByteBufAllocator.ExtendedHandle) delegate()).continueReading(mayHaveMore);
        }
    }
}
