package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.PeerConnection;
import org.trestle.turn.relay.Relay;
import org.trestle.turn.relay.Transport;
import org.trestle.turn.relay.TurnClientTransport;

/**
 * One event loop's socket on a client-facing UDP port. For each datagram, it looks up the object that represents the
 * sending client ({@code TurnClientTransport}). It keeps no state for clients without an allocation.
 */
final class UdpClientListener implements UdpSocket.Receiver {

    private final Relay relay;
    private final UdpSocket socket;
    private final TransportAddress server;
    private final ClientTransportMap<UdpLeg> legs;
    private @Nullable DtlsListener dtls;

    UdpClientListener(
            DatagramBatcher loop, Relay relay, InetSocketAddress local, UdpSocket.Options options, long secret)
            throws IOException {
        this.relay = relay;
        this.socket = UdpSocket.open(loop, local, options, this);
        this.server = TransportAddress.of(socket.localAddress());
        this.legs = new ClientTransportMap<>(secret);
    }

    InetSocketAddress localAddress() {
        return socket.localAddress();
    }

    UdpSocket socket() {
        return socket;
    }

    TransportAddress server() {
        return server;
    }

    /** Enables DTLS on this port. */
    void dtls(DtlsListener clients) {
        dtls = clients;
    }

    @Override
    public void received(ByteBuf view, long high, long low, int port) {
        if (dtls != null && view.isReadable() && isDtls(view.getByte(view.readerIndex()))) {
            dtls.received(view, high, low, port);
            return;
        }
        UdpLeg leg = legs.get(high, low, port);
        if (leg == null) {
            leg = new UdpLeg(this, new TransportAddress(high, low, port));
        }
        CrossLoopForwarder.ProxyLeg forwardTo = leg.forwardTo;
        if (forwardTo != null) {
            forwardTo.forward(RelayEventLoop.copy(view));
            return;
        }
        relay.fromClient(leg, view);
    }

    /** Returns whether a datagram is a DTLS record, which begins with a byte from 20 to 63 (RFC 7983). */
    private static boolean isDtls(byte first) {
        return first >= 20 && first <= 63;
    }

    private void retain(UdpLeg leg) {
        TransportAddress client = leg.client;
        legs.put(client.high(), client.low(), client.port(), leg);
    }

    private void forget(UdpLeg leg) {
        TransportAddress client = leg.client;
        if (legs.get(client.high(), client.low(), client.port()) == leg) {
            legs.remove(client.high(), client.low(), client.port());
        }
    }

    void close() {
        if (dtls != null) {
            dtls.close();
        }
        socket.close();
    }

    /** A UDP client of this port. */
    static final class UdpLeg extends TurnClientTransport implements CrossLoopForwarder.ForwardableLeg {
        private final UdpClientListener clients;
        private final TransportAddress client;
        private CrossLoopForwarder.@Nullable ProxyLeg forwardTo;

        UdpLeg(UdpClientListener clients, TransportAddress client) {
            super(new FiveTuple(client, clients.server, Transport.UDP));
            this.clients = clients;
            this.client = client;
        }

        @Override
        public void send(ByteBuf message) {
            clients.socket.send(message, client.high(), client.low(), client.port());
        }

        @Override
        public void close() {}

        @Override
        public void retained() {
            clients.retain(this);
        }

        @Override
        public void released() {
            clients.forget(this);
        }

        @Override
        public void splice(PeerConnection peer) {
            peer.close();
        }

        @Override
        public Executor eventLoop() {
            return clients.socket.executor();
        }

        @Override
        public void setForwardTarget(CrossLoopForwarder.@Nullable ProxyLeg leg) {
            forwardTo = leg;
        }
    }
}
