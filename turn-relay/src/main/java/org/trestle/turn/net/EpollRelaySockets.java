package org.trestle.turn.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.io.AcceptBackoff;
import org.trestle.base.io.AcceptBackoffHandler;
import org.trestle.turn.relay.Relay;
import org.trestle.turn.relay.RelaySocket;
import org.trestle.turn.relay.RelaySockets;
import org.trestle.turn.relay.TcpRelayListenSocket;

/** The peer-facing sockets of one event loop. */
final class EpollRelaySockets implements RelaySockets {

    /** The timeout for connecting to a peer, in milliseconds (RFC 6062 section 5.2: at least 30 s). */
    private static final int CONNECT_TIMEOUT_MILLIS = 30_000;

    private final DatagramBatcher loop;
    private @Nullable InetAddress ipv4;
    private @Nullable InetAddress ipv6;
    private final UdpSocket.Options options;
    private final RelayFileBudget files;
    private @Nullable Relay relay;

    EpollRelaySockets(DatagramBatcher loop, NetSettings settings, RelayFileBudget files) {
        this.loop = loop;
        this.files = files;
        this.ipv4 = settings.relayIpv4();
        this.ipv6 = settings.relayIpv6();
        this.options = new UdpSocket.Options(false, true, true, settings.icmp(), settings.socketBuffer());
    }

    /** Sets the addresses on which new relayed ports are bound. Null disables an address family. */
    void setBindAddresses(@Nullable InetAddress newIpv4, @Nullable InetAddress newIpv6) {
        ipv4 = newIpv4;
        ipv6 = newIpv6;
    }

    /** Sets the relay that owns these sockets. */
    void setRelay(Relay served) {
        relay = served;
    }

    @Override
    public boolean supports(AddressFamily family) {
        return address(family) != null;
    }

    @Override
    public boolean canSetDontFragment() {
        return true;
    }

    @Override
    public boolean admitsPort() {
        return files.admitsPort() || countRefusal();
    }

    /** Counts a refusal for lack of files, and returns false. */
    private boolean countRefusal() {
        loop.counters().add(NetCounters.Count.REFUSED_FILES, 1);
        return false;
    }

    @Override
    public @Nullable RelaySocket bind(AddressFamily family, int port) {
        InetAddress address = address(family);
        if (address == null || !files.tryAcquireForPort()) {
            return null;
        }
        try {
            return new UdpRelaySocket(loop, relay(), new InetSocketAddress(address, port), options, files);
        } catch (IOException unavailable) {
            files.release();
            return null;
        }
    }

    @Override
    public @Nullable TcpRelayListenSocket listen(AddressFamily family, int port) {
        InetAddress address = address(family);
        if (address == null || !files.tryAcquireForPort()) {
            return null;
        }
        EpollServerSocketChannel channel;
        try {
            channel = SocketCreation.checked(() -> new EpollServerSocketChannel(netty(family)));
        } catch (IOException outOfFiles) {
            files.release();
            return null;
        }
        channel.config().setReuseAddress(true);
        channel.config().setReusePort(true);
        TcpRelayListener listener = new TcpRelayListener(port, address, channel);
        channel.pipeline()
                .addLast(
                        new AcceptBackoffHandler(
                                new AcceptBackoff(LoggerFactory.getLogger(RelayServer.class), "connections"), () -> {}),
                        new PeerAcceptor(listener));
        ChannelFuture registered = ((EventLoop) loop.executor()).register(channel);
        channel.closeFuture().addListener(_ -> files.release());
        ChannelFuture bound = channel.bind(new InetSocketAddress(address, port));
        if (!registered.isSuccess() || !bound.isSuccess()) {
            channel.close();
            return null;
        }
        return listener;
    }

