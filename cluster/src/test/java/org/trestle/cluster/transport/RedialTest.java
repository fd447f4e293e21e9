package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.transport.Mesh.A;
import static org.trestle.cluster.transport.Mesh.B;
import static org.trestle.cluster.transport.Mesh.await;
import static org.trestle.cluster.transport.Mesh.failure;

import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.transport.PeerException.Kind;
import org.trestle.testing.RefusingPort;

/** Tests reconnect delays and request timeouts with a manual clock. */
final class RedialTest {
    private static final TransportLimits LIMITS = TransportLimits.defaults();
    private final Mesh mesh = new Mesh();
    private final RecordingTimers time = new RecordingTimers();

    @AfterEach
    void close() throws Exception {
        mesh.close();
    }

    private PeerRequestSender link(int port, TransportIdentity identity) {
        PeerLinkDependencies context =
                new PeerLinkDependencies(mesh.group, null, time, LIMITS, new TransportMeters(mesh.meters()), identity);
        Peer peer = new Peer(B, new NodeAddress("127.0.0.1", port));
        return new PeerRequestSender(context, mesh.group.next(), peer, node -> {});
    }

    /** Returns the next delay that is not a handshake timeout. */
    private Duration nextPause() throws Exception {
        for (; ; ) {
            Duration delay = time.delays.poll(Mesh.SECONDS, TimeUnit.SECONDS);
            assertTrue(delay != null, "no backoff was started");
            if (!delay.equals(LIMITS.handshakeTime())) {
                return delay;
            }
        }
    }

    @Test
    void backsOffUpToOneSecond() throws Exception {
        PeerRequestSender link = link(RefusingPort.shared(), mesh.identity(A));
        link.loop().execute(link::connect);
        List<Long> pauses = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            Duration pause = nextPause();
            pauses.add(pause.toMillis());
            time.advance(pause);
        }
        assertEquals(List.of(50L, 100L, 200L, 400L, 800L, 1000L, 1000L, 1000L), pauses);
        link.loop().execute(() -> link.close("over"));
    }

    @Test
    void connectsImmediatelyForARequest() throws Exception {
        PeerRequestSender link = link(RefusingPort.shared(), mesh.identity(A));
        BlockingQueue<Long> refused = new LinkedBlockingQueue<>();
        link.context().refusedListeners.add(node -> refused.add(time.nanos()));
        link.loop().execute(link::connect);
        for (int i = 0; i < 5; i++) {
            // The clock is stopped, so no backoff ends. Each request must still trigger its own connection attempt.
            assertEquals(
                    Kind.REFUSED,
                    failure(link.submit("s", new byte[0], Duration.ofSeconds(1)))
                            .kind());
        }
        for (int i = 0; i < 5; i++) {
            assertEquals(1L, refused.poll(Mesh.SECONDS, TimeUnit.SECONDS), "all at the same instant");
        }
        link.loop().execute(() -> link.close("over"));
    }

    @Test
    void timesOutARequestExactlyAtItsDeadline() throws Exception {
        NettyTransport b = mesh.open(B);
        NettyTransport a = mesh.open(mesh.identity(A), time, LIMITS);
        CompletableFuture<Void> asked = new CompletableFuture<>();
        b.handle("echo", (from, body) -> CompletableFuture.completedFuture(body));
        b.handle("never", (from, body) -> {
            asked.complete(null);
            return new CompletableFuture<>();
        });
        mesh.introduce();
        CompletionStage<byte[]> never = a.request(B, "never", new byte[0], Duration.ofMillis(500));
        await(asked);
        time.advance(Duration.ofMillis(499));
        await(a.request(B, "echo", new byte[0], Duration.ofSeconds(9)));
        assertTrue(!never.toCompletableFuture().isDone(), "one millisecond is left");
        time.advance(Duration.ofMillis(1));
        assertEquals(Kind.TIMEOUT, failure(never).kind());
        await(a.request(B, "echo", new byte[0], Duration.ofSeconds(9)));
    }

    @Test
    void doesNotReportAnUnsentRequestAsSent() throws Exception {
        try (ServerSocket silent = new ServerSocket(0)) {
            PeerRequestSender link = link(silent.getLocalPort(), mesh.identity(A));
            CompletionStage<byte[]> answer = link.submit("s", new byte[0], Duration.ofMillis(200));
            while (!time.delays.take().equals(Duration.ofMillis(200))) {
                continue;
            }
            time.advance(Duration.ofMillis(200));
            PeerException why = failure(answer);
            assertEquals(Kind.UNREACHABLE, why.kind(), "it was never sent");
            CompletionStage<byte[]> second = link.submit("s", new byte[0], Duration.ofSeconds(60));
            while (!time.delays.take().equals(Duration.ofSeconds(60))) {
                continue;
            }
            time.advance(LIMITS.handshakeTime());
            assertTrue(failure(second).getMessage().contains("no answer within 3000 ms"), "the handshake timeout");
            link.loop().execute(() -> link.close("over"));
        }
    }

    @Test
    void reconnectsWhenAConnectedPeerStopsResponding() throws Exception {
        NettyTransport b = mesh.open(B);
        NettyTransport a = mesh.open(mesh.identity(A), time, LIMITS);
        BlockingQueue<CompletableFuture<byte[]>> held = new LinkedBlockingQueue<>();
        b.handle("hold", (from, body) -> {
            CompletableFuture<byte[]> answer = new CompletableFuture<>();
            held.add(answer);
            return answer;
        });
        b.handle("echo", (from, body) -> CompletableFuture.completedFuture(body));
        mesh.introduce();
        await(a.request(B, "echo", new byte[0], Duration.ofSeconds(9)));
        CompletionStage<byte[]> first = a.request(B, "hold", new byte[0], Duration.ofSeconds(1));
        CompletionStage<byte[]> second = a.request(B, "hold", new byte[0], LIMITS.silence());
        held.poll(Mesh.SECONDS, TimeUnit.SECONDS);
        held.poll(Mesh.SECONDS, TimeUnit.SECONDS);
        time.advance(Duration.ofSeconds(1));
        assertEquals(Kind.TIMEOUT, failure(first).kind());
        CompletionStage<byte[]> rides = a.request(B, "hold", new byte[0], Duration.ofSeconds(60));
        held.poll(Mesh.SECONDS, TimeUnit.SECONDS);
        time.advance(LIMITS.silence().minusSeconds(1));
        assertEquals(Kind.TIMEOUT, failure(second).kind());
        PeerException lost = failure(rides);
        assertEquals(Kind.TIMEOUT, lost.kind(), "the connection is closed after three seconds without input");
        assertTrue(lost.getMessage().contains("connection was lost"), lost.getMessage());
        await(a.request(B, "echo", new byte[0], Duration.ofSeconds(9)));
    }
}
