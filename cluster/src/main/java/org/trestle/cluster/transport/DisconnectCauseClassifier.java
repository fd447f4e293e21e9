package org.trestle.cluster.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslCloseCompletionEvent;

/**
 * Classifies how a connection ended. A node that closes it sends a TLS close_notify first. A rejecting firewall or a
 * dead path resets it. When a process exits for any reason, the kernel closes its sockets, so the stream ends without
 * close_notify. Confined to the connection's event loop.
 */
final class DisconnectCauseClassifier {
    private boolean announced;
    private boolean failed;
    private boolean over;

    /**
     * Enables half-closure on the channel, so that a normal end of stream can be told apart from a connection failure.
     * The caller must then pass pipeline events to {@link #event}, and close the channel when that method returns true.
     */
    static void watch(Channel channel) {
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    }

    /** Processes a pipeline event. Returns true if the peer has ended its stream and the connection must be closed. */
    boolean event(Object event) {
        if (event instanceof SslCloseCompletionEvent close) {
            announced |= close.isSuccess();
        } else if (event == ChannelInputShutdownEvent.INSTANCE) {
            over = true;
            return true;
        }
        return false;
    }

    /** Records a reset or another error on the connection. */
    void failed() {
        failed = true;
    }

    /** Returns whether the way in which this connection ended indicates that the remote process exited. */
    boolean indicatesProcessExit() {
        return over && !announced && !failed;
    }
}