    @Override
    public boolean connect(TcpRelayListenSocket from, TransportAddress peer, ConnectCallback outcome) {
        TcpRelayListener listener = (TcpRelayListener) from;
        if (!files.tryAcquireForPeer()) {
            return countRefusal();
        }
        EpollSocketChannel channel;
        try {
            channel = SocketCreation.checked(() -> new EpollSocketChannel(netty(peer.family())));
        } catch (IOException outOfFiles) {
            files.releaseForPeer();
            return countRefusal();
        }
        channel.config().setReuseAddress(true);
        try {
            // Enable SO_REUSEPORT, because the allocation's listening socket is already bound to the same address and
            // port.
            ((Socket) channel.fd()).setReusePort(true);
        } catch (IOException e) {
            channel.unsafe().closeForcibly();
            files.releaseForPeer();
            loop.executor().execute(() -> outcome.connected(null));
            return true;
        }
        channel.config().setConnectTimeoutMillis(CONNECT_TIMEOUT_MILLIS);
        prepare(channel);
        ((EventLoop) loop.executor()).register(channel);
        channel.closeFuture().addListener(_ -> files.releaseForPeer());
        TransportAddress direct = relay().directRoutes().destinationFor(peer.high(), peer.low(), peer.port());
        TransportAddress to = direct == null ? peer : direct.withPort(peer.port());
        channel.connect(to.socketAddress(), new InetSocketAddress(listener.address, listener.port()))
                .addListener(done -> ((EventLoop) loop.executor())
                        .execute(() -> outcome.connected(done.isSuccess() ? opened(channel) : null)));
        return true;
    }

    private TcpPeer opened(Channel channel) {
        TcpPeer peer = new TcpPeer(channel);
        channel.closeFuture().addListener(closed -> relay().peerClosed(peer));
        return peer;
    }

    private static void prepare(Channel channel) {
        channel.config().setAutoRead(false);
        channel.config().setOption(ChannelOption.TCP_NODELAY, true);
        channel.pipeline().addLast(new CloseOnErrorHandler());
    }

    private Relay relay() {
        return Objects.requireNonNull(relay, "the relay has not been set");
    }

    private @Nullable InetAddress address(AddressFamily family) {
        return family == AddressFamily.IPV4 ? ipv4 : ipv6;
    }

    private static SocketProtocolFamily netty(AddressFamily family) {
        return family == AddressFamily.IPV4 ? SocketProtocolFamily.INET : SocketProtocolFamily.INET6;
    }

    /**
     * The first handler of a peer connection. An error, such as a reset, closes the connection; an operator cannot act
     * on it.
     */
    static final class CloseOnErrorHandler extends ChannelInboundHandlerAdapter {
        @Override
        @SuppressWarnings("deprecation") // Netty still reports inbound errors through this deprecated method.
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            RelayEventLoop.failed(ctx.channel(), cause);
        }
    }

    /** A listening TCP socket in the relay port range. */
    private static final class TcpRelayListener extends TcpRelayListenSocket {
        private final InetAddress address;
        private final Channel channel;

        TcpRelayListener(int port, InetAddress address, Channel channel) {
            super(port);
            this.address = address;
            this.channel = channel;
        }

        @Override
        public void close() {
            channel.close();
        }
    }

    /** Accepts connections from peers. */
    private final class PeerAcceptor extends ChannelInboundHandlerAdapter {
        private final TcpRelayListener listener;

        PeerAcceptor(TcpRelayListener listener) {
            this.listener = listener;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            Channel channel = (Channel) message;
            if (!files.tryAcquireForPeer()) {
                countRefusal();
                channel.unsafe().closeForcibly();
                return;
            }
            prepare(channel);
            ChannelFuture registered = ((EventLoop) loop.executor()).register(channel);
            channel.closeFuture().addListener(_ -> files.releaseForPeer());
            registered.addListener(done -> {
                if (done.isSuccess() && channel.isActive()) {
                    relay().fromPeer(listener, opened(channel));
                } else {
                    channel.close();
                }
            });
        }
    }
}
