package org.trestle.turn.net;

import io.netty.channel.unix.Buffer;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/**
 * Reads the ICMP errors that the kernel queues for a socket with IP_RECVERR. This needs recvmsg with MSG_ERRQUEUE, the
 * one system call that netty lacks. Each event loop has one instance, which must be called only on that loop.
 */
final class IcmpErrorQueue {
    private static final int MSG_ERRQUEUE = 0x2000;
    private static final int MSG_DONTWAIT = 0x40;
    private static final int AF_INET = 2;
    private static final int AF_INET6 = 10;
    private static final int SOL_IP = 0;
    private static final int IP_RECVERR = 11;
    private static final int SOL_IPV6 = 41;
    private static final int IPV6_RECVERR = 25;
    private static final int ORIGIN_ICMP = 2;
    private static final int ORIGIN_ICMP6 = 3;

    // The following constants describe the layout of the native memory block that is passed to recvmsg. The block holds
    // a struct msghdr, then a sockaddr (at offset NAME), the control messages (CONTROL), a struct iovec (IOVEC) and the
    // data buffer (DATA).
    private static final int NAME = 64;
    private static final int NAME_BYTES = 28;
    private static final int CONTROL = 96;
    private static final int CONTROL_BYTES = 256;
    private static final int IOVEC = CONTROL + CONTROL_BYTES;
    private static final int DATA = IOVEC + 16;
    private static final int DATA_BYTES = 16;
    private static final int CONTROL_HEADER = 16;

    private final ByteBuffer memory =
            ByteBuffer.allocateDirect(DATA + DATA_BYTES).order(ByteOrder.nativeOrder());
    private final long address = Buffer.memoryAddress(memory);

    private final MemorySegment message = MemorySegment.ofBuffer(memory);

    /**
     * An ICMP error that a router or the peer's host sent about a datagram.
     *
     * @param peer the destination of the datagram
     * @param type the ICMP type for an IPv4 peer, or the ICMPv6 type for an IPv6 peer
     * @param data the next hop's MTU if the datagram was too big, otherwise 0
     */
    record Icmp(TransportAddress peer, int type, int code, int data) {}

    /**
     * Removes one entry from the error queue of a socket.
     *
     * @return false if the queue was empty
     */
    boolean next(int fd) {
        memory.putLong(0, address + NAME);
        memory.putInt(8, NAME_BYTES);
        memory.putLong(16, address + IOVEC);
        memory.putLong(24, 1);
        memory.putLong(32, address + CONTROL);
        memory.putLong(40, CONTROL_BYTES);
        memory.putInt(48, 0);
        memory.putLong(IOVEC, address + DATA);
        memory.putLong(IOVEC + 8, DATA_BYTES);
        return CLibrary.recvmsg(fd, message, MSG_ERRQUEUE | MSG_DONTWAIT) >= 0;
    }

    /** Returns the entry that {@link #next} read, or null if it is not an ICMP error, for example a local error. */
    @Nullable
    Icmp icmp() {
        long end = CONTROL + Math.min(CONTROL_BYTES, memory.getLong(40));
        int at = CONTROL;
        while (at + CONTROL_HEADER + 16 <= end) {
            long length = memory.getLong(at);
            int level = memory.getInt(at + 8);
            int type = memory.getInt(at + 12);
            if ((level == SOL_IP && type == IP_RECVERR) || (level == SOL_IPV6 && type == IPV6_RECVERR)) {
                return icmp(at + CONTROL_HEADER);
            }
            if (length < CONTROL_HEADER) {
                return null;
            }
            at += (int) Math.min(CONTROL_BYTES, (length + 7) & ~7L);
        }
        return null;
    }

    /** Parses the struct sock_extended_err at offset {@code error}. */
    private @Nullable Icmp icmp(int error) {
        int origin = memory.get(error + 4);
        TransportAddress peer = peer();
        if (peer == null || (origin != ORIGIN_ICMP && origin != ORIGIN_ICMP6)) {
            return null;
        }
        int type = memory.get(error + 5) & 0xff;
        int code = memory.get(error + 6) & 0xff;
        boolean tooBig = origin == ORIGIN_ICMP ? type == 3 && code == 4 : type == 2;
        return new Icmp(peer, type, code, tooBig ? memory.getInt(error + 8) : 0);
    }

    private @Nullable TransportAddress peer() {
        int port = (memory.get(NAME + 2) & 0xff) << 8 | (memory.get(NAME + 3) & 0xff);
        int family = memory.getShort(NAME);
        if (family == AF_INET) {
            byte[] ip = new byte[4];
            memory.get(NAME + 4, ip);
            return new TransportAddress(DatagramBatcher.high(ip, 4), DatagramBatcher.low(ip, 4), port);
        }
        if (family == AF_INET6) {
            byte[] ip = new byte[16];
            memory.get(NAME + 8, ip);
            return new TransportAddress(DatagramBatcher.high(ip, 16), DatagramBatcher.low(ip, 16), port);
        }
        return null;
    }

    /** Enables or disables the error queue of a socket. Disabling it discards the queued errors. */
    static void setEnabled(io.netty.channel.epoll.LinuxSocket socket, boolean ipv6, boolean on)
            throws java.io.IOException {
        socket.setIntOpt(ipv6 ? SOL_IPV6 : SOL_IP, ipv6 ? IPV6_RECVERR : IP_RECVERR, on ? 1 : 0);
    }
}
