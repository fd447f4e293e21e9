package org.trestle.store.blob;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.testing.LoopbackCertificate;
import org.trestle.testing.Minio;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.Credentials;

@Tag("system")
final class MinioBlobStoreTest extends S3Conformance {
    private static @Nullable Minio server;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = new Minio(directory);
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    String url() {
        return Objects.requireNonNull(server).url();
    }

    @Override
    LoopbackCertificate certificate() {
        return Objects.requireNonNull(server).certificate();
    }

    @Test
    void temporaryKeysWorkAndMayLackThePermissionToDeleteVersions() throws Exception {
        S3Location location = location("-protected");
        S3Client owner = S3ClientFactory.create(location, tls());
        owner.createBucket(create -> create.bucket(location.bucket()));
        owner.putBucketVersioning(put -> put.bucket(location.bucket())
                .versioningConfiguration(versioning -> versioning.status(BucketVersioningStatus.ENABLED)));
        Credentials keys = S3ClientFactory.configure(StsClient.builder(), location)
                .httpClient(S3ClientFactory.http(tls()))
                .endpointOverride(location.service())
                .credentialsProvider(() -> AwsBasicCredentials.create(Minio.ACCESS_KEY, Minio.SECRET_KEY))
                .build()
                .assumeRole(role -> role.policy("""
                        {"Version": "2012-10-17", "Statement": [
                          {"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::*"]},
                          {"Effect": "Deny", "Action": ["s3:DeleteObjectVersion"], "Resource": ["arn:aws:s3:::*"]}]}"""))
                .credentials();

        BlobStore store = new S3BlobStore(
                location.withKeys(keys.accessKeyId(), keys.secretAccessKey(), keys.sessionToken()), tls());
        store.put("0123-abcd", 1, new ByteArrayInputStream(new byte[1]));
        store.delete("0123-abcd");
        assertEquals(-1, store.size("0123-abcd"));
        assertTrue(store.keepsDeletedContent());

        String message = failureOf(
                new S3BlobStore(location.withKeys(keys.accessKeyId(), keys.secretAccessKey(), "wrong"), tls()));
        assertTrue(message.endsWith("the session token is wrong or has expired"), message);
    }

    @Test
    void aWriteToAServerThatHasStoppedCanBeAborted() throws Exception {
        URI service = location("").service();
        Socket plain = new Socket(service.getHost(), service.getPort());
        Socket socket =
                new AbortableTlsSocketFactory(tls()).createSocket(plain, service.getHost(), service.getPort(), true);
        ((SSLSocket) socket).startHandshake();
        Objects.requireNonNull(server).signal("STOP");
        try {
            FutureTask<Object> writer = new FutureTask<>(() -> {
                while (true) {
                    socket.getOutputStream().write(new byte[1 << 20]);
                }
            });
            new Thread(writer).start();
            assertThrows(TimeoutException.class, () -> writer.get(1, TimeUnit.SECONDS));
            assertTimeoutPreemptively(Duration.ofMinutes(1), socket::close);
            assertThrows(ExecutionException.class, () -> writer.get(1, TimeUnit.MINUTES));
        } finally {
            server.signal("CONT");
        }
    }
}
