package org.trestle.xmpp.stream.component;

import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.OptionalTlsDetector;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.xmpp.stream.StreamCounters;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.transport.tcp.TcpTransport;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;
import org.trestle.xmpp.stream.transport.tcp.TlsHandlerFactory;

/**
 * The component port (5223, XEP-0114). It accepts direct TLS, and also plaintext from loopback and from
 * {@link ComponentSettings#plainFrom()}.
 */
public final class ComponentPortListener {
    private ComponentPortListener() {}

    /**
     * Listens for components.
     *
     * @param group the event loops; see {@link NettyTransportSelector#group}
     * @param address the listening address; port 0 selects a free port
     * @param tls called for each connection, so that a new certificate needs no restart
     * @return a stage that fails with the socket's {@link java.io.IOException} if binding fails
     */
    public static CompletionStage<TcpXmppStreamAcceptor> open(
            EventLoopGroup group,
            InetSocketAddress address,
            ComponentSettings settings,
            Supplier<SslContext> tls,
            ComponentStreamBackend host) {
        return TcpXmppStreamAcceptor.listen(group, address, settings.limits(), tls, connections(settings, host));
    }

    public static TcpXmppStreamAcceptor.Connections connections(
            ComponentSettings settings, ComponentStreamBackend host) {
        return new TcpXmppStreamAcceptor.Connections() {
            @Override
            public StreamLifecycleHandler open(
                    TcpXmppStreamAcceptor.Connection connection,
                    ListenerConnectionLimiter.Ticket ticket,
                    TlsHandlerFactory tls,
                    StreamCounters counters) {
                return pipeline(connection, ticket, tls, counters, settings, host);
            }

            @Override
            public ProxyProtocol proxies() {
                return settings.proxies();
            }
        };
    }

    private static StreamLifecycleHandler pipeline(
            TcpXmppStreamAcceptor.Connection connection,
            ListenerConnectionLimiter.Ticket ticket,
            TlsHandlerFactory tls,
            StreamCounters counters,
            ComponentSettings settings,
            ComponentStreamBackend host) {
        ConnectionPeer peer = connection.peer();
        TcpTransport handler = new TcpTransport(
                peer,
                settings.limits(),
                counters,
                ticket,
                tls,
                host.logins(),
                stream -> new ComponentProtocol(stream, host, settings.clientPort(), settings.allowsPlainFrom(peer)));
        connection
                .channel()
                .pipeline()
                .addLast(new OptionalTlsDetector(() -> tls.handler(null), plain -> {}))
                .addLast(handler);
        return handler.stream();
    }
}
