package org.trestle.node.upload;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Failures;
import org.trestle.node.backup.BackupSection;
import org.trestle.node.console.Await;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.upload.catalog.UploadRecord;
import org.trestle.store.blob.ChecksumException;
import org.trestle.store.blob.DiskBlobStore;
import org.trestle.store.blob.NoSpaceException;

/**
 * The uploads' section of a backup: the content of the files on the nodes' disks, in pieces. Their records are in the
 * tables. Files in a bucket stay there, and a restored cluster reads them with the restored keys.
 */
public final class UploadBackup implements BackupSection {
    private static final int PIECE_BYTES = 512 << 10;
    private static final ByteFormat FORMAT = new ByteFormat(1);

    private final UploadService uploads;

    private record Piece(String uploadId, long offset, byte[] bytes) {
        byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(uploadId);
                out.writeLong(offset);
                ByteFormat.bytes(out, bytes);
            });
        }

        static @Nullable Piece next(EntryReader in) throws IOException {
            Entry entry = in.next();
            return entry == null
                    ? null
                    : FORMAT.read(
                            entry.content(),
                            fields -> new Piece(fields.readUTF(), fields.readLong(), ByteFormat.bytes(fields)));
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

    /** Returns the next piece, or null if the file has been deleted meanwhile. */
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
                    "cannot read an uploaded file of " + upload.account() + ": " + Failures.describe(unreadable)
                            + "; retry in a minute with all nodes up, or give the file up with \"xmpp upload del "
                            + upload.id() + "\"",
                    unreadable);
        }
    }

    /** Does nothing, because the restore replaces the records, and the content of the old ones is then deleted. */
    @Override
    public void clear() {}

    @Override
    public void restore(EntryReader in) throws IOException, ConsoleException {
        for (Piece piece = Piece.next(in); piece != null; ) {
            UploadRecord upload = uploads.store.get(piece.uploadId());
            // A file has no record if it was uploaded after the tables had been captured.
            piece = upload != null && upload.state() instanceof UploadRecord.Stored file
                    ? restore(upload, file, piece, in)
                    : Piece.next(in);
        }
        uploads.maintenance.requestPass();
    }

    /** Stores one file on this node, from where it is replicated as usual. Returns the first piece of the next file. */
    private @Nullable Piece restore(UploadRecord upload, UploadRecord.Stored file, Piece first, EntryReader in)
            throws IOException, ConsoleException {
        try (DiskBlobStore.Staged staged = uploads.contents.disk().stage(file.blob(), upload.size())) {
            Piece piece = first;
            for (; piece != null && piece.uploadId().equals(upload.id()); piece = Piece.next(in)) {
                staged.append(piece.bytes());
            }
            if (staged.writtenBytes() < upload.size()) {
                // The file was deleted while the backup was being written.
                Await.done(uploads.store.delete(List.of(upload)), Await.CHANGE_TIMEOUT);
            } else if (staged.publish().equals(file.sha256())) {
                // A conflict means that the maintenance has already found the copy, or that the file has been deleted.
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
