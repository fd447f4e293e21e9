package org.trestle.node.backup;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.UnreadableException;
import org.trestle.node.shell.UnusableFileException;

/** Reads a backup sequentially, once. Any defect in the file causes an {@link UnusableFileException}. */
final class BackupReader {
    private final DataInputStream in;
    private final BackupManifest contents;
    private String table = "";

    BackupReader(InputStream from, BackupCipher cipher) throws IOException {
        try {
            in = BackupWriter.FORMAT.open(
                    new BufferedInputStream(new DecryptingInputStream(from, cipher), BackupCipher.BLOCK_BYTES));
            contents = BackupManifest.read(in);
            table = in.readUTF();
        } catch (UnreadableException exception) {
            throw new UnusableFileException(
                    "it was written by a newer version of Trestle; use that version or a later one");
        } catch (EOFException failure) {
            throw truncated();
        }
    }

    private static UnusableFileException truncated() {
        return new UnusableFileException("it is truncated; use another copy");
    }

    BackupManifest contents() {
        return contents;
    }

    /** Returns the name of the table that {@link #next} reads, or the empty string after the last table. */
    String table() {
        return table;
    }

    /**
     * Returns the next row of the current table in key order. At the end of the table, it returns null and advances
     * {@link #table}.
     */
    @Nullable
    Row next() throws IOException {
        try {
            if (in.readBoolean()) {
                return new Row(table, in.readUTF(), ByteFormat.bytes(in), 0);
            }
            table = in.readUTF();
            if (table.isEmpty() && in.read() >= 0) {
                throw new UnusableFileException("it has extra data at the end; use another copy");
            }
            return null;
        } catch (EOFException failure) {
            throw truncated();
        }
    }
}
