package org.trestle.xmpp.stream.c2s;

import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.OptionalTlsDetector;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.admission.LoginHandshakePermit;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.xmpp.stream.StreamCounters;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.transport.tcp.TcpTransport;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;
import org.trestle.xmpp.stream.transport.tcp.TlsHandlerFactory;

/**
 * The client port (5222). It accepts both STARTTLS (RFC 6120 5) and direct TLS (XEP-0368), depending on the client's
 * first byte.
 */
public final class ClientPortListener {
    private ClientPortListener() {}

    /**
     * Listens for clients.
     *
     * @param group the event loops; see {@link NettyTransportSelector#group}
     * @param address the listening address; port 0 selects a free port
     * @param tls called for each connection, so that a new certificate needs no restart
     * @return a stage that fails with the socket's {@link java.io.IOException} if binding fails
     */
    public static CompletionStage<TcpXmppStreamAcceptor> open(
            EventLoopGroup group,
            InetSocketAddress address,
            ClientSettings settings,
            Supplier<SslContext> tls,
            ClientStreamBackend host) {
        return TcpXmppStreamAcceptor.listen(group, address, settings.limits(), tls, connections(settings, host));
    }

    /** Creates a server for client connections that another port accepts. See {@link TcpXmppStreamAcceptor#adopt}. */
    public static TcpXmppStreamAcceptor withoutPort(
            ClientSettings settings, Supplier<SslContext> tls, ClientStreamBackend host) {
        return TcpXmppStreamAcceptor.withoutPort(settings.limits(), tls, connections(settings, host));
    }

    public static TcpXmppStreamAcceptor.Connections connections(ClientSettings settings, ClientStreamBackend host) {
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

            @Override
            public ConcurrentHandshakeLimiter gate() {
                return settings.gate();
            }
        };
    }

    private static StreamLifecycleHandler pipeline(
            TcpXmppStreamAcceptor.Connection connection,
            ListenerConnectionLimiter.Ticket ticket,
            TlsHandlerFactory tls,
            StreamCounters counters,
            ClientSettings settings,
            ClientStreamBackend host) {
        ChannelPipeline pipeline = connection.channel().pipeline();
        LoginPermitRequester admission = new LoginPermitRequester(
                settings.gate(), ticket, LoginHandshakePermit.detachFrom(connection.channel()));
        TcpTransport handler = new TcpTransport(
                connection.peer(),
                settings.limits(),
                counters,
                ticket,
                tls,
                host.logins(),
                stream -> new ClientProtocol(stream, host, settings, admission));
        if (!connection.protocolDetected()) {
            pipeline.addLast(new DirectTlsHandshakeThrottle(() -> admission.request(handler.stream(), false)));
            pipeline.addLast(new OptionalTlsDetector(() -> tls.handler(null), plain -> {}));
        }
        pipeline.addLast(handler);
        return handler.stream();
    }
}
