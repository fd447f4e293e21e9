package org.trestle.operations.backup;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.BackupSection;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.runtime.shell.UnusableFileException;

/** Reads a backup sequentially, once. Any defect in the file causes an {@link UnusableFileException}. */
final class BackupReader {
    private final InputStream decrypted;
    private final DataInputStream in;
    private final BackupManifest contents;
    private final boolean hasTableFlags;
    private String table = "";
    private boolean hasVersions;
    private boolean hasSections;
    private boolean inSection;

    BackupReader(InputStream from, BackupCipher cipher) throws IOException {
        try {
            InputStream plain = new DecryptingInputStream(from, cipher);
            int version = new DataInputStream(plain).readUnsignedByte();
            if (version > BackupWriter.FORMAT_WITH_VERSIONS.version()) {
                throw new UnusableFileException(
                        "it was written by a newer version of Trestle; use that version or a later one");
            }
            hasSections = version >= BackupWriter.FORMAT_WITH_SECTIONS.version();
            hasTableFlags = version >= BackupWriter.FORMAT_WITH_VERSIONS.version();
            decrypted = plain;
            in = new DataInputStream(new BufferedInputStream(
                    version >= BackupWriter.COMPRESSED_FORMAT.version()
                            ? new InflaterInputStream(plain, new Inflater(), BackupCipher.BLOCK_BYTES)
                            : plain,
                    BackupCipher.BLOCK_BYTES));
            contents = BackupManifest.read(in);
            startTable();
        } catch (EOFException failure) {
            throw truncated();
        }
    }

    private void startTable() throws IOException {
        table = in.readUTF();
        hasVersions = hasTableFlags && !table.isEmpty() && in.readBoolean();
    }

    /** Returns whether the backup has the versions of the rows whose order matters. */
    boolean hasRowOrder() {
        return hasTableFlags;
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
     * Returns the next row of the current table in key order, with the version 0 unless the backup has it. At the end of the
     * table, it returns null and advances {@link #table}.
     */
    @Nullable
    Row next() throws IOException {
        try {
            if (in.readBoolean()) {
                return new Row(table, in.readUTF(), VersionedEncoding.bytes(in), hasVersions ? in.readLong() : 0);
            }
            startTable();
            if (table.isEmpty() && !hasSections) {
                requireEnd();
            }
            return null;
        } catch (EOFException failure) {
            throw truncated();
        }
    }

    /** Skips to the next section and returns its name, or the empty string after the last one. */
    String nextSection() throws IOException {
        while (!table.isEmpty()) {
            next();
        }
        while (inSection) {
            nextEntry();
        }
        if (!hasSections) {
            return "";
        }
        try {
            String name = in.readUTF();
            inSection = !name.isEmpty();
            hasSections = inSection;
            if (!hasSections) {
                requireEnd();
            }
            return name;
        } catch (EOFException failure) {
            throw truncated();
        }
    }

    /** Returns the next entry of the current section, or null at its end. */
    BackupSection.@Nullable Entry nextEntry() throws IOException {
        try {
            inSection = inSection && in.readBoolean();
            return inSection ? new BackupSection.Entry(in.readUTF(), in.readInt(), VersionedEncoding.bytes(in)) : null;
        } catch (EOFException failure) {
            throw truncated();
        }
    }

    private void requireEnd() throws IOException {
        // The compressed data may end with a full block, and only the last block proves that the file is complete.
        if (in.read() >= 0 || decrypted.read() >= 0) {
            throw new UnusableFileException("it has extra data at the end; use another copy");
        }
    }
}
