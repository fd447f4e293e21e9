package org.trestle.feature.upload;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.BackupSection;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.DiskBlobStore;
import org.trestle.store.blob.NoSpaceException;

/** Restores the content of uploaded files from one backup, and finds the files that remain unreadable. Its methods block. */
final class UploadRestorer {

    private final UploadService uploads;
    private final BackupSection.EntryReader in;

    /** The files whose content has been verified. */
    private final Set<String> intact = new HashSet<>();

    /** The files that are in the backup, but that this node's disk has no space for. */
    private final Set<String> withoutSpace = new HashSet<>();

    /** The next piece of the backup that has not been used, or null at the end. */
    private @Nullable UploadPiece piece;

    UploadRestorer(UploadService uploads, BackupSection.EntryReader in) {
        this.uploads = uploads;
        this.in = in;
    }

    /** Restores the files of the given accounts, and returns a description of each that cannot be read afterwards. */
    List<String> run(Predicate<String> owners) throws IOException, ConsoleException {
        uploads.bucket.check();
        piece = UploadPiece.next(in);
        while (piece != null) {
            restoreNextFile(piece);
        }
        List<String> missing = new ArrayList<>();
        UploadPolicy policy = uploads.settings.policy();
        for (UploadRecord upload :
                uploads.store.all().filter(each -> owners.test(each.account())).toList()) {
            if (upload.state() instanceof UploadRecord.Stored file
                    && !intact.contains(upload.id())
                    && upload.expiry(policy).isAfter(uploads.clock.get())) {
                String reason = whyMissing(upload, file);
                if (reason != null) {
                    missing.add(UploadBackup.describe(upload, reason));
                }
            }
        }
        uploads.maintenance.requestPass();
        return missing;
    }

    private @Nullable String whyMissing(UploadRecord upload, UploadRecord.Stored file) {
        if (withoutSpace.contains(upload.id())) {
            return "this node's disk has no space for it; a node that joins with \"backup restore\" restores it";
        }
        String bucketFailure = file.inS3() ? uploads.bucket.failure() : null;
        if (bucketFailure != null) {
            return "it is not in the backup, and S3 storage is unavailable: " + bucketFailure;
        }
        return uploads.contents.lost().probe(upload) == null
                ? null
                : "it is neither in the backup nor " + (file.inS3() ? "in the bucket" : "on a reachable node");
    }

    /** Uses the pieces from {@code first} up to the next piece at offset 0. */
    private void restoreNextFile(UploadPiece first) throws IOException, ConsoleException {
        // Content without a record is skipped. Earlier releases saved files that were uploaded during the backup.
        UploadRecord upload = uploads.store.get(first.uploadId());
        if (upload != null && upload.state() instanceof UploadRecord.Stored file) {
            if (first.isDeletion()) {
                Await.done(uploads.store.delete(List.of(upload)), Await.CHANGE_TIMEOUT);
            } else if (isPresent(upload, file)) {
                intact.add(upload.id());
            } else {
                try {
                    write(upload, file, first);
                    return;
                } catch (NoSpaceException full) {
                    withoutSpace.add(upload.id());
                }
            }
        }
        do {
            piece = UploadPiece.next(in);
        } while (piece != null && piece.offset() > 0);
    }

    /** Returns whether the file is intact where its record says, for example because an earlier attempt restored it. */
    private boolean isPresent(UploadRecord upload, UploadRecord.Stored file) {
        boolean isReachable = file.inS3()
                ? uploads.bucket.failure() == null
                : !Collections.disjoint(file.holders(), uploads.contents.members());
        return isReachable && uploads.contents.lost().check(upload) == null;
    }

    private void write(UploadRecord upload, UploadRecord.Stored file, UploadPiece first)
            throws IOException, ConsoleException {
        try (DiskBlobStore.Staged staged = uploads.contents.disk().stage(file.blob(), upload.size())) {
            UploadPiece current = first;
            do {
                staged.append(current.bytes());
                current = UploadPiece.next(in);
                piece = current;
            } while (current != null && current.offset() > 0);
            if (staged.writtenBytes() < upload.size()) {
                return;
            }
            if (!staged.publish().equals(file.sha256())) {
                throw new ConsoleException("an uploaded file of " + upload.account()
                        + " in the backup does not match its checksum; use another copy");
            }
        }
        record(upload.id(), place(upload, file));
        intact.add(upload.id());
    }

    /**
     * Moves a restored file to the bucket if one is enabled, so that the files need not fit on the disk. Otherwise, this
     * node holds the file, and background repair makes the second copy.
     */
    private UploadRecord.Stored place(UploadRecord upload, UploadRecord.Stored file) throws IOException {
        if (uploads.bucket.isEnabled()
                && uploads.bucket.failure() == null
                && uploads.contents.copyToBucket(file, upload.size())) {
            return file.at(List.of(), true);
        }
        return file.at(List.of(uploads.cluster.self()), false);
    }

    private void record(String id, UploadRecord.Stored file) throws ConsoleException, IOException {
        Await.done(
                OptimisticUpdate.retry(
                        number -> {
                            // The record is read again, because background repair may change it.
                            UploadRecord current = uploads.store.get(id);
                            return current == null
                                    ? CompletableFuture.completedFuture(true)
                                    : uploads.store.save(current.with(file));
                        },
                        saved -> !saved,
                        () -> new ConsoleException(
                                ErrorCategory.BUSY, "the record of the uploaded file " + id + " keeps changing")),
                Await.CHANGE_TIMEOUT);
        if (file.inS3()) {
            uploads.contents.disk().delete(file.blob());
        }
    }
}
