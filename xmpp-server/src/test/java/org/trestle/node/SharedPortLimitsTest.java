package org.trestle.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.admission.BusyGate;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.server.Wire;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.xmpp.stream.StreamCounters;

/** Tests the limits for connections to the shared port whose protocol is not yet known. */
@EnabledOnOs(OS.LINUX)
@Timeout(240)
@Tag("slow")
final class SharedPortLimitsTest extends SharedPortHarness {

    @Test
    void closesUnknownProtocolSilently() throws Exception {
        open();
        for (String words : List.of("\u00ff\u00fe", "\0\1\0\0nope")) {
            Socket socket = socket();
            socket.getOutputStream().write(words.getBytes(ISO_8859_1));
            assertCloses(socket);
        }
        assertEquals(2, count("unknown"));
        try (Wire client = client()) {
            client.startTls();
            assertEquals("", client.send("~neither").rest());
        }
        assertEquals(3, count("unknown"));
        Socket broken = socket();
        try (broken) {
            broken.getOutputStream().write(new byte[] {0x16, 0x03, 0x01, 0x00, 0x02, 0x01, 0x7f});
            broken.getOutputStream().write(new byte[16_384]);
            broken.getInputStream().readAllBytes(); // at most a TLS alert
        } catch (SocketException reset) {
            assertNotNull(reset);
        }
        assertEquals(0, count("internal-error"));
    }

    @Test
    void closesConnectionThatSendsTooLittle() throws Exception {
        open(from -> false, new ProtocolDetectionLimits(1_000, 100, Duration.ofMillis(300)));
        assertCloses(socket());
        Socket half = socket();
        half.getOutputStream().write(new byte[] {0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00});
        assertCloses(half);
        Socket stun = socket();
        stun.getOutputStream().write(BINDING, 0, 7);
        assertCloses(stun);
        assertEquals(3, count("too-slow"));
    }

    @Test
    void closesConnectionThatIsIdleAfterTls() throws Exception {
        open(from -> false, new ProtocolDetectionLimits(1_000, 100, Duration.ofSeconds(2)));
        try (Wire client = client()) {
            try {
                client.startTls();
                assertEquals("", client.rest());
            } catch (IOException tooSlowForThat) {
                assertNotNull(tooSlowForThat); // the host stalled for two seconds
            }
        }
        assertEquals(1, count("too-slow") + count("tls-failed"));
    }

    @Test
    void evictsOldestUndecidedConnectionOfAnAddress() throws Exception {
        open(from -> false, new ProtocolDetectionLimits(1_000, 2, LONG));
        Socket oldest = socket();
        try (Socket second = socket();
                Socket third = socket()) {
            assertCloses(oldest);
            binding(second);
            binding(third);
        }
        assertEquals(1, present(port).arrivals().total(ListenerConnectionLimiter.Event.DISPLACED));
    }

    @Test
    void evictsOldestUndecidedConnectionAtTheTotalLimit() throws Exception {
        open(from -> false, new ProtocolDetectionLimits(1, 100, LONG));
        Socket first = socket();
        first.getOutputStream().write(BINDING, 0, 4);
        try (Socket second = socket()) {
            assertCloses(first);
            assertEquals(1, present(port).arrivals().total(ListenerConnectionLimiter.Event.DISPLACED));
            binding(second);
        }
    }

    @Test
    void randomInputLeaksNothing() throws Exception {
        open();
        Random random = new Random(161);
        byte[] beginnings = {0x16, 0x00, 0x01, '<', 'G', '\r', (byte) 0xef, 0x40};
        for (int i = 0; i < 200; i++) {
            byte[] bytes = new byte[1 + random.nextInt(300)];
            random.nextBytes(bytes);
            bytes[0] = beginnings[i % beginnings.length];
            if (i % 3 == 0) {
                System.arraycopy(BINDING, 0, bytes, 0, Math.min(8, bytes.length));
            }
            try (Socket socket = socket()) {
                socket.getOutputStream().write(bytes);
                socket.shutdownOutput();
                socket.getInputStream().readAllBytes();
            } catch (SocketException reset) {
                assertNotNull(reset);
            }
        }
        assertEquals(0, count("internal-error"));
        assertEquals(0, streams.endpoint().counters().total(StreamCounters.Event.INTERNAL_ERROR));
        relays(Protocol.TCP);
    }

    @Test
    void tlsIsResetOrWaitsForItsTurn() throws Exception {
        BusyGate busy = new BusyGate();
        open(address -> false, ProtocolDetectionLimits.DEFAULT.withGate(busy.gate));
        busy.fill(group.next());
        try (Wire refused = client()) {
            assertThrows(SocketException.class, () -> refused.startTls("xmpp-client"));
        }
        assertEquals(1, count("overloaded"));

        busy.emptyQueue();
        try (Wire queued = client()) {
            FutureTask<String> tls = new FutureTask<>(() -> queued.startTls("xmpp-client"));
            new Thread(tls, "queued client").start();
            busy.admitWhenQueued();
            tls.get();
            echoes(queued);
        }
    }
}
