package org.trestle.turn.probe;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.SecureRandom;
import org.junit.jupiter.api.Test;
import org.trestle.testing.RefusingPort;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.StunWriter;

final class ProbeConnectionTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int TIMEOUT_MILLIS = 60_000;

    private static ProbeTarget target(int port, Protocol way) {
        return new ProbeTarget("node1", new InetSocketAddress(LOOPBACK, port), way);
    }

    private static byte[] answer() {
        ByteBuf into = Unpooled.buffer();
        return ByteBufUtil.getBytes(new StunWriter()
                .begin(into, StunMethod.BINDING.type(StunClass.SUCCESS), 1, 2)
                .end());
    }

    /** The probe never releases its buffers, so they must not require releasing. */
    @Test
    void receivedBuffersNeedNoRelease() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
                ProbeConnection leg = ProbeConnection.open(target(server.getLocalPort(), Protocol.TCP));
                Socket accepted = server.accept()) {
            byte[] answer = answer();
            for (int i = 0; i < 2; i++) {
                accepted.getOutputStream().write(answer);
                ByteBuf received = leg.receive(TIMEOUT_MILLIS);
                assertNotNull(received);
                assertTrue(received.hasArray(), "heap memory, which is garbage collected");
                assertArrayEquals(answer, ByteBufUtil.getBytes(received));
            }
        }
    }

    @Test
    void closedPortIsDescribedInTheMessage() throws IOException {
        int port = RefusingPort.shared();
        ProbeClient.ProbeFailedException stopped = assertThrows(ProbeClient.ProbeFailedException.class, () -> {
            try (ProbeClient client = new ProbeClient(
                    target(port, Protocol.UDP), new ProbeLogin("probe", "secret"), new SecureRandom(), 1)) {
                client.allocate();
            }
        });
        assertEquals(RelayProbeResult.Outcome.NOTHING_ARRIVED, stopped.verdict().outcome());
        assertEquals(target(port, Protocol.UDP), stopped.verdict().unreachable());
        assertTrue(
                stopped.verdict().message().contains("(nothing listens there)"),
                stopped.verdict().message());
    }
}
