package org.trestle.cluster.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.base.address.NodeAddress;

/** The cluster port of a node of a release from 1.1.0 to 1.3.0. It answers every request with its release. */
final class ReleasedPeer implements AutoCloseable {
    static final long INSTANCE = 7;

    /** The subjects of the frames that have arrived. */
    final Set<String> subjects = ConcurrentHashMap.newKeySet();

    private final String release;
    private final AtomicInteger requestsUntilStarted;
    private final ServerSocket port;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** @param requestsUntilStarted how many requests arrive before the node has registered its handlers */
    ReleasedPeer(TransportIdentity identity, String release, int requestsUntilStarted) throws Exception {
        this.release = release;
        this.requestsUntilStarted = new AtomicInteger(requestsUntilStarted);
        TlsCredential credential = new TlsCredential(identity.key(), List.of(identity.certificate()));
        port = PeerTls.context(credential, UntrustedPeersTest.ANYBODY)
                .getServerSocketFactory()
                .createServerSocket(0, 50, InetAddress.getLoopbackAddress());
        threads.submit(() -> {
            while (true) {
                Socket accepted = port.accept();
                threads.submit(() -> serve(accepted));
            }
        });
    }

    NodeAddress address() {
        return new NodeAddress("127.0.0.1", port.getLocalPort());
    }

    /** Runs until the other end closes the connection. */
    private Void serve(Socket socket) throws IOException {
        try (socket) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            while (true) {
                ByteBuf frame = Unpooled.wrappedBuffer(in.readNBytes(in.readInt()));
                FrameKind kind = FrameKind.of(frame.readUnsignedByte());
                String subject =
                        frame.readCharSequence(frame.readUnsignedByte(), UTF_8).toString();
                long id = frame.readLong();
                if (kind == FrameKind.HELLO) {
                    ByteBuf greeting = Unpooled.buffer()
                            .writeByte(FrameWireFormat.SHARED_VERSION)
                            .writeLong(INSTANCE)
                            .writeLong(FrameWireFormat.ADMITTED);
                    send(socket, kind, id, ByteBufUtil.getBytes(greeting));
                    continue;
                }
                subjects.add(subject);
                if (requestsUntilStarted.getAndDecrement() > 0) {
                    send(socket, FrameKind.FAILURE, id, (PeerException.UNKNOWN_SUBJECT + subject).getBytes(UTF_8));
                } else {
                    send(socket, FrameKind.RESPONSE, id, release.getBytes(UTF_8));
                }
            }
        }
    }

    private static void send(Socket socket, FrameKind kind, long id, byte[] body) throws IOException {
        ByteBuf out = Unpooled.buffer();
        FrameWireFormat.head(out, kind, "", id, body.length);
        socket.getOutputStream().write(ByteBufUtil.getBytes(out.writeBytes(body)));
    }

    @Override
    public void close() throws IOException {
        port.close();
        threads.shutdown();
    }
}
