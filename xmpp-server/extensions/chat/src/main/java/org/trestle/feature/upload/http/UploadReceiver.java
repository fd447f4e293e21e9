package org.trestle.feature.upload.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.upload.catalog.SlotIssuer;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.storage.BlockingAsyncAdapter;
import org.trestle.feature.upload.storage.UploadContentStore;
import org.trestle.net.http.BodySink;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.store.blob.DiskBlobStore;
import org.trestle.store.blob.NoSpaceException;

/**
 * Receives the body of one PUT request. It answers 201 only after the content is on this node's disk and also on a
 * second node or in S3, and the upload's record is committed. Its asynchronous steps never overlap, so its fields need
 * no lock.
 */
final class UploadReceiver implements BodySink {
    private static final int MAX_COMMIT_ATTEMPTS = 3;
    private static final Logger LOG = LoggerFactory.getLogger(UploadReceiver.class);

    private final HttpFileTransferDependencies context;
    private final UploadRecord slot;
    private final String blob;
    private final Runnable endTransfer;
    private final BooleanSupplier mayLog;
    private DiskBlobStore.@Nullable Staged staged;

    /** @param mayLog limits the rate of this client's warnings */
    UploadReceiver(
            HttpFileTransferDependencies context, UploadRecord slot, Runnable endTransfer, BooleanSupplier mayLog) {
        this.context = context;
        this.slot = slot;
        this.blob = context.contents().newBlobName(slot);
        this.endTransfer = endTransfer;
        this.mayLog = mayLog;
    }

    @Override
    public CompletionStage<Void> write(byte[] piece) {
        return BlockingAsyncAdapter.submit(context.diskExecutor(), () -> {
                    if (staged == null) {
                        staged = context.contents().disk().stage(blob, slot.size());
                    }
                    staged.append(piece);
                    context.receivedBytes().increment(piece.length);
                    return true;
                })
                .thenCompose(written -> extendSlot());
    }

    /**
     * Extends the slot's deadline once half of its lifetime has passed, so that the slot does not expire during a slow
     * upload.
     */
    private CompletionStage<Void> extendSlot() {
        UploadRecord current = context.upload(slot.id());
        if (current == null || !(current.state() instanceof UploadRecord.Reserved reserved)) {
            return CompletableFuture.failedFuture(slotLost());
        }
        Instant now = context.clock().get();
        if (now.plus(SlotIssuer.SLOT_LIFETIME.dividedBy(2)).isBefore(reserved.deadline())) {
            return CompletableFuture.completedFuture(null);
        }
        // A version conflict is ignored here. It means that the slot was extended, used or deleted concurrently, and
        // the slot is checked again when the next chunk arrives.
        return context.store()
                .save(current.with(new UploadRecord.Reserved(
                        reserved.token(), now.plus(SlotIssuer.SLOT_LIFETIME), reserved.credential())))
                .thenAccept(saved -> {});
    }

    private static HttpRoute.RefusedException slotLost() {
        return new HttpRoute.RefusedException(UploadRoute.error(
                HttpResponseStatus.CONFLICT, "this slot has been used or has expired; request a new one"));
    }

    @Override
    public CompletionStage<HttpRouteResponse> finish() {
        return BlockingAsyncAdapter.submit(context.commitExecutor(), this::store);
    }

    private HttpRouteResponse store() throws IOException, HttpRoute.RefusedException {
        UploadContentStore contents = context.contents();
        String sha256 = Objects.requireNonNull(staged).publish();
        boolean keepLocalCopy = false;
        try {
            UploadRecord.Stored file = contents.replicate(blob, slot.size(), sha256);
            // Keep the local copy even if the commit below throws, because a commit that times out may still take
            // effect. If it does not, the copy is later deleted as an orphan.
            keepLocalCopy = !file.inS3();
            if (!commit(file)) {
                keepLocalCopy = false;
                throw slotLost();
            }
        } finally {
            if (!keepLocalCopy) {
                contents.disk().delete(blob);
            }
        }
        BlockingAsyncAdapter.await(
                context.cluster().tables().awaitAppliedEverywhere().exceptionally(unreachable -> null));
        return UploadRoute.withCors(HttpRouteResponse.empty(HttpResponseStatus.CREATED));
    }

    /** Repeats the write if the slot has changed, as it does when a message that links it overtakes the upload. */
    private boolean commit(UploadRecord.Stored file) throws IOException {
        for (int attempt = 0; attempt < MAX_COMMIT_ATTEMPTS; attempt++) {
            UploadRecord current = context.upload(slot.id());
            if (current == null || current.stored() != null) {
                return false;
            }
            if (BlockingAsyncAdapter.await(context.store().save(current.with(file)))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public HttpRouteResponse failureResponse(Throwable failure) {
        Throwable cause = FailureCauses.cause(failure);
        if (cause instanceof HttpRoute.RefusedException refused) {
            return refused.response();
        }
        context.failures().increment();
        if (mayLog.getAsBoolean()) {
            LOG.warn("cannot store an upload of {}: {}", slot.account(), FailureCauses.describe(cause));
        }
        return cause instanceof NoSpaceException
                ? UploadRoute.error(
                        HttpResponseStatus.INSUFFICIENT_STORAGE,
                        "the server has no disk space for this file; ask its administrator")
                : UploadRoute.error(
                        HttpResponseStatus.SERVICE_UNAVAILABLE,
                        "the server cannot store this file safely now; retry in a moment");
    }

    @Override
    public void close() {
        if (staged == null) {
            endTransfer.run();
        } else {
            context.release(staged, endTransfer);
        }
    }
}
