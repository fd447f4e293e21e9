package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

final class CallBackTest {

    @Test
    void anIncomingConnectionCancelsTheReconnectBackoff() throws Exception {
        try (Mesh mesh = new Mesh()) {
            TransportLimits usual = TransportLimits.defaults();
            Duration never = Duration.ofHours(1);
            NettyTransport a = mesh.open(
                    mesh.identity(Mesh.A),
                    mesh.timers,
                    new TransportLimits(
                            usual.frameBytes(),
                            usual.pendingRequests(),
                            usual.queueBytes(),
                            usual.connectionsPerPeer(),
                            usual.handshakes(),
                            never,
                            never,
                            never,
                            never,
                            usual.joinFrameBytes(),
                            usual.joinConnections(),
                            usual.joinsPerMinute(),
                            usual.joinTime()));
            NettyTransport b = mesh.open(Mesh.B);
            a.addresses(Map.of(Mesh.B, Mesh.address(b)));
            until(() -> mesh.rejected(TransportMeters.Reason.NOT_A_MEMBER) >= 3);
            Mesh.failure(a.request(Mesh.B, "anything", new byte[0], never));
            assertFalse(a.writable(Mesh.B));

            b.addresses(Map.of(Mesh.A, Mesh.address(a)));
            until(() -> a.writable(Mesh.B));
        }
    }

    private static void until(BooleanSupplier condition) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Mesh.SECONDS);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "timed out waiting for the condition");
            LockSupport.parkNanos(1_000_000);
        }
    }
}
