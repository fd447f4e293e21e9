package org.trestle.feature.upload;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.FileCopies;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.admin.settings.BucketOptions;
import org.trestle.feature.upload.catalog.SlotIssuer;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.http.UploadRoute;
import org.trestle.feature.upload.links.LinkTracker;
import org.trestle.store.blob.DiskBlobStore;
import org.trestle.store.replica.ReplicatedStore;

/** Registers HTTP upload (XEP-0363) with the node. */
public final class UploadCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .feature((earlier, parts) -> new UploadFeature(parts))
            .commands(
                    "xmpp upload",
                    UploadCommands::definitions,
                    (node, parts) -> new UploadCommands(parts.uploads(), parts.diagnostics()))
            .commands(
                    "xmpp upload s3", BucketCommands::definitions, (node, parts) -> new BucketCommands(parts.uploads()))
            .install(UploadCapability::install)
            .settings(UploadSections::all)
            .table("upload-policy", CONFIGURATION)
            // A rollback must not disconnect the bucket that holds the uploaded files.
            .table("upload-bucket", DURABLE_STATE)
            .table("of-account.uploads", DURABLE_STATE)
            .backupRule(new UploadBackupRules())
            .dependentData(new UploadBackupRules())
            .secret(StoredSecret.of(
                            "upload-bucket",
                            "replace the bucket's access key, and run \"xmpp upload s3 enable\"",
                            "upload-bucket")
                    .inRows(row -> row.key().equals("settings")))
            .secret(StoredSecret.of(
                    "upload-links",
                    "they work as long as their files exist; \"xmpp upload del\" deletes a file",
                    "of-account.uploads"))
            .metric("upload.failures", "Uploads and downloads that failed because of the server or its storage.")
            .metric("upload.files", "Uploaded files and open slots in the cluster.")
            .metric("upload.transferred", "Bytes of files received from and sent to clients, by `direction`.")
            .metric(
                    "upload.underreplicated",
                    "Uploaded files that had too few copies, or none in a second site, at the latest check.")
            .alarm(
                    UploadDiagnostics.UPLOAD_DISK_FULL,
                    "A node refuses uploads, because its disk has reached the reserve for its other data.")
            .alarm(
                    UploadDiagnostics.UPLOAD_QUOTA_FULL,
                    "A node has refused an account's upload within the last day, and that account's quota is still full.")
            .alarm(
                    UploadDiagnostics.UPLOADS_AT_RISK,
                    "A node cannot restore the missing or damaged copies of uploaded files.")
            .alarm(UploadDiagnostics.UPLOADS_LOST, "No node and no bucket has an intact copy of some uploaded files.")
            .alarm(
                    UploadDiagnostics.S3_UNAVAILABLE,
                    "A node cannot use the S3 bucket for uploads. New files stay on the nodes' disks meanwhile.")
            .limits(() -> List.of(SlotIssuer.UPLOAD_STORAGE, UploadRoute.FILE_TRANSFERS))
            .contacts((node, parts) -> Stream.ofNullable(
                            new UploadSettingsStore(node.cluster().tables()).bucket())
                    .map(bucket -> "the bucket " + bucket.location().url() + ", and writes files to it"))
            .build();

    private UploadCapability() {}

    public record Parts(UploadService uploads, UploadDiagnostics diagnostics, LinkTracker links) {}

    /**
     * @param isRestoring whether a restore or a rollback is unfinished
     * @param guestUrl supplies the URL that an operator has set for guests, or null
     */
    public static Parts parts(
            NodeContext node, ReplicatedStore store, BooleanSupplier isRestoring, Supplier<@Nullable String> guestUrl)
            throws IOException {
        Path data = node.config().data();
        UploadService uploads = new UploadService(
                node.cluster(),
                new DiskBlobStore(data.resolve(UploadService.DIRECTORY), DiskBlobStore.aboveReserve(data)),
                BucketOptions::connect,
                () -> linkOrigin(guestUrl.get(), node),
                node.timers(),
                node.metrics());
        return new Parts(
                uploads,
                new UploadDiagnostics(node.config().node().name(), uploads),
                new LinkTracker(node.cluster(), store, uploads.store, isRestoring, node.timers(), node.metrics()));
    }

    private static void install(NodeContext node, Parts parts) {
        UploadService uploads = parts.uploads();
        NodeHooks hooks = node.hooks();
        hooks.parts().provide(UploadService.class, uploads);
        hooks.closeWithNode("the links to uploaded files", parts.links());
        parts.links().start();
        hooks.addRoute(uploads.route());
        hooks.addAlarms(parts.diagnostics());
        hooks.addBackupSection(new UploadBackup(uploads));
        hooks.parts()
                .provide(
                        FileCopies.class,
                        new FileCopies(uploads::soleCopies, uploads::countDamagedCopies, uploads::filesInOneSite));
        hooks.addSecrets(new UploadSettingsStore(node.cluster().tables())::secrets);
    }

    /** Returns the most public origin for download links, because users share them with people outside the network. */
    private static @Nullable String linkOrigin(@Nullable String guestUrl, NodeContext node) {
        return guestUrl != null && guestUrl.matches("https://[^/]+")
                ? guestUrl
                : node.origin().certified(node.primaryDomain());
    }
}
