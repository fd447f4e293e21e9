package org.trestle.deploy.bench.client;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.IntFunction;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * Where and how a client connects.
 *
 * @param accounts maps the number of a client to the local part of its account
 * @param stanzasPerAck how many stanzas a client sends for each acknowledgement that it requests, or 0 without stream management
 */
public record ClientEndpoint(
        InetSocketAddress address,
        String domain,
        ClientTransport transport,
        IntFunction<String> accounts,
        int stanzasPerAck) {
    /** Creates an endpoint for resumable sessions, which share this many accounts. */
    public ClientEndpoint(InetSocketAddress address, String domain, ClientTransport transport, int users) {
        this(address, domain, transport, number -> "u" + number % users, 1);
    }

    /** Returns the STARTTLS endpoint of each node. */
    public static List<ClientEndpoint> tcp(XmppBenchmarkServer server) {
        return of(server, ClientTransport.TLS);
    }

    /** Returns an endpoint for resumable sessions on each node. */
    public static List<ClientEndpoint> of(XmppBenchmarkServer server, ClientTransport transport) {
        int port = (transport == ClientTransport.WEB_SOCKET ? server.webSockets() : server.clients()).getPort();
        return server.clientsOfAll().stream()
                .map(node -> new InetSocketAddress(node.getAddress(), port))
                .map(address -> new ClientEndpoint(
                        address, server.domain(), transport, server.settings().users()))
                .toList();
    }

    /** Returns an endpoint for sessions without stream management on each node. */
    public static List<ClientEndpoint> unmanaged(XmppBenchmarkServer server, ClientTransport transport) {
        return of(server, transport).stream()
                .map(node -> node.withStanzasPerAck(0))
                .toList();
    }

    public ClientEndpoint withStanzasPerAck(int stanzas) {
        return new ClientEndpoint(address, domain, transport, accounts, stanzas);
    }

    boolean webSocket() {
        return transport == ClientTransport.WEB_SOCKET;
    }
}
