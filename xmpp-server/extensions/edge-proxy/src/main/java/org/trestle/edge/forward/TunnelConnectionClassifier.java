package org.trestle.edge.forward;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.trestle.edge.protocol.TunnelTicket;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.buffer.FairReader;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.port.ClientHello;

/**
 * Classifies a node's connection to the edge by its first byte: a control connection starts with TLS, and a data
 * connection starts with a single-use ticket. A data connection is then joined to the waiting connection that the
 * ticket identifies.
 */
final class TunnelConnectionClassifier extends ByteToMessageDecoder {
    /**
     * The time within which a node's connection must identify itself: a data connection with its single-use ticket, and
     * a control connection by authenticating.
     */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final SocketChannel channel;
    private final InetAddress peer;
    private final ControlLinkHandler.Dependencies edge;
    private final Runnable authenticated;

    private TunnelConnectionClassifier(
            SocketChannel channel, InetAddress peer, ControlLinkHandler.Dependencies edge, Runnable authenticated) {
        this.channel = channel;
        this.peer = peer;
        this.edge = edge;
        this.authenticated = authenticated;
    }

    /** Admits a new connection, or closes it if too many connections have not authenticated yet. */
    static void accept(
            SocketChannel channel, ListenerConnectionLimiter admission, ControlLinkHandler.Dependencies edge) {
        InetSocketAddress peer = channel.remoteAddress();
        ListenerConnectionLimiter.Ticket slot =
                peer == null ? null : admission.admit(ConnectionPeer.of(channel), channel::close);
        if (peer == null || slot == null) {
            channel.close();
            return;
        }
        Future<?> timeout =
                channel.eventLoop().schedule(() -> channel.close(), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        ChannelFutureListener release = closed -> {
            timeout.cancel(false);
            slot.release();
        };
        channel.closeFuture().addListener(release);
        // A node opens a connection for every client, so it must not wait among the new clients.
        FairReader.chargeAsAnonymous(channel, ConnectionPeer.direct(peer));
        channel.pipeline().addLast(new TunnelConnectionClassifier(channel, peer.getAddress(), edge, () -> {
            channel.closeFuture().removeListener(release);
            timeout.cancel(false);
            slot.release();
        }));
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf bytes, List<Object> unused) {
        int first = bytes.getUnsignedByte(bytes.readerIndex());
        if (!channel.isOpen()) {
            bytes.skipBytes(bytes.readableBytes());
        } else if (first == ClientHello.HANDSHAKE) {
            ControlLinkHandler.install(channel, peer, edge, authenticated);
            context.pipeline().remove(this);
        } else if (first != TunnelTicket.MARKER) {
            refuse("it does not use the tunnel protocol", bytes);
        } else if (bytes.readableBytes() >= TunnelTicket.PREAMBLE_BYTES) {
            TunnelTicket ticket = TunnelTicket.read(bytes);
            if (edge.nodes().redeem(ticket, channel) || edge.outbound().redeem(ticket, channel)) {
                authenticated.run();
                context.pipeline().remove(this);
            } else {
                refuse("its ticket is unknown, has expired or was already used", bytes);
            }
        }
    }

    private void refuse(String cause, ByteBuf bytes) {
        bytes.skipBytes(bytes.readableBytes());
        edge.journal().tunnelRefused(cause, peer);
        channel.close();
    }

    @Override
    @SuppressWarnings("deprecation") // Netty still reports inbound errors through this deprecated method.
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        ControlLinkHandler.failed(context, cause);
    }
}
