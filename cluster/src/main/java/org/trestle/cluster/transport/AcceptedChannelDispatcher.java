package org.trestle.cluster.transport;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;

/** Moves an accepted connection from the acceptor's event loop to a loop of the control plane or the data plane. */
final class AcceptedChannelDispatcher {
    private AcceptedChannelDispatcher() {}

    /** Runs {@code arrived} on {@code target} once the channel is registered there, or has failed to register. */
    static void move(Channel channel, EventLoop target, Runnable arrived) {
        // Deregister the channel in a separate task, so that the read in progress finishes on the old event loop first.
        channel.eventLoop()
                .execute(() -> channel.deregister()
                        .addListener(
                                left -> target.register(channel).addListener(registered -> target.execute(arrived))));
    }
}
