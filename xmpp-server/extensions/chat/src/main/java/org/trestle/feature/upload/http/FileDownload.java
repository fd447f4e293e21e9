package org.trestle.feature.upload.http;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.storage.BlockingAsyncAdapter;
import org.trestle.net.http.BodySource;
import org.trestle.store.blob.ChecksumException;

/**
 * Supplies one byte range of a stored file as an HTTP response body. Its asynchronous steps never overlap, so its
 * fields need no lock.
 */
final class FileDownload implements BodySource {
    private static final int PIECE_BYTES = 64 * 1024;

    private final HttpFileTransferDependencies context;
    private final UploadRecord upload;
    private final InputStream content;
    private final long length;
    private final Runnable endTransfer;
    private long remainingBytes;
    private byte @Nullable [] prefetched;

    FileDownload(
            HttpFileTransferDependencies context,
            UploadRecord upload,
            UploadRecord.Stored file,
            ByteRange range,
            Runnable endTransfer) {
        this.context = context;
        this.upload = upload;
        this.content = context.contents().open(upload, file, range.offset());
        this.length = range.length();
        this.remainingBytes = length;
        this.endTransfer = endTransfer;
    }

    /**
     * Reads the first chunk before the HTTP status is sent, so that an unavailable file gets an error response and not
     * a truncated body.
     */
    CompletionStage<Void> prefetch() {
        return next().thenAccept(piece -> prefetched = piece);
    }

    @Override
    public long length() {
        return length;
    }

    @Override
    public CompletionStage<byte[]> next() {
        byte[] ready = prefetched;
        prefetched = null;
        return ready != null
                ? CompletableFuture.completedFuture(ready)
                : BlockingAsyncAdapter.submit(context.readExecutor(), this::read);
    }

    private byte[] read() throws IOException {
        byte[] piece = new byte[(int) Math.min(PIECE_BYTES, remainingBytes)];
        try {
            new DataInputStream(content).readFully(piece);
        } catch (IOException failure) {
            context.failures().increment();
            if (failure instanceof ChecksumException) {
                context.contents().suspect(upload);
            }
            throw failure;
        }
        remainingBytes -= piece.length;
        context.sentBytes().increment(piece.length);
        return piece;
    }

    @Override
    public void close() {
        context.release(content, endTransfer);
    }
}
