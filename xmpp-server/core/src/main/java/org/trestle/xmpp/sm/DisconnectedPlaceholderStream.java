package org.trestle.xmpp.sm;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.XmppStream;

/** The placeholder stream of a session that has migrated to this node without its client, or whose resumption is not answered yet. */
public record DisconnectedPlaceholderStream(EventLoop loop, boolean isPasswordLogin) implements XmppStream {
    private static final InetSocketAddress NO_PEER = InetSocketAddress.createUnresolved("away", 0);

    public DisconnectedPlaceholderStream(EventLoop loop) {
        this(loop, false);
    }

    @Override
    public InetSocketAddress peer() {
        return NO_PEER;
    }

    @Override
    public boolean secured() {
        return true;
    }

    @Override
    public boolean send(Stanza stanza) {
        return false;
    }

    @Override
    public boolean writable() {
        return true;
    }

    @Override
    public void reading(boolean on) {}

    @Override
    public boolean receivedSinceLastCheck() {
        return false;
    }

    @Override
    public boolean endedByPeer() {
        return false;
    }

    @Override
    public void keepAlive() {}

    @Override
    public void close(@Nullable StreamError error) {}

    @Override
    public void abandon(StreamError error) {}

    @Override
    public void drop() {}

    @Override
    public @Nullable Instant validUntil() {
        return null;
    }

    @Override
    public void requestAcknowledgement() {}

    @Override
    public CompletionStage<Void> moveTo(EventLoop other) {
        return CompletableFuture.completedFuture(null);
    }
}
