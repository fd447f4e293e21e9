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
import org.trestle.base.address.NodeAddress;

/** The cluster port of a node of an earlier release. It answers every request with no bytes. */
final class ReleasedPeer implements AutoCloseable {
    private static final long INSTANCE = 7;

    /** The subjects of the frames that have arrived. */
    final Set<String> subjects = ConcurrentHashMap.newKeySet();

    private final int newest;
    private final int oldest;
    private final ServerSocket port;
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** Accepts the protocol versions from {@code oldest} to {@code newest}. */
    ReleasedPeer(TransportIdentity identity, int newest, int oldest) throws Exception {
        this.newest = newest;
        this.oldest = oldest;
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
                    int offered = frame.readUnsignedByte();
                    int common = Math.min(newest, offered);
                    ByteBuf greeting = Unpooled.buffer()
                            .writeByte(common >= oldest ? common : newest)
                            .writeLong(INSTANCE)
                            .writeLong(FrameWireFormat.ADMITTED);
                    send(socket, kind, id, ByteBufUtil.getBytes(greeting));
                    continue;
                }
                subjects.add(subject);
                send(socket, FrameKind.RESPONSE, id, new byte[0]);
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
