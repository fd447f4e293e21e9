package org.trestle.operations.web;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.trestle.net.http.HttpLimits;

/** Opens many connections from several addresses that never complete the TLS handshake or the request. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "elsewhere 127.0.0.2 and its neighbours are not this machine")
@Timeout(300)
final class HalfOpenWebTest {
    private static final int MANY = 600;
    private static final int ADDRESSES = 9;
    private static final int MAX_COUNT = 100;

    /** The stalled connections send nothing, a partial ClientHello or a partial request. */
    private static final List<String> FIRST_WORDS =
            List.of("", "\u0016\u0003\u0001\u0002\u0000\u0001", "GET / HTTP/1.1\r\nHost: a\r\nX: ");

    @Test
    void stalledConnectionsDoNotBlockOtherClients() throws Exception {
        HttpLimits limits = new HttpLimits(
                MAX_COUNT, MAX_COUNT / 2, 8192, 8192, 1 << 20, Duration.ofMinutes(5), Duration.ofMinutes(5));
        List<Socket> open = new ArrayList<>();
        try (TestHttpServer listener = new TestHttpServer(limits, new HealthRoute(() -> null, () -> true))) {
            int port = URI.create(listener.address()).getPort();
            for (int i = 0; i < MANY; i++) {
                Socket socket = new Socket(
                        InetAddress.getByName("127.0.0.1"),
                        port,
                        InetAddress.getByName("127.0.0." + (2 + i % ADDRESSES)),
                        0);
                open.add(socket);
                socket.getOutputStream()
                        .write(FIRST_WORDS
                                .get(i / ADDRESSES % FIRST_WORDS.size())
                                .getBytes(ISO_8859_1));
                if (i % 100 == 99) {
                    String answer =
                            listener.sendRaw("GET /health/live HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
                    assertTrue(answer.startsWith("HTTP/1.1 200 "), answer);
                }
            }
            listener.awaitConnections(connections -> connections > MAX_COUNT / 2 && connections <= MAX_COUNT);
        } finally {
            for (Socket socket : open) {
                close(socket);
            }
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException gone) {
            return; // The server closed it first.
        }
    }
}
