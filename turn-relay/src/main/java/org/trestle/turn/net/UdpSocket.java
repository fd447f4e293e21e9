package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoEvent;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.epoll.LinuxSocket;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/** A UDP socket that receives and sends in batches. Must be called only on its event loop. */
@SuppressWarnings("ReferenceEquality") // The reused receive buffer is deliberately compared by identity.
public final class UdpSocket implements EpollIoHandle {

    /** Receives the datagrams and errors of a socket. */
    public interface Receiver {
        /**
         * Handles a datagram. It consists of the readable bytes of {@code view}, which remain valid until the end of
         * the loop iteration. The view is reused for all datagrams and must not be retained; releasing it has no
         * effect.
         */
        void received(ByteBuf view, long high, long low, int port);

        /**
         * Handles an ICMP error about a datagram that was sent to {@code peer}.
         *
         * @param data the next hop's MTU if the datagram was too big, otherwise 0
         */
        default void failed(TransportAddress peer, int type, int code, int data) {}
    }

    private static final int SOL_IP = 0;
    private static final int IP_MTU_DISCOVER = 10;
    private static final int SOL_IPV6 = 41;
    private static final int PMTUDISC_WANT = 1;
    private static final int PMTUDISC_PROBE = 3;
    private static final int PMTUDISC_OMIT = 5;
    private static final int IPV6_V6ONLY = 26;

    private final DatagramBatcher loop;
    private final LinuxSocket socket;
    private final boolean ipv6;
    private final ByteBuf view;
    private final UdpSocketReader reader;
    private final @Nullable IcmpErrorReader errors;
    private @Nullable IoRegistration registration;
    private int first = DatagramSendQueue.NONE;
    private int last = DatagramSendQueue.NONE;
    private final UdpGsoPolicy runs;
    private int discovery = PMTUDISC_WANT;
    private boolean closed;

    private UdpSocket(DatagramBatcher loop, LinuxSocket socket, Options options, boolean ipv6, Receiver receiver)
            throws IOException {
        this.loop = loop;
        this.socket = socket;
        this.ipv6 = ipv6;
        this.runs = new UdpGsoPolicy(options.runs());
        this.view = loop.memory().bytes();
        this.reader = new UdpSocketReader(loop, socket, ipv6, options, receiver);
        if (!ipv6) {
            clearDontFragment();
        }
        this.errors = options.errors() ? IcmpErrorReader.of(loop, socket, ipv6, receiver) : null;
    }

    /**
     * The options of a socket.
     *
     * @param shared whether other event loops listen on the same address (SO_REUSEPORT)
     * @param headroom whether each datagram needs writable bytes in front of it
     * @param runs whether datagrams of equal size may be sent and received as one message (UDP_SEGMENT and UDP_GRO)
     * @param errors whether the receiver is notified of ICMP errors
     * @param buffer the kernel buffer size for each direction, in bytes; 0 for the kernel's default
     */
    public record Options(boolean shared, boolean headroom, boolean runs, boolean errors, int buffer) {}

