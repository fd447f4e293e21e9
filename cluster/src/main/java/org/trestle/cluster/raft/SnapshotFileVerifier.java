package org.trestle.cluster.raft;

import com.google.common.io.CountingInputStream;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.trestle.cluster.log.LogException;

/**
 * Verifies a snapshot file while reading it as a stream. The file consists of Atomix's metadata, followed by the
 * replicated state with its checksum.
 */
final class SnapshotFileVerifier {
    private static final int HEADER = 64;
    private static final int LOCKED_AT = 20;
    private static final int SESSION_LONGS = 7;

    final long index;
    /** False for an unfinished snapshot, which Atomix deletes. */
    final boolean complete;

    private SnapshotFileVerifier(long index, boolean complete) {
        this.index = index;
        this.complete = complete;
    }

    static SnapshotFileVerifier of(Path file) throws LogException, IOException {
        try (CountingInputStream at =
                        new CountingInputStream(new BufferedInputStream(Files.newInputStream(file), 1 << 16));
                DataInputStream in = new DataInputStream(at)) {
            long size = Files.size(file);
            byte[] header = in.readNBytes(HEADER);
            if (header.length < HEADER || header[LOCKED_AT] == 0) {
                return new SnapshotFileVerifier(0, false);
            }
            long index = ByteBuffer.wrap(header).getLong();
            String name = LogDirectory.PREFIX + "-" + index + ".snapshot";
            if (!file.getFileName().toString().equals(name)) {
                throw damaged(file, 0, "its header says that it is " + name);
            }
            try {
                int content = in.readInt();
                if (content < 0 || content > size - at.getCount()) {
                    throw damaged(file, HEADER, size - at.getCount() + " of " + content + " bytes are there");
                }
                if (content > 0) {
                    service(file, at, in, at.getCount() + content);
                }
            } catch (EOFException failure) {
                throw damaged(file, at.getCount(), "it ends too early");
            }
            return new SnapshotFileVerifier(index, true);
        }
    }

    private static void service(Path file, CountingInputStream at, DataInputStream in, long end)
            throws LogException, IOException {
        int length = in.readInt();
        if (length != end - at.getCount()) {
            throw damaged(
                    file, at.getCount(), "a part of " + length + " bytes where " + (end - at.getCount()) + " are left");
        }
        names(file, at, in);
        in.skipNBytes(in.readInt()); // Skip the configuration of the Atomix service.
        names(file, at, in);
        in.skipNBytes(8 + 8);
        for (int sessions = in.readInt(); sessions > 0; sessions--) {
            in.skipNBytes(8);
            string(in);
            string(in);
            in.skipNBytes(SESSION_LONGS * 8);
        }
        long bodyOffset = at.getCount();
        try {
            SnapshotBody body = SnapshotBody.of(in.readNBytes(SnapshotBody.HEADER), in);
            if (body.left() != end - at.getCount()) {
                throw new IOException("the length is wrong");
            }
            body.transferTo(OutputStream.nullOutputStream());
        } catch (IOException | BufferUnderflowException damage) {
            throw damaged(file, bodyOffset, damage.getMessage() == null ? "it ends too early" : damage.getMessage());
        }
    }

    private static void names(Path file, CountingInputStream at, DataInputStream in) throws LogException, IOException {
        in.skipNBytes(8);
        long position = at.getCount();
        if (!string(in).equals(AtomixStateMachineType.NAME) || !string(in).equals(AtomixStateMachineType.SERVICE)) {
            throw damaged(file, position, "it belongs to a different state machine");
        }
    }

    private static String string(DataInputStream in) throws IOException {
        return in.readByte() == 0 ? "" : new String(in.readNBytes(in.readUnsignedShort()), StandardCharsets.UTF_8);
    }

    private static LogException damaged(Path file, long position, String detail) {
        return new LogException(
                file + " is damaged at position " + position + ": " + detail + "." + LogVerifier.ADVICE);
    }
}
