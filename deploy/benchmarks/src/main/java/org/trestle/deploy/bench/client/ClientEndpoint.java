package org.trestle.deploy.bench.client;

import java.net.InetSocketAddress;
import java.util.List;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * The place where a client connects.
 *
 * @param webSocket whether the address serves WebSocket over HTTPS, rather than TCP with STARTTLS
 * @param users the number of accounts that the clients share
 */
public record ClientEndpoint(InetSocketAddress address, String domain, boolean webSocket, int users) {

    /** Returns the STARTTLS endpoint of each node. */
    public static List<ClientEndpoint> tcp(XmppBenchmarkServer server) {
        return server.clientsOfAll().stream()
                .map(address -> new ClientEndpoint(
                        address, server.domain(), false, server.settings().users()))
                .toList();
    }

    /** Returns the WebSocket endpoint of each node. */
    public static List<ClientEndpoint> webSockets(XmppBenchmarkServer server) {
        int port = server.webSockets().getPort();
        return server.clientsOfAll().stream()
                .map(node -> new InetSocketAddress(node.getAddress(), port))
                .map(address -> new ClientEndpoint(
                        address, server.domain(), true, server.settings().users()))
                .toList();
    }
}
