package org.trestle.feature.upload.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.store.blob.DiskBlobStore;

/**
 * Copies blobs (uploaded file contents) between nodes in RPCs. Each transfer has only one chunk in flight, so it runs
 * at the speed of the slower disk and cannot fill the send queue between the nodes. The public methods block.
 * Thread-safe.
 */
public final class NodeBlobCopier implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeBlobCopier.class);
    private static final String READ = "upload-read";
    private static final String WRITE = "upload-write";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int READ_PIECE_BYTES = 128 * 1024;
    private static final int WRITE_PIECE_BYTES = 256 * 1024;
    private static final int MAX_INCOMING_BLOBS = 256;
    private static final Duration INCOMING_TIMEOUT = Duration.ofMinutes(1);

    private final NodeRpc rpc;
    private final Predicate<NodeId> isUp;
    private final DiskBlobStore disk;
    private final LongSupplier nanos;

    /**
     * Runs the read and write requests of other nodes. Its tasks never call another node, so two nodes cannot deadlock.
     */
    private final ExecutorService executor = BlockingAsyncAdapter.newExecutor("upload-peer", 4);

    /**
     * The partly received blobs, by name. An entry is removed while a chunk is being written to it, and put back if
     * more chunks are expected.
     */
    private final Map<String, Incoming> incoming = new ConcurrentHashMap<>();

    private record Incoming(DiskBlobStore.Staged staged, long lastNanos) {}

    private record Piece(String blob, long size, long offset, byte[] bytes) {
        byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(blob);
                out.writeLong(size);
                out.writeLong(offset);
                VersionedEncoding.bytes(out, bytes);
            });
        }

        static Piece decode(byte[] request) {
            return FORMAT.read(
                    request, in -> new Piece(in.readUTF(), in.readLong(), in.readLong(), VersionedEncoding.bytes(in)));
        }
    }

    public NodeBlobCopier(Cluster cluster, DiskBlobStore disk, LongSupplier nanos) {
        this.rpc = cluster.rpc();
        this.isUp = node -> cluster.members().isServerUp(node);
        this.disk = disk;
        this.nanos = nanos;
        rpc.register(READ, request -> BlockingAsyncAdapter.submit(executor, () -> serveRead(Piece.decode(request))));
        rpc.register(WRITE, request -> BlockingAsyncAdapter.submit(executor, () -> serveWrite(Piece.decode(request))));
    }

    /** Copies a local blob to a node, and returns when that node has flushed a copy with this hash to its disk. */
    void send(NodeId node, String blob, long size, String sha256) throws IOException {
        byte[] response = new byte[0];
        try (InputStream content = disk.open(blob, 0)) {
            for (long offset = 0; offset < size; offset += WRITE_PIECE_BYTES) {
                Piece piece = new Piece(blob, size, offset, content.readNBytes(WRITE_PIECE_BYTES));
                response = call(node, WRITE, piece.encode());
            }
        }
        if (!sha256.equals(new String(response, UTF_8))) {
            throw new IOException("the copy on node " + node + " does not match its checksum");
        }
    }

    /** Returns a stream of a node's copy. Reading fails if the node has no copy of this size. */
    InputStream open(NodeId node, String blob, long size, long from) {
        return new InputStream() {
            private InputStream piece = InputStream.nullInputStream();
            private long offset = from;

            @Override
            public int read() throws IOException {
                return current().read();
            }

            @Override
            public int read(byte[] into, int at, int length) throws IOException {
                return current().read(into, at, length);
            }

            private InputStream current() throws IOException {
                if (piece.available() == 0 && offset < size) {
                    byte[] bytes = call(node, READ, new Piece(blob, size, offset, new byte[0]).encode());
                    offset += bytes.length;
                    piece = new ByteArrayInputStream(bytes);
                }
                return piece;
            }
        };
    }

    /** Sends a bulk request. Fails as soon as the node is down, which is much sooner than the request would time out. */
    byte[] call(NodeId node, String subject, byte[] request) throws IOException {
        if (!isUp.test(node)) {
            throw new IOException("node " + node + " is down");
        }
        return BlockingAsyncAdapter.awaitWhile(() -> isUp.test(node), rpc.callBulk(node, subject, request));
    }

    private byte[] serveRead(Piece wanted) throws IOException {
        if (disk.size(wanted.blob()) != wanted.size()) {
            throw new IOException("the node has no complete copy");
        }
        try (InputStream content = disk.open(wanted.blob(), wanted.offset())) {
            return content.readNBytes(READ_PIECE_BYTES);
        }
    }

    /**
     * Writes one chunk of a blob that another node sends. Returns the blob's hash after the last chunk, and an empty
     * array after any other.
     */
    private byte[] serveWrite(Piece piece) throws IOException {
        Incoming previous = incoming.remove(piece.blob());
        if (previous == null && (piece.offset() != 0 || incoming.size() >= MAX_INCOMING_BLOBS)) {
            throw new IOException("the transfer has timed out, or the node is receiving too many files");
        }
        DiskBlobStore.Staged staged = previous == null ? disk.stage(piece.blob(), piece.size()) : previous.staged();
        boolean continues = false;
        try {
            if (staged.writtenBytes() != piece.offset()) {
                throw new IOException("a piece of the file is missing");
            }
            staged.append(piece.bytes());
            continues = staged.writtenBytes() < piece.size();
            return continues ? new byte[0] : staged.publish().getBytes(UTF_8);
        } finally {
            if (continues) {
                incoming.put(piece.blob(), new Incoming(staged, nanos.getAsLong()));
            } else {
                staged.close();
            }
        }
    }

    /** Discards the incomplete copies whose senders have stopped. */
    void discardAbandoned() {
        long now = nanos.getAsLong();
        discard(each -> now - each.lastNanos() > INCOMING_TIMEOUT.toNanos());
    }

    private void discard(Predicate<Incoming> selected) {
        incoming.forEach((blob, each) -> {
            if (selected.test(each) && incoming.remove(blob, each)) {
                try {
                    each.staged().close();
                } catch (IOException failure) {
                    LOG.warn("cannot delete an incomplete upload; the next start deletes it: {}", failure.toString());
                }
            }
        });
    }

    @Override
    public void close() {
        BlockingAsyncAdapter.stop(executor);
        discard(each -> true);
    }
}
