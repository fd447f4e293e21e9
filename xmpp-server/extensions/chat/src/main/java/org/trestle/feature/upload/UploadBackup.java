package org.trestle.feature.upload;

import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.BackupSection;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.feature.upload.links.LinkCursor;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.ChecksumException;

/**
 * The section of a backup that holds the content of the uploaded files, in pieces. The files' metadata is backed up with
 * the replicated tables. Files in an S3 bucket are copied only on request; otherwise a restored cluster reads them from
 * the bucket with the restored access keys. A file that cannot be read does not stop a backup or a restore, but is
 * reported as missing.
 */
public final class UploadBackup implements BackupSection {
    public static final String NAME = "uploadedFiles";

    private static final int PIECE_BYTES = 512 << 10;

    private final UploadService uploads;

    public UploadBackup(UploadService uploads) {
        this.uploads = uploads;
    }

    @Override
    public String name() {
        return NAME;
    }

    /** Most uploads are pictures or encrypted files. */
    @Override
    public boolean isCompressible() {
        return false;
    }

    private Stream<UploadRecord> files() {
        return uploads.store.all().filter(upload -> upload.stored() != null);
    }

    @Override
    public boolean isEmpty() {
        return files().findAny().isEmpty();
    }

    @Override
    public boolean isEmpty(StateOnDisk state) {
        for (Iterator<Row> rows = state.tables().rows(UploadStore.TABLE); rows.hasNext(); ) {
            UploadRecord upload = UploadStore.decode(rows.next());
            if (upload != null && upload.stored() != null) {
                return false;
            }
        }
        return true;
    }

    @Override
    public List<String> save(Selection selection, EntryWriter out) throws IOException {
        List<String> missing = new ArrayList<>();
        for (Iterator<Row> rows = selection.tables().rows(UploadStore.TABLE); rows.hasNext(); ) {
            UploadRecord upload = UploadStore.decode(rows.next());
            if (upload != null
                    && upload.state() instanceof UploadRecord.Stored file
                    && selection.isSaved().test(upload.account())
                    && (!file.inS3() || selection.includesS3().test(upload.account()))) {
                String failure = save(upload, file, out);
                if (failure != null && wasDeletedSince(selection, upload)) {
                    out.write(UploadPiece.deletion(upload));
                } else if (failure != null) {
                    missing.add(describe(upload, failure));
                }
            }
        }
        return missing;
    }

    /** A node without a quorum also saves uploads that it has not applied, whose absence from its tables means nothing. */
    private boolean wasDeletedSince(Selection selection, UploadRecord upload) {
        return uploads.store.get(upload.id()) == null
                && uploads.cluster.tables().image().index()
                        >= selection.tables().index();
    }

    static String describe(UploadRecord upload, String reason) {
        return "the uploaded file " + upload.id() + " of " + upload.account() + " (" + upload.name() + ", "
                + ByteSizeFormat.format(upload.size()) + "): " + reason;
    }

    /** Writes one file. Returns why it cannot be read, or null. An exception means that the backup cannot be written. */
    private @Nullable String save(UploadRecord upload, UploadRecord.Stored file, EntryWriter out) throws IOException {
        String bucketFailure = uploads.bucket.failure();
        if (file.inS3() && file.holders().isEmpty() && bucketFailure != null) {
            return "S3 storage is unavailable: " + bucketFailure;
        }
        IOException failure = copy(upload, uploads.contents.open(upload, file, 0), out);
        if (failure == null) {
            return null;
        }
        if (failure instanceof ChecksumException) {
            uploads.contents.suspect(upload);
        } else if (file.inS3()) {
            uploads.bucket.check();
        }
        InputStream intact;
        try {
            intact = uploads.contents.lost().openIntactCopy(upload, file);
        } catch (IOException unreadable) {
            return FailureCauses.describe(unreadable);
        }
        failure = copy(upload, intact, out);
        return failure == null ? null : FailureCauses.describe(failure);
    }

    /** Writes the pieces of a file from its start, and closes the stream. Returns the failure of a read, or null. */
    private static @Nullable IOException copy(UploadRecord upload, InputStream content, EntryWriter out)
            throws IOException {
        try (content) {
            for (long offset = 0; offset < upload.size(); offset += PIECE_BYTES) {
                byte[] bytes;
                try {
                    bytes = content.readNBytes(PIECE_BYTES);
                } catch (IOException unreadable) {
                    return unreadable;
                }
                out.write(UploadPiece.entry(upload, offset, bytes));
            }
            return null;
        }
    }

    /**
     * Does nothing. The restore replaces the upload records, and background maintenance then deletes the content that
     * no record refers to.
     */
    @Override
    public void clear() {}

    @Override
    public List<String> restore(EntryReader in, Predicate<String> owners) throws IOException, ConsoleException {
        // Messages that were indexed while these files did not exist may link them.
        Await.done(LinkCursor.reset(uploads.cluster.tables()), Await.CHANGE_TIMEOUT);
        return new UploadRestorer(uploads, in).run(owners);
    }

    @Override
    public boolean needsRestoreOnJoin() {
        List<NodeId> members = uploads.contents.members();
        return files().flatMap(upload -> Stream.ofNullable(upload.stored()))
                .anyMatch(file -> !file.inS3() && Collections.disjoint(file.holders(), members));
    }

    @Override
    public DataLoss dataOf(@Nullable Set<String> owners) {
        return DataLoss.of(
                files().filter(upload -> owners == null
                                || (owners.contains(upload.account())
                                        && upload.usage().isOwned()))
                        .count(),
                "uploaded file",
                "uploaded files");
    }

    @Override
    public DataLoss lossFromSetting(Change.Op write) {
        UploadPolicy saved = uploads.settings.policyAfter(write);
        if (saved == null) {
            return DataLoss.NONE;
        }
        Instant now = uploads.clock.get();
        UploadPolicy current = uploads.settings.policy();
        return DataLoss.of(
                files().filter(upload -> upload.expiry(saved).isBefore(now)
                                && !upload.expiry(current).isBefore(now))
                        .count(),
                "uploaded file (\"xmpp upload limits\")",
                "uploaded files (\"xmpp upload limits\")");
    }
}
