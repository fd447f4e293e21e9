package org.trestle.feature.upload.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.store.blob.VerifyingInputStream;

/**
 * Reads this node's copies of the uploaded files at a limited rate, after each start and then daily, and verifies their
 * hashes. {@link UploadRepairer} replaces a damaged copy with a verified one. {@link #step} is confined to the
 * maintenance thread. The other methods are thread-safe, and block.
 */
public final class UploadScrubber implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(UploadScrubber.class);
    private static final String CHECK = "upload-check";
    private static final Duration INTERVAL = Duration.ofDays(1);
    private static final long BYTES_PER_SECOND = 8 << 20;
    private static final Duration MAX_CREDIT = Duration.ofSeconds(5);

    /** The bytes that opening a file is charged, which limits the rate of disk seeks for small files. */
    private static final int FILE_OVERHEAD_BYTES = 128 << 10;

    private static final int BUFFER_BYTES = 64 << 10;

    /** The file that the scrub is reading. */
    private record Reading(UploadRecord upload, InputStream content) {}

    private final UploadContentStore contents;
    private final Runnable repair;
    private final ExecutorService executor = BlockingAsyncAdapter.newExecutor("upload-check", 1);

    private Iterator<UploadRecord> remaining = Collections.emptyIterator();
    private volatile @Nullable Reading reading;
    private long lastStepNanos;
    private long nextScrubNanos;

    /** @param repair starts a repair pass */
    UploadScrubber(UploadContentStore contents, Runnable repair, long nanos) {
        this.contents = contents;
        this.repair = repair;
        lastStepNanos = nanos;
        nextScrubNanos = nanos;
        contents.cluster
                .rpc()
                .register(
                        CHECK,
                        request -> BlockingAsyncAdapter.submit(executor, () -> {
                            UploadRecord upload = contents.store.get(new String(request, UTF_8));
                            return new byte[] {(byte) (upload != null && isDamaged(upload) ? 1 : 0)};
                        }));
    }

    /** Reads as many bytes as the time since the last step allows. */
    void step(long nanos) throws IOException {
        long elapsed = Math.min(nanos - lastStepNanos, MAX_CREDIT.toNanos());
        long credit = BYTES_PER_SECOND * Duration.ofNanos(elapsed).toMillis() / 1_000;
        if (credit < FILE_OVERHEAD_BYTES) {
            return;
        }
        lastStepNanos = nanos;
        if (reading == null && !remaining.hasNext() && nanos - nextScrubNanos >= 0) {
            nextScrubNanos = nanos + INTERVAL.toNanos();
            remaining = contents.store.all().iterator();
        }
        while (credit > 0 && (reading != null || remaining.hasNext())) {
            Reading current = reading;
            credit -= current == null ? openNext() : read(current);
        }
    }

    /** Opens the next file if this node holds it, and returns the cost in bytes. */
    private int openNext() {
        UploadRecord upload = remaining.next();
        if (!contents.isHeldHere(upload.id())) {
            return 0;
        }
        try {
            reading = new Reading(upload, open(upload));
        } catch (IOException failure) {
            report(upload, failure);
        }
        return FILE_OVERHEAD_BYTES;
    }

    private int read(Reading current) throws IOException {
        try {
            if (current.content().readNBytes(BUFFER_BYTES).length == BUFFER_BYTES) {
                return BUFFER_BYTES;
            }
        } catch (IOException failure) {
            report(current.upload(), failure);
        }
        reading = null;
        current.content().close();
        return BUFFER_BYTES;
    }

    private InputStream open(UploadRecord upload) throws IOException {
        UploadRecord.Stored file = upload.stored();
        return file == null
                ? InputStream.nullInputStream()
                : new VerifyingInputStream(contents.disk.open(file.blob(), 0), upload.size(), file.sha256());
    }

    /** Starts the repair of a copy, and returns true, unless the file has been deleted or moved meanwhile. */
    private boolean report(UploadRecord upload, IOException failure) {
        if (!contents.isHeldHere(upload.id())) {
            return false;
        }
        if (contents.suspects.add(upload.id())) {
            LOG.warn(
                    "this node's copy of an upload of {} is damaged: {}",
                    upload.account(),
                    FailureCauses.describe(failure));
            repair.run();
        }
        return true;
    }

    private boolean isDamaged(UploadRecord upload) {
        if (!contents.isHeldHere(upload.id())) {
            return false;
        }
        try (InputStream content = open(upload)) {
            content.transferTo(OutputStream.nullOutputStream());
            return false;
        } catch (IOException failure) {
            return report(upload, failure);
        }
    }

    /** Reads all copies of this node at full speed, starts the repair of the damaged ones, and returns their number. */
    public int countDamagedCopies() {
        return (int) contents.store.all().filter(this::isDamaged).count();
    }

    /** Makes a holder read its copy of a file, and returns whether it reports damage. One that is down reports none. */
    public boolean reportsDamage(NodeId holder, UploadRecord upload) {
        if (holder.equals(contents.cluster.self())) {
            return isDamaged(upload);
        }

        try {
            byte[] reply = contents.peers.call(holder, CHECK, upload.id().getBytes(UTF_8));
            return reply.length == 1 && reply[0] == 1;
        } catch (IOException unanswered) {
            return false;
        }
    }

    /** Must be called after the maintenance thread has stopped. */
    @Override
    public void close() {
        BlockingAsyncAdapter.stop(executor);
        Reading current = reading;
        try {
            if (current != null) {
                current.content().close();
            }
        } catch (IOException failure) {
            LOG.debug("cannot close an upload", failure);
        }
    }
}
