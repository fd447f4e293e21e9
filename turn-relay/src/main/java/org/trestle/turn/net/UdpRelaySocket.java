package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.Relay;
import org.trestle.turn.relay.RelaySocket;

/** The UDP socket of a relayed transport address, which exchanges datagrams with peers. */
@SuppressWarnings("ReferenceEquality") // The relay reuses one address object per peer, so identity suffices.
final class UdpRelaySocket extends RelaySocket implements UdpSocket.Receiver {

    /** The size of the cache of converted peer addresses, a power of two. */
    private static final int ADDRESS_CACHE_SIZE = 8;

    private final Relay relay;
    private final UdpSocket socket;
    private final RelayFileBudget files;
    private final @Nullable InetSocketAddress[] peers = new InetSocketAddress[ADDRESS_CACHE_SIZE];
    private final @Nullable TransportAddress[] addresses = new TransportAddress[ADDRESS_CACHE_SIZE];

    private boolean isClosed;

    /** @param files has been charged for this socket, which releases the file when it closes */
    UdpRelaySocket(
            DatagramBatcher loop,
            Relay relay,
            InetSocketAddress local,
            UdpSocket.Options options,
            RelayFileBudget files)
            throws IOException {
        super(local.getPort());
        this.relay = relay;
        this.files = files;
        this.socket = UdpSocket.open(loop, local, options, this);
    }

    @Override
    public void received(ByteBuf view, long high, long low, int port) {
        relay.fromPeer(this, high, low, port, view);
    }

    @Override
    public void failed(TransportAddress peer, int type, int code, int data) {
        relay.icmp(this, peer.high(), peer.low(), peer.port(), type, code, data);
    }

    @Override
    public void send(ByteBuf payload, InetSocketAddress peer, boolean dontFragment) {
        TransportAddress named = address(peer);
        TransportAddress direct = relay.directRoutes().destinationFor(named.high(), named.low(), named.port());
        TransportAddress to = direct == null ? named : direct;
        if (dontFragment) {
            socket.sendUnfragmented(payload, to.high(), to.low(), named.port());
        } else {
            socket.send(payload, to.high(), to.low(), named.port());
        }
    }

    private TransportAddress address(InetSocketAddress peer) {
        int cacheIndex = System.identityHashCode(peer) & ADDRESS_CACHE_SIZE - 1;
        TransportAddress known = addresses[cacheIndex];
        if (peers[cacheIndex] == peer && known != null) {
            return known;
        }
        TransportAddress address = TransportAddress.of(peer);
        peers[cacheIndex] = peer;
        addresses[cacheIndex] = address;
        return address;
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            files.release();
            socket.close();
        }
    }
}
