package org.trestle.feature.upload.http;

import io.micrometer.core.instrument.Counter;
import java.io.Closeable;
import java.time.Instant;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.upload.catalog.DeletedAccountUploads;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.feature.upload.storage.BlockingAsyncAdapter;
import org.trestle.feature.upload.storage.UploadContentStore;

/**
 * The dependencies that HTTP uploads and downloads share.
 *
 * @param diskExecutor writes arriving chunks to disk, and never waits for another host
 * @param commitExecutor replicates and commits complete uploads
 * @param readExecutor reads chunks for downloads
 */
record HttpFileTransferDependencies(
        Cluster cluster,
        UploadStore store,
        UploadContentStore contents,
        Supplier<Instant> clock,
        ExecutorService diskExecutor,
        ExecutorService commitExecutor,
        ExecutorService readExecutor,
        Counter receivedBytes,
        Counter sentBytes,
        Counter failures) {
    private static final Logger LOG = LoggerFactory.getLogger(HttpFileTransferDependencies.class);

    /** Returns the upload with this ID, or null if there is none or it is a slot whose credential has been revoked. */
    @Nullable
    UploadRecord upload(String id) {
        UploadRecord upload = store.get(id);
        return upload != null
                        && upload.state() instanceof UploadRecord.Reserved slot
                        && isRevoked(upload.account(), slot.credential())
                ? null
                : upload;
    }

    /** A gateway, whose address has no localpart, has no logins. Its slots end when it is deleted or converted. */
    private boolean isRevoked(String owner, LoginCredential credential) {
        return owner.contains("@")
                ? new CredentialRevocations(cluster.tables()).isRevoked(owner, credential)
                        || new DeletedAccountUploads(cluster.tables()).isDeleted(owner)
                : GatewayStore.at(cluster.tables(), owner) == null;
    }

    /**
     * Closes a file or a connection on the disk executor, so that the caller does not block, and then runs
     * {@code endTransfer}.
     */
    void release(Closeable resource, Runnable endTransfer) {
        BlockingAsyncAdapter.submit(diskExecutor, () -> {
                    resource.close();
                    return true;
                })
                .whenComplete((closed, failure) -> {
                    endTransfer.run();
                    if (failure != null) {
                        LOG.debug("cannot release the file of a transfer: {}", failure.toString());
                    }
                });
    }
}
