package org.trestle.xmpp.stream.transport;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Moves a connection to another event loop. */
public final class ChannelEventLoopMover {
    private ChannelEventLoopMover() {}

    /**
     * Moves the channel to {@code target}. The stage completes on the new loop, even if the connection is lost in the
     * meantime. Nothing is read or written until then.
     */
    public static CompletionStage<Void> of(Channel channel, EventLoop target) {
        CompletableFuture<Void> moved = new CompletableFuture<>();
        // The move runs after the tasks that are already queued for the connection.
        channel.eventLoop()
                .execute(() -> channel.deregister()
                        .addListener(left -> target.register(channel)
                                .addListener(ignored -> target.execute(() -> moved.complete(null)))));
        return moved;
    }
}
