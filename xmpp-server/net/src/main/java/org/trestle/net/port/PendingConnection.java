package org.trestle.net.port;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.TlsRefusal;
import org.trestle.net.admission.LoginHandshakePermit;
import org.trestle.net.buffer.FairReader;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.port.PortCounters.End;

/** A connection whose protocol has not been detected yet. It counts against the port's limits and has a timeout. */
final class PendingConnection {
    private final Channel channel;
    private final SharedPort.State portState;
    private final Future<?> deadline;
    private ListenerConnectionLimiter.Ticket ticket;
    private ConnectionPeer peer;
    private boolean awaitsHeader;
    private boolean ended;

    private PendingConnection(
            Channel channel, SharedPort.State portState, ListenerConnectionLimiter.Ticket ticket, ConnectionPeer peer) {
        this.channel = channel;
        this.portState = portState;
        this.ticket = ticket;
        this.peer = peer;
        FairReader.shareOf(channel).chargeTo(peer::unauthenticated);
        this.awaitsHeader = peer.path() == ConnectionPeer.Path.DIRECT;
        this.deadline = channel.eventLoop()
                .schedule(this::timedOut, portState.limits().decision().toMillis(), TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> decided());
    }

    /** Admits a connection. Closes it and returns null if a limit is reached. */
    static @Nullable PendingConnection of(Channel channel, ConnectionPeer peer, SharedPort.State portState) {
        ListenerConnectionLimiter.Ticket ticket = portState.proxies().isProxy(peer)
                ? portState.admission().admitProxy(peer, channel::close)
                : portState.admission().admit(peer, channel::close);
        if (ticket == null) {
            channel.close();
            return null;
        }
        return new PendingConnection(channel, portState, ticket, peer);
    }

    SharedPort.State portState() {
        return portState;
    }

    /** Returns the client, as reported by a PROXY header if there is one. */
    ConnectionPeer peer() {
        return peer;
    }

    /** Returns whether the connection's first bytes still have to be checked for a PROXY protocol header. */
    boolean awaitsHeader() {
        return awaitsHeader;
    }

    private void timedOut() {
        if (awaitsHeader) {
            portState.proxies().timedOut(peer);
        }
        end(End.TOO_SLOW);
    }

    /**
     * Records the connection's real client after the check for a PROXY header. If the header named a client, the
     * connection limits are applied again, this time to the client's address. If a limit is reached, it closes the
     * connection and returns false.
     */
    boolean identify(ConnectionPeer client) {
        awaitsHeader = false;
        if (client.equals(peer)) {
            return true;
        }
        ticket.release();
        ListenerConnectionLimiter.Ticket now = portState.admission().admit(client, channel::close);
        if (now == null) {
            channel.close();
            return false;
        }
        ticket = now;
        peer = client;
        FairReader.shareOf(channel).chargeTo(client::unauthenticated);
        return true;
    }

    /**
     * Asks the node's limiter of concurrent logins for permission to start the TLS handshake. The stage completes on
     * the connection's event loop, with false if the handshake is refused.
     */
    CompletionStage<Boolean> admitTls() {
        LoginHandshakePermit handshake = portState.limits().gate().begin(peer, channel.eventLoop(), false);
        handshake.attachTo(channel);
        ticket.progress();
        return handshake.admitted().whenComplete((granted, failure) -> ticket.progress());
    }

    /** Closes the connection and counts the reason. Only the first reason is counted. */
    void end(End reason) {
        end(reason.tag(), Unpooled.EMPTY_BUFFER);
    }

    /** Refuses a ClientHello for which the node has no capacity. */
    void refuseTls() {
        if (!ended) {
            ended = true;
            portState.counters().count(End.OVERLOADED.tag());
            TlsRefusal.reset(channel);
        }
    }

    /** Sends these final bytes and closes the connection. */
    void end(String reason, ByteBuf finalBytes) {
        if (!ended) {
            ended = true;
            portState.counters().count(reason);
            if (finalBytes.isReadable()) {
                channel.writeAndFlush(finalBytes);
            }
            channel.close();
        }
    }

    /**
     * Stops counting this connection against the limits for undetected protocols, and cancels its timeout. Called when
     * a protocol handler has taken over the connection or it has closed.
     */
    void decided() {
        deadline.cancel(false);
        ticket.release();
    }
}
