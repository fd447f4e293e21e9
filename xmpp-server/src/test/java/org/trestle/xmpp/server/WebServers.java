package org.trestle.xmpp.server;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.net.http.HttpLimits;
import org.trestle.net.http.HttpServer;
import org.trestle.net.port.SharedLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.node.web.XmppBosh;
import org.trestle.node.web.XmppWebSocket;

/** Two complete servers that also accept clients over HTTP. */
abstract class WebServers extends RealServers {
    /** The limit of unauthenticated connections per address. */
    static final int STRANGERS = 3;

    static final int UNAUTHENTICATED = 16 * 1024;
    static final int STANZA = 256 * 1024;

    final List<HttpServer> doors = new ArrayList<>();
    private final List<SharedPort> ports = new ArrayList<>();

    @BeforeEach
    void opensTheDoors() throws Exception {
        for (XmppServer server : servers) {
            HttpServer door = new HttpServer(new HttpServer.Settings(
                    List.of(
                            new XmppWebSocket(server::web, UNAUTHENTICATED, STANZA),
                            new XmppBosh(server::web, UNAUTHENTICATED, STANZA)),
                    () -> {
                        throw new IllegalStateException("no TLS here");
                    },
                    address -> false,
                    new HttpLimits(
                            1000, STRANGERS, 8192, 16_384, 64 << 20, Duration.ofSeconds(20), Duration.ofSeconds(75))));
            doors.add(door);
            ports.add(SharedPort.open(
                            loops,
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                            new SharedPort.Settings(
                                    List.of(door), "the port", SharedPort.Proxies.NONE, SharedLimits.DEFAULT))
                    .toCompletableFuture()
                    .get(90, TimeUnit.SECONDS));
        }
    }

    @AfterEach
    void closesThem() {
        ports.forEach(SharedPort::close);
        doors.forEach(HttpServer::close);
    }

    int port(int server) {
        return ports.get(server).address().getPort();
    }
}
