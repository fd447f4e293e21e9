package org.trestle.node.upload;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.trestle.auth.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.FailureCauses;
import org.trestle.node.console.Await;
import org.trestle.node.console.CaBundle;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Confirmation;
import org.trestle.node.console.ConsoleRequest;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.upload.catalog.UploadRecord;
import org.trestle.node.upload.catalog.UploadSettingsStore;
import org.trestle.store.blob.BlobStore;
import org.trestle.store.blob.S3Location;

/** The {@code xmpp upload s3} commands. */
final class BucketCommands {
    /**
     * The number of stored files that are looked up at a new bucket URL. All must be found before that URL replaces the
     * old one.
     */
    private static final int SAMPLED_FILES = 20;

    private final UploadService uploads;

    BucketCommands(UploadService uploads) {
        this.uploads = uploads;
    }

    static List<CommandDefinition<BucketCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp upload s3 enable",
                        "<url> <access-key> [--secret-file FILE] [--region REGION] [--bundle FILE]",
                        "tests an S3 bucket and moves the uploaded files there; bundle: the CA of its certificate",
                        BucketCommands::enable),
                CommandDefinition.change(
                        "xmpp upload s3 disable",
                        "",
                        "moves the uploaded files from the bucket back to the nodes' disks",
                        (commands, request) -> commands.disable()),
                CommandDefinition.change(
                        "xmpp upload s3 remove",
                        "",
                        "forgets a disabled bucket and its keys, once it holds no files",
                        (commands, request) -> commands.remove()));
    }

    private Stream<UploadRecord> filesInBucket() {
        return uploads.store.all().filter(upload -> upload.state() instanceof UploadRecord.Stored file && file.inS3());
    }

    private Confirmation enable(ConsoleRequest request) throws ConsoleException, IOException {
        if (uploads.cluster.level() < Cluster.RESOURCE_LIMITS) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "a node still runs an older release; upgrade all nodes first");
        }
        String bundle = request.option("--bundle");
        String trust = bundle == null ? "" : CaBundle.read(request, bundle);
        S3Location location;
        try {
            // The arguments are checked first, so that a mistake in them is reported before the prompt for the secret.
            S3Location.of(request.argument(0), request.option("--region"), request.argument(1), "unknown", trust);
            location = S3Location.of(
                    request.argument(0),
                    request.option("--region"),
                    request.argument(1),
                    request.secret("--secret-file", "secret key", false),
                    trust);
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
        verify(location);
        Await.appliedEverywhere(uploads.cluster, uploads.settings.save(new UploadSettingsStore.Bucket(location, true)));
        return Confirmation.of("new files are stored in " + location
                + ", and the others are moving there; \"xmpp upload status\" shows the progress");
    }

    private void verify(S3Location location) throws ConsoleException {
        try {
            BlobStore target = uploads.bucket.open(location);
            uploads.bucket.probe(target);
            UploadSettingsStore.Bucket current = uploads.settings.bucket();
            if (current != null && current.location().url().equals(location.url())) {
                return;
            }
            for (UploadRecord upload : filesInBucket().limit(SAMPLED_FILES).toList()) {
                if (target.size(Objects.requireNonNull(upload.stored()).blob()) != upload.size()) {
                    throw new ConsoleException(
                            ErrorCategory.CONFLICT,
                            location
                                    + " lacks files that are in the current bucket; copy the objects there first, or move them to the disks with \"xmpp upload s3 disable\"");
                }
            }
        } catch (IOException unusable) {
            throw new ConsoleException(
                    "cannot use the bucket: " + FailureCauses.describe(unusable) + "; nothing was changed", unusable);
        }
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

    private Confirmation remove() throws ConsoleException {
        UploadSettingsStore.Bucket bucket = configured();
        if (bucket.enabled()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "the bucket is in use; run \"xmpp upload s3 disable\" first");
        }
        long files = filesInBucket().count();
        if (files > 0) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the bucket still holds " + files
                            + " files; wait until \"xmpp upload status\" shows none in S3, or delete them");
        }
        Await.appliedEverywhere(uploads.cluster, uploads.settings.removeBucket());
        return Confirmation.of("the bucket " + bucket.location() + " and its keys are forgotten");
    }
}
