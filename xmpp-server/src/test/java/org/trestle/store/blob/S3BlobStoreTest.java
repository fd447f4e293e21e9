package org.trestle.store.blob;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.testing.SeaweedFs;

final class S3BlobStoreTest extends BlobStoreConformance {
    private static final AtomicInteger PREFIXES = new AtomicInteger();

    private static @Nullable SeaweedFs server;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = new SeaweedFs(directory);
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    private static S3BlobStore store(String suffix, String secretKey) {
        return new S3BlobStore(
                S3Location.of(Objects.requireNonNull(server).url() + suffix, null, SeaweedFs.ACCESS_KEY, secretKey, ""),
                null);
    }

    @Override
    BlobStore newStore() {
        return store("/test/" + PREFIXES.incrementAndGet(), SeaweedFs.SECRET_KEY);
    }

    @Test
    void explainsAWrongKeyAndAMissingBucket() {
        String wrongKey = String.valueOf(
                assertThrows(IOException.class, () -> store("", "hunter2").ping())
                        .getMessage());
        assertTrue(wrongKey.endsWith("the secret key is wrong") && !wrongKey.contains("hunter2"), wrongKey);
        assertThrows(IOException.class, () -> store("", "hunter2").size("0123-abcd"));
        String missing = String.valueOf(assertThrows(
                        IOException.class,
                        () -> store("-other", SeaweedFs.SECRET_KEY).ping())
                .getMessage());
        assertTrue(missing.endsWith("the bucket does not exist"), missing);
    }

    @Test
    void readsBothUrlStylesOfAmazonAndNeverQuotesCredentials() {
        S3Location hosted = S3Location.of(" HTTPS://chat.s3.eu-west-1.amazonaws.com:443/a/b/ ", null, "k", "s", "");
        assertEquals(
                List.of("https://chat.s3.eu-west-1.amazonaws.com", "a/b/", "eu-west-1"),
                List.of(hosted.endpoint(), hosted.prefix(), hosted.region()));
        S3Location path = S3Location.of("https://s3.amazonaws.com/chat", null, "k", "s", "");
        assertEquals(
                List.of("https://s3.amazonaws.com/chat", "", "us-east-1"),
                List.of(path.endpoint(), path.prefix(), path.region()));
        for (String url : List.of(
                "https://k:hunter2@host/b",
                "https://k:hunter2/x@host/b",
                "https://host/b?key=hunter2",
                "hunter2 x",
                "https://host/b/../hunter2")) {
            assertFalse(String.valueOf(
                            assertThrows(IllegalArgumentException.class, () -> S3Location.of(url, null, "k", "s", ""))
                                    .getMessage())
                    .contains("hunter2"));
        }
    }
}
