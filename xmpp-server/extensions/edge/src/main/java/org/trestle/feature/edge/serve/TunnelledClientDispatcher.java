package org.trestle.feature.edge.serve;

import io.netty.channel.Channel;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.feature.edge.link.TunnelledClients;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.net.port.SharedPortProtocol;

/**
 * Passes each connection that an edge tunnels to this node to a public service: XMPP for clients or servers, the public HTTP routes, the
 * SOCKS5 proxy or ACME. The administration, the metrics and the component port therefore cannot be reached through an edge.
 */
public final class TunnelledClientDispatcher implements TunnelledClients, AutoCloseable {
    private final Map<PublicPort, SharedPort> ports = new EnumMap<>(PublicPort.class);
    private final BooleanSupplier accepting;
    private volatile boolean closed;

    /**
     * The services for outside clients.
     *
     * @param https the HTTP server that has only public routes
     * @param http the HTTP server for redirects and HTTP-01 challenges
     * @param acme the service for TLS-ALPN-01 challenges
     * @param others further protocols on the HTTPS port, such as the SOCKS5 proxy
     * @param servers the protocols for other XMPP servers
     */
    public record Services(
            SharedPortProtocol xmpp,
            SharedPortProtocol https,
            SharedPortProtocol http,
            SharedPortProtocol acme,
            List<SharedPortProtocol> others,
            List<SharedPortProtocol> servers) {}

    /** @param accepting whether this node accepts new clients */
    public TunnelledClientDispatcher(
            Services services,
            BooleanSupplier accepting,
            ProtocolDetectionLimits limits,
            ConnectionResourceBudgets buffers) {
        this.accepting = accepting;
        Map.of(
                        PublicPort.HTTPS,
                        Stream.concat(
                                        Stream.of(services.https(), services.xmpp(), services.acme()),
                                        services.others().stream())
                                .toList(),
                        PublicPort.CLIENT,
                        List.of(services.xmpp()),
                        PublicPort.HTTP,
                        List.of(services.http()),
                        PublicPort.SERVER,
                        services.servers())
                .forEach((port, served) -> ports.put(
                        port,
                        SharedPort.withoutSocket(new SharedPort.Settings(
                                served, "trestle.edge." + port.label(), ProxyProtocol.none(), limits, buffers))));
    }

    @Override
    public boolean isAccepting() {
        return !closed && accepting.getAsBoolean();
    }

    @Override
    public void adopt(PublicPort port, Channel channel, ConnectionPeer peer) {
        Objects.requireNonNull(ports.get(port)).adopt(channel, peer);
    }

    /** Stops accepting new clients. Connections that have already been passed to a service, such as XMPP, stay open. */
    @Override
    public void close() {
        closed = true;
        ports.values().forEach(SharedPort::close);
    }
}
