package org.trestle.deploy.simulation.runtime;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelId;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** A netty channel on a {@link SimSocket}. A write completes when the socket's send buffer has taken it. */
public final class SimChannel extends AbstractChannel implements SimSocket.Reader {
    private static final List<String> FENCING_CAUSES =
            List.of("has lost quorum", "declared this node lost", "the disk of this node has stalled");

    private static final ChannelMetadata METADATA = new ChannelMetadata(false);
    private static final byte[] END = new byte[0];

    private record Id(int number) implements ChannelId {
        @Override
        public String asShortText() {
            return Integer.toString(number);
        }

        @Override
        public String asLongText() {
            return asShortText();
        }

        @Override
        public int compareTo(ChannelId other) {
            return Integer.compare(number, ((Id) other).number);
        }
    }

    private final ChannelConfig config = new DefaultChannelConfig(this).setAllocator(Substitutes.ALLOCATOR);
    private final SimSocket socket;
    private final InetSocketAddress address;
    private final Queue<byte[]> input = new ArrayDeque<>();
    private boolean open = true;
    private boolean awaitsRoom;

    /** When the peer has closed, netty's epoll transport reads the rest of the input even if reading is paused. */
    private boolean hasPeerClosed;

    /** Whether a fenced node has ended the stream. It discards further input, so it gets no copy of those stanzas. */
    private boolean isFenced;

    public SimChannel(SimSocket socket) {
        super(null, new Id(World.current().nextIdentity()));
        this.socket = socket;
        this.address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1 + hashCode() % 65_535);
        socket.reader(this);
    }

    @Override
    public void read(byte[] bytes) {
        input.add(bytes);
        doBeginRead();
    }

    @Override
    public void closed() {
        hasPeerClosed = true;
        read(END);
    }

    @Override
    public boolean consumesLater() {
        return true;
    }

    @Override
    public void writable() {
        if (awaitsRoom && open) {
            ((SimLoop) eventLoop()).receive(this::continueWriting);
        }
    }

    private void continueWriting() {
        if (isRegistered() && eventLoop().inEventLoop()) {
            awaitsRoom = false;
            ((SimUnsafe) unsafe()).writeFlushed();
        } else {
            World.current().after(1, 1, this::writable); // The channel is moving to another event loop.
        }
    }

    @Override
    protected void doBeginRead() {
        if (isRegistered() && !input.isEmpty()) {
            ((SimLoop) eventLoop()).receive(this::readInput);
        }
    }

    private void readInput() {
        if (!isRegistered() || !eventLoop().inEventLoop()) {
            return; // The channel is moving to another event loop, which reads when it has registered the channel.
        }
        boolean hasRead = false;
        while (open && (config.isAutoRead() || hasPeerClosed) && !input.isEmpty()) {
            byte[] bytes = input.remove();
            if (bytes == END) {
                pipeline().fireChannelReadComplete();
                unsafe().close(voidPromise());
                return;
            }
            hasRead = true;
            socket.consume(bytes.length);
            if (!isFenced) {
                World.current()
                        .copies()
                        .record(
                                StanzaCopies.Way.READ,
                                ((SimLoop) eventLoop()).host().name(),
                                bytes);
            }
            pipeline().fireChannelRead(Unpooled.wrappedBuffer(bytes));
        }
        if (hasRead) {
            pipeline().fireChannelReadComplete();
        }
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer output) {
        for (Object next = output.current(); next != null; next = output.current()) {
            if (((ByteBuf) next).isReadable()) {
                if (!socket.isWritable()) {
                    awaitsRoom = true;
                    return;
                }
                byte[] bytes = ByteBufUtil.getBytes((ByteBuf) next);
                socket.write(bytes);
            }
            output.remove();
        }
    }

    /** The end of the stream may wait behind the backlog of a slow reader, but the node discards its input at once. */
    @Override
    protected Object filterOutboundMessage(Object message) {
        String text = ((ByteBuf) message).toString(StandardCharsets.ISO_8859_1);
        isFenced |= text.endsWith("</stream:stream>") && FENCING_CAUSES.stream().anyMatch(text::contains);
        return message;
    }

    @Override
    protected void doClose() {
        open = false;
        socket.close();
    }

    @Override
    protected void doDisconnect() {
        doClose();
    }

    @Override
    protected void doBind(SocketAddress local) {
        throw new UnsupportedOperationException("the channel is connected already");
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new SimUnsafe();
    }

    private final class SimUnsafe extends AbstractUnsafe {
        @Override
        public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
            promise.setFailure(new UnsupportedOperationException("the channel is connected already"));
        }

        /** Continues with the output that was flushed before, and leaves the rest in the queue. */
        void writeFlushed() {
            flush0();
        }
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return loop instanceof SimLoop;
    }

    @Override
    protected SocketAddress localAddress0() {
        return address;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return address;
    }

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean isActive() {
        return open;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }
}