    /** Opens and binds a socket and starts receiving. */
    public static UdpSocket open(DatagramBatcher loop, InetSocketAddress local, Options options, Receiver receiver)
            throws IOException {
        boolean ipv6 = local.getAddress() instanceof Inet6Address;
        LinuxSocket socket = SocketCreation.checked(
                () -> LinuxSocket.newSocketDgram(ipv6 ? SocketProtocolFamily.INET6 : SocketProtocolFamily.INET));
        UdpSocket opened;
        try {
            if (ipv6) {
                socket.setIntOpt(SOL_IPV6, IPV6_V6ONLY, 1);
            }
            if (options.shared()) {
                socket.setReusePort(true);
            }
            if (options.buffer() > 0) {
                socket.setReceiveBufferSize(options.buffer());
                socket.setSendBufferSize(options.buffer());
            }
            socket.bind(local);
            opened = new UdpSocket(loop, socket, options, ipv6, receiver);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
        loop.executor().register(opened).addListener(done -> {
            if (done.isSuccess()) {
                opened.registration = (IoRegistration) done.getNow();
                opened.registration.submit(EpollIoOps.EPOLLIN);
            }
        });
        return opened;
    }

    public InetSocketAddress localAddress() {
        return socket.localAddress();
    }

    IoEventLoop executor() {
        return loop.executor();
    }

    int number() {
        return socket.intValue();
    }

    boolean ipv6() {
        return ipv6;
    }

    /** Returns the policy for sending with segmentation offload. */
    UdpGsoPolicy runs() {
        return runs;
    }

    /** Returns whether the kernel currently coalesces received datagrams. */
    boolean coalesces() {
        return reader.coalesces();
    }

    /** Returns whether a send can fail with the ICMP error of an earlier datagram. */
    boolean receivesIcmpErrors() {
        return errors != null;
    }

    /** Counts datagrams that the kernel rejected. */
    void dropped(int datagrams) {
        loop.counters().add(NetCounters.Count.DATAGRAMS_NOT_SENT, datagrams);
    }

    /**
     * Sends the readable bytes of {@code datagram} at the end of the loop iteration and then releases it. Data in the
     * loop's packet memory is sent without copying.
     */
    public void send(ByteBuf datagram, long high, long low, int port) {
        if (closed) {
            // Drop the datagram. Another event loop may still send to a client shortly after this socket has closed.
            datagram.release();
            return;
        }
        ByteBuf bytes = datagram.hasMemoryAddress() ? datagram : direct(datagram);
        DatagramSendQueue outbox = loop.outbox();
        if (outbox.isFull()) {
            loop.sendAll();
        }
        int entry = outbox.add(
                bytes.memoryAddress() + bytes.readerIndex(),
                bytes.readableBytes(),
                bytes == view ? null : bytes,
                high,
                low,
                port);
        if (first == DatagramSendQueue.NONE) {
            first = entry;
            loop.dirty(this);
        } else {
            outbox.next[last] = entry;
        }
        last = entry;
    }

    /**
     * Sends an IPv4 datagram immediately with the DF (don't fragment) bit set, even if it exceeds the known path MTU. A
     * router then reports an ICMP error for every oversized datagram, so a client that missed the first error is still
     * notified.
     */
    void sendUnfragmented(ByteBuf datagram, long high, long low, int port) {
        loop.send(this);
        fragment(false);
        send(datagram, high, low, port);
        loop.send(this);
        fragment(true);
    }

    /**
     * Makes the socket send IPv4 datagrams without the DF (don't fragment) bit, so that a path with a smaller MTU does
     * not drop them. RFC 8656 section 15 sets DF only on data that a client sends with DONT-FRAGMENT. IPv6 has no such
     * bit.
     *
     * <p>With IP_PMTUDISC_OMIT, the kernel still reports ICMP errors but ignores the path MTU in them, so an attacker
     * cannot force tiny fragments.
     */
    private void clearDontFragment() {
        try {
            socket.setIntOpt(SOL_IP, IP_MTU_DISCOVER, PMTUDISC_OMIT);
            discovery = PMTUDISC_OMIT;
        } catch (IOException unsupported) {
            discovery = PMTUDISC_WANT;
        }
    }

    /** Returns whether the kernel sets the DF bit on this socket's datagrams. */
    boolean setsDontFragment() throws IOException {
        return !ipv6 && socket.getIntOpt(SOL_IP, IP_MTU_DISCOVER) != PMTUDISC_OMIT;
    }

    private void fragment(boolean allowed) {
        try {
            int discoveryMode = allowed ? discovery : PMTUDISC_PROBE;
            socket.setIntOpt(SOL_IP, IP_MTU_DISCOVER, discoveryMode);
        } catch (IOException e) {
            dropped(1);
        }
    }

    private static ByteBuf direct(ByteBuf heap) {
        ByteBuf copy = PooledByteBufAllocator.DEFAULT.directBuffer(Math.max(1, heap.readableBytes()));
        copy.writeBytes(heap);
        heap.release();
        return copy;
    }

    int takeQueued() {
        int entry = first;
        first = DatagramSendQueue.NONE;
        last = DatagramSendQueue.NONE;
        return entry;
    }

    @Override
    public FileDescriptor fd() {
        return socket;
    }

    @Override
    public void handle(IoRegistration from, IoEvent event) {
        EpollIoOps ops = ((EpollIoEvent) event).ops();
        if (errors != null && ops.contains(EpollIoOps.EPOLLERR)) {
            errors.read();
        }
        if (ops.contains(EpollIoOps.EPOLLIN) || ops.contains(EpollIoOps.EPOLLERR)) {
            reader.read();
        }
    }

    @Override
    public void close() {
        if (!socket.isOpen()) {
            return;
        }
        // Send the queued datagrams first, because another socket may reuse the file descriptor after the close.
        loop.send(this);
        closed = true;
        if (registration != null) {
            registration.cancel();
        }
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
