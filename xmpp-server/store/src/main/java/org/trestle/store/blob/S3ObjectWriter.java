package org.trestle.store.blob;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * Writes one object from a stream that can be read only once. Each part is held in memory while it is sent, so that it
 * can be hashed first and sent again after a failure.
 */
record S3ObjectWriter(S3Client client, String bucket, String key) {
    /** The smallest part that S3 accepts. */
    static final int PART_BYTES = 5 << 20;

    private static final int MAX_PARTS = 10_000;
    private static final String CONTENT_TYPE = "application/octet-stream";

    /** A socket has no write timeout, so an attempt fails if it is slower than this. */
    private static final int MIN_BYTES_PER_SECOND = 128 << 10;

    /** The memory for the parts of all writers in this process. Further writers wait. */
    private static final int MAX_BUFFERED_BYTES = 3 * PART_BYTES;

    private static final Semaphore BUFFERED_BYTES = new Semaphore(MAX_BUFFERED_BYTES, true);
    private static final Duration BUFFER_TIMEOUT = Duration.ofMinutes(1);

    /** Sends one request with a body. */
    private interface PartSender {
        void send(RequestBody body, String md5, AwsRequestOverrideConfiguration timeout);
    }

    void write(long size, InputStream content) throws IOException {
        if (size <= PART_BYTES) {
            send(
                    content,
                    (int) size,
                    (body, md5, timeout) -> client.putObject(
                            put -> put.bucket(bucket).key(key).contentMD5(md5).overrideConfiguration(timeout), body));
            return;
        }
        String upload = client.createMultipartUpload(
                        create -> create.bucket(bucket).key(key).contentType(CONTENT_TYPE))
                .uploadId();
        try {
            List<CompletedPart> parts = writeParts(upload, size, content);
            client.completeMultipartUpload(complete ->
                    complete.bucket(bucket).key(key).uploadId(upload).multipartUpload(all -> all.parts(parts)));
        } catch (IOException | RuntimeException failure) {
            try {
                client.abortMultipartUpload(
                        abort -> abort.bucket(bucket).key(key).uploadId(upload));
            } catch (SdkException unreachable) {
                failure.addSuppressed(unreachable);
            }
            throw failure;
        }
    }

    private List<CompletedPart> writeParts(String upload, long size, InputStream content) throws IOException {
        long partBytes = Math.max(PART_BYTES, (size + MAX_PARTS - 1) / MAX_PARTS);
        List<CompletedPart> parts = new ArrayList<>();
        for (long offset = 0; offset < size; offset += partBytes) {
            int number = parts.size() + 1;
            send(content, Math.toIntExact(Math.min(partBytes, size - offset)), (body, md5, timeout) -> {
                String tag = client.uploadPart(
                                part -> part.bucket(bucket)
                                        .key(key)
                                        .uploadId(upload)
                                        .partNumber(number)
                                        .contentMD5(md5)
                                        .overrideConfiguration(timeout),
                                body)
                        .eTag();
                parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
            });
        }
        return parts;
    }

    private static void send(InputStream content, int length, PartSender sender) throws IOException {
        int permits = Math.min(length, MAX_BUFFERED_BYTES);
        acquire(permits);
        try {
            byte[] part = new byte[length];
            if (content.readNBytes(part, 0, length) < length) {
                throw new EOFException("the content is shorter than its declared size");
            }
            sender.send(
                    RequestBody.fromContentProvider(() -> new ByteArrayInputStream(part), length, CONTENT_TYPE),
                    Md5Utils.md5AsBase64(part),
                    AwsRequestOverrideConfiguration.builder()
                            .apiCallAttemptTimeout(
                                    S3ClientFactory.IDLE_TIMEOUT.plusSeconds(length / MIN_BYTES_PER_SECOND))
                            .build());
        } finally {
            BUFFERED_BYTES.release(permits);
        }
    }

    private static void acquire(int bytes) throws IOException {
        try {
            if (!BUFFERED_BYTES.tryAcquire(bytes, BUFFER_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new IOException("earlier uploads to S3 have made no progress for a minute");
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the node is stopping");
        }
    }
}
