package org.trestle.store.blob;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteObjectResponse;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Stores each blob as an object in an S3 bucket. Requests that fail temporarily are retried. The messages of its
 * exceptions contain no credentials.
 */
public final class S3BlobStore implements BlobStore {
    private static final Logger LOG = LoggerFactory.getLogger(S3BlobStore.class);
    private static final int LIST_PAGE_KEYS = 100;
    private static final int NOT_FOUND = 404;
    private static final int SERVER_ERROR = 500;
    private static final int NOT_IMPLEMENTED = 501;

    private final S3Location location;
    private final String bucket;
    private final S3Client client;
    private final AtomicBoolean keepsVersions = new AtomicBoolean();

    private interface Call<T> {
        T run() throws IOException;
    }

    /**
     * Creates the store without contacting the bucket.
     *
     * @param tls null uses the host's trust store
     */
    public S3BlobStore(S3Location location, @Nullable SSLSocketFactory tls) throws IOException {
        this.location = location;
        this.bucket = location.bucket();
        this.client = call(() -> S3ClientFactory.create(location, tls));
    }

    private String key(String name) {
        return location.prefix() + BlobStore.checkName(name);
    }

    /** Runs a call of the SDK, and translates its unchecked exceptions. */
    private <T> T call(Call<T> call) throws IOException {
        try {
            return call.run();
        } catch (AwsServiceException refusal) {
            String code = refusal.awsErrorDetails() == null
                    ? ""
                    : Objects.requireNonNullElse(refusal.awsErrorDetails().errorCode(), "");
            if (refusal instanceof S3Exception
                    && refusal.statusCode() == NOT_FOUND
                    && (code.isEmpty() || code.equals("NoSuchKey"))) {
                throw new NoSuchFileException(location + " has no such object");
            }
            String server = refusal instanceof S3Exception ? location.toString() : "the token service of " + location;
            throw new IOException(server + " answered with status " + refusal.statusCode() + explain(code));
        } catch (SdkException | UncheckedIOException | IllegalStateException | IllegalArgumentException failure) {
            Throwable cause = failure.getCause() instanceof IOException network ? network : failure;
            throw new IOException("the request to " + location + " failed: " + FailureCauses.describe(cause), failure);
        }
    }

    private static String explain(String code) {
        return switch (code) {
            case "NoSuchBucket" -> ": the bucket does not exist";
            case "InvalidAccessKeyId" -> ": the access key is unknown";
            case "SignatureDoesNotMatch" -> ": the secret key is wrong";
            case "ExpiredToken", "InvalidToken", "InvalidTokenId" -> ": the session token is wrong or has expired";
            case "AccessDenied" -> ": the key may not use this bucket";
            case "RequestTimeTooSkewed" -> ": the clocks of the node and the server differ";
            case "AuthorizationHeaderMalformed", "PermanentRedirect" -> ": the bucket is in another region";
            default -> code.matches("\\w{1,64}") ? ": " + code : "";
        };
    }

    @Override
    public void put(String name, long size, InputStream content) throws IOException {
        S3ObjectWriter writer = new S3ObjectWriter(client, bucket, key(name));
        call(() -> {
            writer.write(size, content);
            return true;
        });
    }

    @Override
    public InputStream open(String name, long offset) throws IOException {
        String key = key(name);
        ResponseInputStream<GetObjectResponse> content = call(() -> client.getObject(
                get -> get.bucket(bucket).key(key).range(offset == 0 ? null : "bytes=" + offset + "-")));
        if (offset > 0 && content.response().contentRange() == null) {
            content.abort();
            throw new IOException(location + " does not support range requests");
        }
        return new FilterInputStream(content) {
            @Override
            public int read() throws IOException {
                return call(content::read);
            }

            @Override
            public int read(byte[] into, int start, int length) throws IOException {
                return call(() -> content.read(into, start, length));
            }

            @Override
            public void close() throws IOException {
                call(() -> {
                    content.close();
                    return true;
                });
            }
        };
    }

