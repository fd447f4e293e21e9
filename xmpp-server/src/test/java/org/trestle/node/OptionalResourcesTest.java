package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.relay.LoopbackRelay;

/** A resource that only an optional service needs is no condition for starting. */
@Tag("slow")
@Tag("selection")
final class OptionalResourcesTest extends RunningNodeFixture {
    @Test
    void aNodeServesWithoutThem(@TempDir Path place) throws Exception {
        try (ServerSocket otherProgram = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Node started = startNode(place, SshConsoleFixture.freePort(), """
                        listen.web = %d
                        clients.certificate-authorities = gone.pem
                        turn { enabled = true, listen = [127.0.0.1], tls { key = gone.key, certificate = gone.crt } }
                        alarms.webhook { url = "https://127.0.0.1:%<d/", bundle = gone.pem, secret-file = gone }
                        turn { port = %d, tls-port = %d }
                        """.formatted(
                                otherProgram.getLocalPort(), LoopbackRelay.freePort(), LoopbackRelay.freePort()))) {
            node = started;
            run("domain example.com");

            String alarms = run("alarms --json");
            assertTrue(alarms.contains("\"type\":\"clientCaUnusable\""), alarms);
            assertTrue(alarms.contains("gone.key"), alarms);
        }
    }
}
