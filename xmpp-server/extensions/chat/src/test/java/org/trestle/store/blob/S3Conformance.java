package org.trestle.store.blob;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Test;
import org.trestle.admin.settings.BucketOptions;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.testing.LoopbackCertificate;
import org.trestle.testing.SeaweedFs;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ObjectVersion;

/** The contract of {@link BlobStore} and the behavior of S3, against a real server over TLS. Each server has a subclass. */
abstract class S3Conformance extends BlobStoreConformance {
    private static final AtomicInteger PREFIXES = new AtomicInteger();
    private static final String NAME = "0123-abcd";

    /** Returns the URL of the server's bucket. */
    abstract String url();

    abstract LoopbackCertificate certificate();

    SSLSocketFactory tls() throws IOException {
        return RemoteServerTrustManager.context(certificate().pem(), "").getSocketFactory();
    }

    S3Location location(String suffix) {
        return S3Location.of(url() + suffix, null, false, "").withKeys(SeaweedFs.ACCESS_KEY, SeaweedFs.SECRET_KEY, "");
    }

    @Override
    BlobStore newStore() throws IOException {
        return new S3BlobStore(location("/test/" + PREFIXES.incrementAndGet()), tls());
    }

    static String failureOf(BlobStore store) {
        return String.valueOf(assertThrows(IOException.class, store::ping).getMessage());
    }

    @Test
    void explainsAWrongKeyAMissingBucketAndAnUnknownCa() throws IOException {
        BlobStore wrongKey = new S3BlobStore(location("").withKeys(SeaweedFs.ACCESS_KEY, "hunter2", ""), tls());
        String message = failureOf(wrongKey);
        assertTrue(message.endsWith("the secret key is wrong") && !message.contains("hunter2"), message);
        assertThrows(IOException.class, () -> wrongKey.size(NAME));
        message = failureOf(new S3BlobStore(location("-other"), tls()));
        assertTrue(message.endsWith("the bucket does not exist"), message);
        message = failureOf(BucketOptions.connect(location("")));
        assertTrue(message.contains("--bundle"), message);
    }

    @Test
    void aLargeBlobIsStoredInPartsAndAFailedOneLeavesNone() throws Exception {
        S3Location location = location("/parts");
        BlobStore store = new S3BlobStore(location, tls());
        byte[] content = new byte[2 * S3ObjectWriter.PART_BYTES + 1];
        new Random(1).nextBytes(content);
        assertThrows(EOFException.class, () -> store.put(NAME, content.length + 1, new ByteArrayInputStream(content)));
        assertEquals(-1, store.size(NAME));
        assertEquals(
                List.of(),
                S3ClientFactory.create(location, tls())
                        .listMultipartUploads(
                                list -> list.bucket(location.bucket()).prefix("parts/" + NAME))
                        .uploads());
        store.put(NAME, content.length, new ByteArrayInputStream(content));
        try (InputStream stored = store.open(NAME, 0)) {
            assertArrayEquals(content, stored.readAllBytes());
        }
    }

    @Test
    void deletesAllVersionsInAVersionedBucket() throws Exception {
        S3Location location = location("-versioned/a");
        S3Client client = S3ClientFactory.create(location, tls());
        client.createBucket(create -> create.bucket(location.bucket()));
        client.putBucketVersioning(put -> put.bucket(location.bucket())
                .versioningConfiguration(versioning -> versioning.status(BucketVersioningStatus.ENABLED)));
        BlobStore store = new S3BlobStore(location, tls());
        for (String name : List.of(NAME, NAME, NAME + "e")) {
            store.put(name, 1, new ByteArrayInputStream(new byte[1]));
        }
        store.delete(NAME);
        store.delete(NAME);
        ListObjectVersionsResponse left = client.listObjectVersions(list -> list.bucket(location.bucket()));
        assertEquals(
                List.of("a/" + NAME + "e"),
                left.versions().stream().map(ObjectVersion::key).toList());
        assertEquals(List.of(), left.deleteMarkers());
        assertFalse(store.keepsDeletedContent());
    }
}