    @Override
    public long size(String name) throws IOException {
        String key = key(name);
        try {
            Long size = call(() -> client.headObject(head -> head.bucket(bucket).key(key)))
                    .contentLength();
            if (size == null) {
                throw new IOException(location + " did not report the size of an object");
            }
            return size;
        } catch (NoSuchFileException absent) {
            return -1;
        }
    }

    /** Deletes a blob. In a versioned bucket, that includes all its versions, unless the bucket forbids it. */
    @Override
    public void delete(String name) throws IOException {
        String key = key(name);
        try {
            DeleteObjectResponse deleted = call(
                    () -> client.deleteObject(delete -> delete.bucket(bucket).key(key)));
            if (Boolean.TRUE.equals(deleted.deleteMarker()) || deleted.versionId() != null) {
                call(() -> deleteVersions(key));
            }
        } catch (NoSuchFileException absent) {
            // Deleting a missing object is not an error. Amazon S3 reports success for it, but some compatible servers
            // answer 404.
        }
    }

    /** Returns false if the bucket's permissions or its object lock protect the versions. */
    private boolean deleteVersions(String key) {
        try {
            List<String> versions = new ArrayList<>();
            List<String> markers = new ArrayList<>();
            for (ListObjectVersionsResponse page : client.listObjectVersionsPaginator(
                    list -> list.bucket(bucket).prefix(key))) {
                page.versions().stream()
                        .filter(version -> version.key().equals(key))
                        .forEach(version -> versions.add(version.versionId()));
                page.deleteMarkers().stream()
                        .filter(marker -> marker.key().equals(key))
                        .forEach(marker -> markers.add(marker.versionId()));
            }
            // Delete the markers last, because the object would reappear without them.
            versions.addAll(markers);
            versions.forEach(version ->
                    client.deleteObject(delete -> delete.bucket(bucket).key(key).versionId(version)));
            return true;
        } catch (S3Exception refusal) {
            if (refusal.statusCode() == NOT_FOUND
                    || refusal.isThrottlingException()
                    || (refusal.statusCode() >= SERVER_ERROR && refusal.statusCode() != NOT_IMPLEMENTED)) {
                throw refusal;
            }
            if (!keepsVersions.getAndSet(true)) {
                LOG.warn(
                        "{} keeps the old versions of deleted files, because it refuses their deletion with status {}",
                        location,
                        refusal.statusCode());
            }
            return false;
        }
    }

    @Override
    public boolean keepsDeletedContent() {
        return keepsVersions.get();
    }

    @Override
    public void list(Consumer<String> visitor) throws IOException {
        String token = null;
        do {
            ListObjectsV2Response page = listPage(token, LIST_PAGE_KEYS);
            for (S3Object object : page.contents()) {
                String name = object.key().startsWith(location.prefix())
                        ? object.key().substring(location.prefix().length())
                        : "";
                if (NAME.matcher(name).matches()) {
                    visitor.accept(name);
                }
            }
            token = page.isTruncated() ? page.nextContinuationToken() : null;
        } while (token != null && !token.isEmpty());
    }

    /** Checks with one request that the bucket exists and accepts the credentials. */
    @Override
    public void ping() throws IOException {
        listPage(null, 1);
    }

    private ListObjectsV2Response listPage(@Nullable String token, int keys) throws IOException {
        String notS3 = location + " did not answer like an S3 bucket; check the port and the name of the bucket";
        try {
            ListObjectsV2Response page = call(() -> client.listObjectsV2(list -> list.bucket(bucket)
                    .prefix(location.prefix().isEmpty() ? null : location.prefix())
                    .maxKeys(keys)
                    .continuationToken(token)));
            if (page.isTruncated() == null) {
                throw new IOException(notS3);
            }
            return page;
        } catch (NoSuchFileException other) {
            throw new IOException(notS3, other);
        }
    }
}
