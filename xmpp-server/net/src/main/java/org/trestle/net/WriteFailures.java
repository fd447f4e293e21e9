package org.trestle.net;

import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import java.io.IOException;
import java.nio.channels.NotYetConnectedException;

/**
 * Keeps a failed write from discarding a socket's input. A peer that has sent its last bytes and closed answers further output with
 * a reset. The kernel still has those bytes, but netty would close the socket without reading them.
 */
public final class WriteFailures {
    private WriteFailures() {}

    /** Leaves the socket open after a failed write, until a read reaches the end of its input. */
    public static void keepReading(Channel channel) {
        if (channel instanceof SocketChannel) {
            channel.config().setAutoClose(false);
        }
    }

    /** Returns whether the socket is open only for its remaining input. */
    public static boolean isOnlyReading(Channel channel) {
        return channel.isActive() && channel.unsafe().outboundBuffer() == null;
    }

    /** Returns whether an exception only reports that the output has ended, so that a handler must not close the socket for it. */
    public static boolean isExpected(Channel channel, Throwable cause) {
        return isOnlyReading(channel) && (cause instanceof IOException || cause instanceof NotYetConnectedException);
    }
}
