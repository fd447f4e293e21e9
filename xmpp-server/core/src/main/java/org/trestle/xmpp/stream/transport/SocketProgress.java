package org.trestle.xmpp.stream.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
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

    private SocketProgress() {}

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
