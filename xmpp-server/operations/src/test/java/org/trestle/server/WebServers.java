package org.trestle.server;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.http.HttpLimits;
import org.trestle.net.http.HttpServer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.operations.web.BoshRoute;
import org.trestle.operations.web.XmppWebSocketRoute;

/** Two complete servers that also accept clients over HTTP. */
public abstract class WebServers extends RealServers {
    /** The limit of unauthenticated connections per address. */
    static final int MAX_UNAUTHENTICATED_CONNECTIONS = 3;

    static final int UNAUTHENTICATED = 16 * 1024;
    static final int STANZA = 256 * 1024;

    final List<HttpServer> httpServers = new ArrayList<>();
    private final List<SharedPort> ports = new ArrayList<>();

    @BeforeEach
    void openHttpPorts() throws Exception {
        for (XmppServer server : servers) {
            HttpServer httpServer = new HttpServer(new HttpServer.Settings(
                    List.of(
                            new XmppWebSocketRoute(server::web, UNAUTHENTICATED, STANZA),
                            new BoshRoute(server::web, UNAUTHENTICATED, STANZA)),
                    () -> {
                        throw new IllegalStateException("no TLS here");
                    },
                    address -> false,
                    new HttpLimits(
                            1000,
                            MAX_UNAUTHENTICATED_CONNECTIONS,
                            8192,
                            16_384,
                            64 << 20,
                            Duration.ofSeconds(20),
                            Duration.ofSeconds(75))));
            httpServers.add(httpServer);
            ports.add(SharedPort.open(
                            loops,
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                            new SharedPort.Settings(
                                    List.of(httpServer),
                                    "the port",
                                    ProxyProtocol.none(),
                                    ProtocolDetectionLimits.DEFAULT,
                                    ConnectionResourceBudgets.standalone()))
                    .toCompletableFuture()
                    .get(90, TimeUnit.SECONDS));
        }
    }

    @AfterEach
    void closeHttpPorts() {
        ports.forEach(SharedPort::close);
        httpServers.forEach(HttpServer::close);
    }

    public int port(int server) {
        return ports.get(server).address().getPort();
    }
}
