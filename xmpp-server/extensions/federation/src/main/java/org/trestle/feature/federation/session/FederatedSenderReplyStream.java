package org.trestle.feature.federation.session;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.stream.ServerConnection;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.XmppStream;

/**
 * The stream of a {@link FederatedStanzaSender}. Replies are routed like any stanza for another server, because the connection on
 * which the request arrived may carry stanzas in only one direction.
 */
final class FederatedSenderReplyStream implements XmppStream {
    private final ServerConnection connection;
    private final StanzaRouter router;

    FederatedSenderReplyStream(ServerConnection connection, StanzaRouter router) {
        this.connection = connection;
        this.router = router;
    }

    @Override
    public EventLoop loop() {
        return connection.loop();
    }

    @Override
    public InetSocketAddress peer() {
        return connection.peer().client();
    }

    @Override
    public ConnectionPeer connectionPeer() {
        return connection.peer();
    }

    @Override
    public boolean secured() {
        return true;
    }

    @Override
    public boolean send(Stanza stanza) {
        router.route(stanza, null);
        return true;
    }

    @Override
    public boolean writable() {
        return true;
    }

    @Override
    public void reading(boolean on) {
        if (on) {
            connection.resume(this);
        } else {
            connection.pause(this);
        }
    }

    @Override
    public boolean receivedSinceLastCheck() {
        return true;
    }

    @Override
    public boolean endedByPeer() {
        return false;
    }

    @Override
    public void keepAlive() {
        connection.sendXml(" ");
    }

    /** Leaves the connection open, because other users of the remote server share it. */
    @Override
    public void close(@Nullable StreamError error) {
        connection.resume(this);
    }

    @Override
    public void abandon(StreamError error) {
        close(error);
    }

    @Override
    public void drop() {
        close(null);
    }

    @Override
    public @Nullable Instant validUntil() {
        return null;
    }

    @Override
    public void requestAcknowledgement() {
        throw new UnsupportedOperationException("the outbound link requests its own acknowledgements");
    }

    @Override
    public CompletionStage<Void> moveTo(EventLoop loop) {
        throw new UnsupportedOperationException("a server-to-server stream stays on its event loop");
    }
}
