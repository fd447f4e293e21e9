package org.trestle.feature.upload;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.BackupSection;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.feature.upload.catalog.UploadRecord;

/**
 * A part of an uploaded file in a backup. The pieces of a file are consecutive. They start again at offset 0 if the first
 * copy turned out to be damaged, and they end early if the file could not be read. An empty piece means that the file was
 * deleted while the backup was being written.
 */
record UploadPiece(String uploadId, long offset, byte[] bytes) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    static BackupSection.Entry entry(UploadRecord upload, long offset, byte[] bytes) {
        int completedFiles = offset + bytes.length == upload.size() ? 1 : 0;
        return new BackupSection.Entry(upload.account(), completedFiles, FORMAT.write(out -> {
            out.writeUTF(upload.id());
            out.writeLong(offset);
            VersionedEncoding.bytes(out, bytes);
        }));
    }

    static BackupSection.Entry deletion(UploadRecord upload) {
        return entry(upload, 0, new byte[0]);
    }

    static @Nullable UploadPiece next(BackupSection.EntryReader in) throws IOException {
        BackupSection.Entry entry = in.next();
        return entry == null
                ? null
                : FORMAT.read(
                        entry.content(),
                        fields ->
                                new UploadPiece(fields.readUTF(), fields.readLong(), VersionedEncoding.bytes(fields)));
    }

    boolean isDeletion() {
        return bytes.length == 0;
    }
}
