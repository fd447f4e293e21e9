package org.trestle.node.upload;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.FailureCauses;
import org.trestle.cluster.api.VersionedEncoding;
import org.trestle.node.backup.BackupSection;
import org.trestle.node.console.Await;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.upload.catalog.UploadRecord;
import org.trestle.store.blob.ChecksumException;
import org.trestle.store.blob.DiskBlobStore;
import org.trestle.store.blob.NoSpaceException;

/**
 * The section of a backup that holds the content of the uploaded files on the nodes' disks, in chunks. The files'
 * metadata is backed up with the replicated tables. Files in an S3 bucket are not copied; a restored cluster reads them
 * from the bucket with the restored access keys.
 */
public final class UploadBackup implements BackupSection {
    private static final int PIECE_BYTES = 512 << 10;
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final UploadService uploads;

    private record Piece(String uploadId, long offset, byte[] bytes) {
        byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(uploadId);
                out.writeLong(offset);
                VersionedEncoding.bytes(out, bytes);
            });
        }

        static @Nullable Piece next(EntryReader in) throws IOException {
            Entry entry = in.next();
            return entry == null
                    ? null
                    : FORMAT.read(
                            entry.content(),
                            fields -> new Piece(fields.readUTF(), fields.readLong(), VersionedEncoding.bytes(fields)));
        }
    }

    public UploadBackup(UploadService uploads) {
        this.uploads = uploads;
    }

    @Override
    public String name() {
        return "uploadedFiles";
    }

    private Stream<UploadRecord> filesOnDisks() {
        return uploads.store.all().filter(upload -> upload.state() instanceof UploadRecord.Stored file && !file.inS3());
    }

    @Override
    public boolean isEmpty() {
        return filesOnDisks().findAny().isEmpty();
    }

    @Override
    public void save(Predicate<String> isSaved, EntryWriter out) throws IOException, ConsoleException {
        for (UploadRecord upload :
                filesOnDisks().filter(each -> isSaved.test(each.account())).toList()) {
            try (InputStream content = uploads.contents.open(upload, Objects.requireNonNull(upload.stored()), 0)) {
                for (long offset = 0; offset < upload.size(); offset += PIECE_BYTES) {
                    byte[] bytes = read(upload, content);
                    if (bytes == null) {
                        break;
                    }
                    int completedFiles = offset + bytes.length == upload.size() ? 1 : 0;
                    out.write(new Entry(
                            upload.account(), completedFiles, new Piece(upload.id(), offset, bytes).encode()));
                }
            }
        }
    }

    /**
     * Reads the next chunk of an uploaded file. Returns null if the read fails because the file has been deleted during
     * the backup.
     */
    private byte @Nullable [] read(UploadRecord upload, InputStream content) throws ConsoleException {
        try {
            return content.readNBytes(PIECE_BYTES);
        } catch (IOException unreadable) {
            if (uploads.store.get(upload.id()) == null) {
                return null;
            }
            if (unreadable instanceof ChecksumException) {
                uploads.contents.suspect(upload);
            }
            throw new ConsoleException(
                    "cannot read an uploaded file of " + upload.account() + ": " + FailureCauses.describe(unreadable)
                            + "; retry in a minute with all nodes up, or give the file up with \"xmpp upload del "
                            + upload.id() + "\"",
                    unreadable);
        }
    }

    /**
     * Does nothing. The restore replaces the upload records, and background maintenance then deletes the content that
     * no record refers to.
     */
    @Override
    public void clear() {}

    @Override
    public void restore(EntryReader in) throws IOException, ConsoleException {
        for (Piece piece = Piece.next(in); piece != null; ) {
            UploadRecord upload = uploads.store.get(piece.uploadId());
            // Skip content that has no upload record: that file was uploaded after the backup had captured the tables.
            piece = upload != null && upload.state() instanceof UploadRecord.Stored file
                    ? restore(upload, file, piece, in)
                    : Piece.next(in);
        }
        uploads.maintenance.requestPass();
    }

    /**
     * Restores one file to this node's disk; background repair replicates it later. Returns the first chunk of the next
     * file in the backup, or null at the end.
     */
    private @Nullable Piece restore(UploadRecord upload, UploadRecord.Stored file, Piece first, EntryReader in)
            throws IOException, ConsoleException {
        try (DiskBlobStore.Staged staged = uploads.contents.disk().stage(file.blob(), upload.size())) {
            Piece piece = first;
            for (; piece != null && piece.uploadId().equals(upload.id()); piece = Piece.next(in)) {
                staged.append(piece.bytes());
            }
            if (staged.writtenBytes() < upload.size()) {
                // The content is incomplete because the file was deleted while the backup was being written, so delete
                // its record too.
                Await.done(uploads.store.delete(List.of(upload)), Await.CHANGE_TIMEOUT);
            } else if (staged.publish().equals(file.sha256())) {
                // Record this node as the file's holder. A version conflict is ignored: it means that background repair
                // has already recorded this copy, or that the file has been deleted.
                Await.done(
                        uploads.store.save(upload.with(file.at(List.of(uploads.cluster.self()), false))),
                        Await.CHANGE_TIMEOUT);
            } else {
                throw new ConsoleException("an uploaded file of " + upload.account()
                        + " in the backup does not match its checksum; use another copy");
            }
            return piece;
        } catch (NoSpaceException full) {
            throw new ConsoleException(
                    "the disk has no space for the uploaded files in the backup; free space and repeat the command",
                    full);
        }
    }
}
