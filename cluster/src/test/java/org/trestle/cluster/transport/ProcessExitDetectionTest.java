package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.transport.Mesh.A;
import static org.trestle.cluster.transport.Mesh.B;
import static org.trestle.cluster.transport.Mesh.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;

/** Tests on real sockets how an exited process is distinguished from an unreachable one. */
@Tag("slow")
final class ProcessExitDetectionTest {
    private final Mesh mesh = new Mesh();
    private final CompletableFuture<Void> refused = new CompletableFuture<>();

    @AfterEach
    void close() throws Exception {
        mesh.close();
    }

    private void meet(NettyTransport a, NettyTransport b, NodeAddress toB, NodeAddress toA) throws Exception {
        for (NettyTransport each : List.of(a, b)) {
            each.handle("echo", (from, body) -> CompletableFuture.completedFuture(body));
        }
        a.onRefused(node -> refused.complete(null));
        a.addresses(Map.of(B, toB));
        b.addresses(Map.of(A, toA));
        reach(a, B);
        reach(b, A);
        assertFalse(a.hasExited(B));
    }

    /** Retries, because a busy machine can be too slow for the first handshake. */
    private static void reach(NettyTransport from, NodeId to) throws Exception {
        while (!from.request(to, "echo", new byte[0], Duration.ofSeconds(60))
                .handle((answer, failure) -> failure == null)
                .toCompletableFuture()
                .get(Mesh.SECONDS, TimeUnit.SECONDS)) {
            continue;
        }
    }

    /** The kernel closes a killed process's connections and port with neither a TLS close_notify nor a reset. */
    @Test
    void detectsAnExitedProcess() throws Exception {
        NettyTransport a = mesh.open(A);
        NettyTransport b = mesh.open(B);
        try (Relay toB = new Relay(b.port());
                Relay toA = new Relay(a.port())) {
            meet(a, b, toB.address(), toA.address());
            toB.end();
            toA.end();
            await(refused);
            // Check after each refusal, because another event loop may see the last connection close slightly later.
            for (int dial = 0; dial < 1000 && !a.hasExited(B); dial++) {
                Mesh.failure(a.request(B, "echo", new byte[0], Duration.ofSeconds(60)));
            }
            assertTrue(a.hasExited(B));
        }
    }

    @Test
    void aGracefulCloseIsNotAProcessExit() throws Exception {
        NettyTransport a = mesh.open(A);
        NettyTransport b = mesh.open(B);
        meet(a, b, Mesh.address(b), Mesh.address(a));
        await(b.close());
        await(refused);
        for (int dial = 0; dial < 50; dial++) {
            Mesh.failure(a.request(B, "echo", new byte[0], Duration.ofSeconds(60)));
            assertFalse(a.hasExited(B), "the process may still run, with another identity or port");
        }
    }

    @Test
    void aRejectingFirewallIsNotAProcessExit() throws Exception {
        NettyTransport a = mesh.open(A);
        NettyTransport b = mesh.open(B);
        try (Relay toB = new Relay(b.port());
                Relay toA = new Relay(a.port())) {
            meet(a, b, toB.address(), toA.address());
            toB.reject();
            toA.reject();
            await(refused);
            for (int dial = 0; dial < 50; dial++) {
                Mesh.failure(a.request(B, "echo", new byte[0], Duration.ofSeconds(60)));
                assertFalse(a.hasExited(B), "the process is running");
            }
        }
    }

    /** A TCP proxy between two nodes. It can close or reset all connections and refuse new ones. */
    private static final class Relay implements AutoCloseable {
        private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        private final List<Socket> sockets = new CopyOnWriteArrayList<>();
        private volatile boolean ended;

        Relay(int port) throws IOException {
            thread(() -> {
                while (true) {
                    Socket from = server.accept();
                    Socket to = new Socket(InetAddress.getLoopbackAddress(), port);
                    sockets.addAll(List.of(from, to));
                    if (ended) {
                        end();
                    }
                    thread(() -> from.getInputStream().transferTo(to.getOutputStream()));
                    thread(() -> to.getInputStream().transferTo(from.getOutputStream()));
                }
            });
        }

        private interface Work {
            void run() throws IOException;
        }

        private static void thread(Work work) {
            Thread thread = new Thread(
                    () -> {
                        try {
                            work.run();
                        } catch (IOException over) {
                            // the relay was closed, or one side has gone
                        }
                    },
                    "relay");
            thread.setDaemon(true);
            thread.start();
        }

        NodeAddress address() {
            return new NodeAddress("127.0.0.1", server.getLocalPort());
        }

        /**
         * Both sides read end of stream. Their further output is consumed, because unread bytes would cause a reset.
         */
        void end() throws IOException {
            ended = true;
            server.close();
            for (Socket socket : sockets) {
                if (!socket.isOutputShutdown()) {
                    socket.shutdownOutput();
                }
            }
        }

        void reject() throws IOException {
            server.close();
            for (Socket socket : sockets) {
                if (!socket.isClosed()) {
                    socket.setSoLinger(true, 0);
                    socket.close();
                }
            }
        }

        @Override
        public void close() throws IOException {
            reject();
        }
    }
}
