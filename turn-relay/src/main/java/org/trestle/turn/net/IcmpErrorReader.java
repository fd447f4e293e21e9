package org.trestle.turn.net;

import io.netty.channel.epoll.LinuxSocket;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Reads the ICMP errors about the datagrams that one socket has sent (RFC 8656 section 11.5). A peer or a host on the
 * path can trigger them, so they are rate limited: after {@link #MAX_ERRORS_PER_SECOND} errors in one second, the kernel's error queue
 * is disabled for a second. Must be called only on the event loop.
 */
final class IcmpErrorReader {
    /** The maximum number of errors processed per second for one relayed address. */
    static final int MAX_ERRORS_PER_SECOND = 10;

    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final DatagramBatcher loop;
    private final LinuxSocket socket;
    private final boolean ipv6;
    private final UdpSocket.Receiver receiver;
    private long secondBegan;
    private int seen;
    private boolean paused;

    private IcmpErrorReader(DatagramBatcher loop, LinuxSocket socket, boolean ipv6, UdpSocket.Receiver receiver) {
        this.loop = loop;
        this.socket = socket;
        this.ipv6 = ipv6;
        this.receiver = receiver;
    }

    /** Enables the kernel's error queue for {@code socket}. */
    static IcmpErrorReader of(DatagramBatcher loop, LinuxSocket socket, boolean ipv6, UdpSocket.Receiver receiver)
            throws IOException {
        IcmpErrorQueue.setEnabled(socket, ipv6, true);
        return new IcmpErrorReader(loop, socket, ipv6, receiver);
    }

    /** Passes the queued errors to the receiver. */
    void read() {
        IcmpErrorQueue queue = loop.errors();
        while (!paused && socket.isOpen() && queue.next(socket.intValue())) {
            loop.counters().add(NetCounters.Count.ICMP_ERRORS, 1);
            IcmpErrorQueue.Icmp icmp = queue.icmp();
            if (icmp != null) {
                receiver.failed(icmp.peer(), icmp.type(), icmp.code(), icmp.data());
            }
            count();
        }
    }

    private void count() {
        long now = System.nanoTime();
        if (seen == 0 || now - secondBegan >= SECOND) {
            secondBegan = now;
            seen = 0;
        }
        if (++seen >= MAX_ERRORS_PER_SECOND) {
            loop.counters().add(NetCounters.Count.ICMP_PAUSED, 1);
            setEnabled(false);
            loop.executor().schedule(() -> setEnabled(true), 1, TimeUnit.SECONDS);
        }
    }

    private void setEnabled(boolean on) {
        if (!socket.isOpen()) {
            return;
        }
        try {
            IcmpErrorQueue.setEnabled(socket, ipv6, on);
            paused = !on;
            seen = 0;
        } catch (IOException e) {
            // The socket option could not be changed, so treat the ICMP error queue as disabled. This should not
            // happen, because the kernel accepted the same option when the socket was opened. At worst, clients receive
            // no further ICMP errors.
            paused = true;
        }
    }
}
