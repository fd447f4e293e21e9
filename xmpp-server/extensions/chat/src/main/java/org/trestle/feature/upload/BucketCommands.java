package org.trestle.feature.upload;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.trestle.admin.settings.BucketOptions;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.BlobStore;
import org.trestle.store.blob.S3Location;

/** The {@code xmpp upload s3} commands. */
final class BucketCommands {
    /** The number of files whose size is compared at a new bucket URL. The names of all files are compared. */
    private static final int SAMPLED_FILES = 20;

    private final UploadService uploads;

    BucketCommands(UploadService uploads) {
        this.uploads = uploads;
    }

    static List<CommandDefinition<BucketCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp upload s3 enable",
                        "<url> [<access-key>] " + BucketOptions.USAGE + " [--force]",
                        "tests an S3 bucket and moves the uploaded files there; bundle: the CA of its certificate",
                        BucketCommands::enable),
                CommandDefinition.change(
                        "xmpp upload s3 disable",
                        "",
                        "moves the uploaded files from the bucket back to the nodes' disks",
                        (commands, request) -> DestructiveOperationLock.run(
                                commands.uploads.cluster, "xmpp upload s3 disable", commands::disable)),
                CommandDefinition.change(
                        "xmpp upload s3 remove",
                        "[--force]",
                        "forgets a disabled bucket and its keys, once it holds no files",
                        (commands, request) -> DestructiveOperationLock.run(
                                commands.uploads.cluster, "xmpp upload s3 remove", () -> commands.remove(request))));
    }

    private Stream<UploadRecord> filesInBucket() {
        return uploads.store.all().filter(upload -> upload.state() instanceof UploadRecord.Stored file && file.inS3());
    }

    private List<UploadRecord> filesOnlyInBucket() {
        return filesInBucket()
                .filter(upload ->
                        Objects.requireNonNull(upload.stored()).holders().isEmpty())
                .toList();
    }

    Confirmation enable(ConsoleRequest request) throws ConsoleException, IOException {
        S3Location location = BucketOptions.location(request);
        BlobStore target;
        try {
            target = uploads.bucket.open(location);
            uploads.bucket.probe(target);
        } catch (IOException unusable) {
            throw unusable(unusable);
        }
        DestructiveOperationLock.run(uploads.cluster, "xmpp upload s3 enable", () -> {
            DataLossGuard.check(uploads.cluster, request, () -> lossOfEnabling(location, target));
            return Await.appliedEverywhere(
                    uploads.cluster, uploads.settings.save(new UploadSettingsStore.Bucket(location, true)));
        });
        String enabled = "new files are stored in " + location
                + ", and the others are moving there; \"xmpp upload status\" shows the progress";
        return target.keepsDeletedContent()
                ? Confirmation.of(
                        enabled,
                        "the bucket keeps deleted files as old versions; allow the key to list and delete versions, or"
                                + " let a lifecycle rule expire them")
                : Confirmation.of(enabled);
    }

    private DataLoss lossOfEnabling(S3Location location, BlobStore target) throws ConsoleException {
        UploadSettingsStore.Bucket current = uploads.settings.bucket();
        // Files that are on their way back to the disks count too, because enabling a bucket drops their local copies.
        List<UploadRecord> files = filesInBucket().toList();
        if (files.isEmpty()) {
            return DataLoss.NONE;
        }
        if (current != null && current.location().url().equals(location.url())) {
            return uploads.contents.ownsBucket()
                    ? DataLoss.NONE
                    : DataLoss.of("up to " + files.size() + " files of the cluster that this one was restored from or"
                            + " has left, as soon as they expire or are deleted here");
        }
        Map<String, Long> missing = new HashMap<>();
        files.forEach(
                upload -> missing.put(Objects.requireNonNull(upload.stored()).blob(), upload.size()));
        try {
            Map<String, Long> sample = new HashMap<>();
            target.list(blob -> {
                Long size = missing.remove(blob);
                if (size != null && sample.size() < SAMPLED_FILES) {
                    sample.put(blob, size);
                }
            });
            for (Map.Entry<String, Long> file : sample.entrySet()) {
                if (target.size(file.getKey()) != file.getValue()) {
                    missing.put(file.getKey(), file.getValue());
                }
            }
        } catch (IOException unusable) {
            throw unusable(unusable);
        }
        String lacked = " that " + location + " lacks (copy the objects there first, or move them to the disks with"
                + " \"xmpp upload s3 disable\")";
        return DataLoss.of(missing.size(), "uploaded file" + lacked, "uploaded files" + lacked);
    }

    private static ConsoleException unusable(IOException failure) {
        return new ConsoleException(
                "cannot use the bucket: " + FailureCauses.describe(failure) + "; nothing was changed", failure);
    }

    private UploadSettingsStore.Bucket configured() throws ConsoleException {
        UploadSettingsStore.Bucket bucket = uploads.settings.bucket();
        if (bucket == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "no bucket is configured; \"xmpp upload s3 enable\" sets one");
        }
        return bucket;
    }

    private Confirmation disable() throws ConsoleException {
        Await.appliedEverywhere(
                uploads.cluster,
                uploads.settings.save(
                        new UploadSettingsStore.Bucket(configured().location(), false)));
        return Confirmation.of(
                "the files are moving back to the nodes' disks; \"xmpp upload status\" shows the progress");
    }

    Confirmation remove(ConsoleRequest request) throws ConsoleException {
        UploadSettingsStore.Bucket bucket = configured();
        if (bucket.enabled()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "the bucket is in use; run \"xmpp upload s3 disable\" first");
        }
        String waiting = " that only the bucket holds (\"xmpp upload status\" shows how many are still to move)";
        DataLossGuard.check(
                uploads.cluster,
                request,
                () -> DataLoss.of(filesOnlyInBucket().size(), "uploaded file" + waiting, "uploaded files" + waiting));
        Await.appliedEverywhere(uploads.cluster, uploads.settings.removeBucket());
        if (request.has(DataLossGuard.FORCE)) {
            // The bucket is forgotten first, so that the deletion of the records leaves their objects in place.
            Await.done(uploads.store.delete(filesOnlyInBucket()), Await.CHANGE_TIMEOUT);
        }
        return Confirmation.of("the bucket " + bucket.location() + " and its keys are forgotten");
    }
}
