package org.trestle.store.blob;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;

/**
 * Retries and credentials, against a mock on loopback. The mock is the bucket and also every service that issues
 * credentials: before each test, the SDK's addresses of those services are set to the mock.
 */
final class S3ClientTest {
    private static final String NAME = "0123-abcd";

    private final List<String> credentialRequests = new CopyOnWriteArrayList<>();
    private final List<Headers> puts = new CopyOnWriteArrayList<>();
    private final Queue<Integer> statuses = new ConcurrentLinkedQueue<>();
    private final List<String> properties = new ArrayList<>();
    private HttpServer mock;
    private S3Location location;
    private Path file;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        assertNull(System.getenv("AWS_ENDPOINT_URL_STS"), "this variable would lead away from the mock");
        mock = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        mock.createContext("/", this::answer);
        mock.start();
        String url = "http://127.0.0.1:" + mock.getAddress().getPort();
        location = S3Location.of(url + "/files", null, false, "").withKeys("key", "secret", "");
        file = directory.resolve("credentials");
        Files.writeString(file, "[default]\naws_access_key_id=A\naws_secret_access_key=B\naws_session_token=file\n");
        set(SdkSystemSetting.AWS_EC2_METADATA_SERVICE_ENDPOINT.property(), url);
        set(SdkSystemSetting.AWS_EC2_METADATA_DISABLED.property(), "false");
        set(SdkSystemSetting.AWS_CONTAINER_SERVICE_ENDPOINT.property(), url);
        set(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI.property(), "/container");
        set(SdkSystemSetting.AWS_ROLE_ARN.property(), "arn:aws:iam::123456789012:role/chat");
        set(
                SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE.property(),
                Files.writeString(directory.resolve("token"), "jwt").toString());
        set(ProfileFileSystemSetting.AWS_SHARED_CREDENTIALS_FILE.property(), file.toString());
        set(ProfileFileSystemSetting.AWS_PROFILE.property(), "default");
        // In this mode the SDK would ask the metadata service for its region.
        set(SdkSystemSetting.AWS_DEFAULTS_MODE.property(), "auto");
    }

    private void set(String property, String value) {
        properties.add(property);
        System.setProperty(property, value);
    }

    @AfterEach
    void stop() {
        properties.forEach(System::clearProperty);
        mock.stop(0);
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            String path = exchange.getRequestURI().getPath();
            if (path.startsWith("/files")) {
                Headers request = new Headers();
                request.putAll(exchange.getRequestHeaders());
                request.set("Received", new String(body, UTF_8));
                puts.add(request);
                int status = Objects.requireNonNullElse(statuses.poll(), 200);
                if (status != 0) {
                    exchange.sendResponseHeaders(status, -1);
                }
                return;
            }
            credentialRequests.add(path);
            byte[] response = credentials(path).getBytes(UTF_8);
            exchange.sendResponseHeaders(200, response.length);
            exchange.getResponseBody().write(response);
        }
    }

    private static String credentials(String path) {
        Instant expiry = Instant.now().plusSeconds(3_600).truncatedTo(ChronoUnit.SECONDS);
        String json =
                "{\"AccessKeyId\":\"A\",\"SecretAccessKey\":\"B\",\"Token\":\"%s\",\"Expiration\":\"" + expiry + "\"}";
        return switch (path) {
            case "/container" -> json.formatted("container");
            case "/latest/meta-data/iam/security-credentials/chat" -> json.formatted("instance");
            case "/" -> """
                    <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                    <AccessKeyId>A</AccessKeyId><SecretAccessKey>B</SecretAccessKey>
                    <SessionToken>web-identity</SessionToken><Expiration>%s</Expiration>
                    </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""".formatted(expiry);
            default -> "chat";
        };
    }

    private static void put(BlobStore store) throws IOException {
        store.put(NAME, 3, new ByteArrayInputStream("abc".getBytes(UTF_8)));
    }

    @Test
    void aPutCarriesItsHashesAndIsRetriedAfterAnErrorAndALostConnection() throws IOException {
        statuses.addAll(List.of(500, 0));
        put(new S3BlobStore(location, null));
        assertEquals(3, puts.size());
        for (Headers put : puts) {
            assertEquals("abc", put.getFirst("Received"));
            assertEquals("kAFQmDzST7DWlj99KOF/cg==", put.getFirst("Content-MD5"));
            assertEquals(
                    "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
                    put.getFirst("x-amz-content-sha256"));
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void refusedKeysAreNotRetriedAndNoOtherSourceIsConsulted() throws IOException {
        statuses.add(403);
        BlobStore store = new S3BlobStore(location, null);
        assertThrows(IOException.class, () -> put(store));
        assertEquals(1, puts.size());
        assertEquals(List.of(), credentialRequests);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "KEYS")
    void signsWithTheCredentialsOfTheChosenSource(S3CredentialSource source) throws IOException {
        put(new S3BlobStore(location.withSource(source), null));
        assertEquals(source.id(), puts.get(0).getFirst("x-amz-security-token"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aRenewedCredentialsFileIsReadAgain() throws IOException {
        BlobStore store = new S3BlobStore(location.withSource(S3CredentialSource.FILE), null);
        put(store);
        Files.writeString(file, Files.readString(file).replace("=file", "=renewed"));
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().plusSeconds(5)));
        assertTimeoutPreemptively(Duration.ofMinutes(1), () -> {
            while (!"renewed".equals(puts.get(puts.size() - 1).getFirst("x-amz-security-token"))) {
                put(store);
            }
        });
    }

    @Test
    void aServerThatIsNoBucketIsReported() throws IOException {
        String message = S3Conformance.failureOf(new S3BlobStore(location, null));
        assertTrue(message.contains("did not answer like an S3 bucket"), message);
    }
}
