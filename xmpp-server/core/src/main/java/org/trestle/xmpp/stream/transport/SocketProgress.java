package org.trestle.xmpp.stream.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import java.time.Duration;

/**
 * Asks the kernel whether the peer of a socket is accepting data. The socket's buffer can hold minutes of output for a
 * slow reader, so the writability of the channel does not tell a slow peer from a stalled one.
 */
public final class SocketProgress {
    /** A segment that was retransmitted this often in a row indicates an unreachable peer, not ordinary loss. */
    private static final int MAX_RETRANSMISSIONS = 3;

    private static final long MAX_UNSENT_BYTES = 32 * 1024;

    private SocketProgress() {}

    /** Limits the output that waits in the kernel, on Linux, so that the channel's writability follows the peer's progress. */
    public static void limitUnsentBytes(Channel channel) {
        if (channel.isOpen()) {
            channel.config().setOption(EpollChannelOption.TCP_NOTSENT_LOWAT, MAX_UNSENT_BYTES);
        }
    }

    /**
     * Returns whether the kernel has sent data within this period to a peer that is reachable. It sends nothing while the
     * peer's receive window is closed. Returns false if the platform cannot tell.
     */
    public static boolean hasSentWithin(Channel channel, Duration period) {
        if (!(channel instanceof EpollSocketChannel socket)) {
            return false;
        }
        try {
            EpollTcpInfo info = socket.tcpInfo();
            return info.lastDataSent() < period.toMillis() && info.retransmits() < MAX_RETRANSMISSIONS;
        } catch (ChannelException closed) {
            return false;
        }
    }
}
