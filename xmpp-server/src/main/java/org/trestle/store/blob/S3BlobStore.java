package org.trestle.store.blob;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.davidmoten.aws.lw.client.Client;
import com.github.davidmoten.aws.lw.client.HttpMethod;
import com.github.davidmoten.aws.lw.client.Request;
import com.github.davidmoten.aws.lw.client.ResponseInputStream;
import com.github.davidmoten.aws.lw.client.xml.XmlElement;
import com.github.davidmoten.aws.lw.client.xml.XmlParseException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.FailureCauses;

/** Stores each blob as an object in an S3 bucket. The messages of its exceptions contain no credentials. */
public final class S3BlobStore implements BlobStore {
    private static final int CONNECT_TIMEOUT_SECONDS = 5;
    private static final int IDLE_TIMEOUT_SECONDS = 20;
    private static final int MAX_DOCUMENT_BYTES = 4 << 20;
    private static final int LIST_PAGE_KEYS = 100;
    private static final int NOT_FOUND = 404;
    private static final int PARTIAL_CONTENT = 206;
    private static final Pattern ERROR_CODE = Pattern.compile("<Code>(\\w{1,64})</Code>");

    private final S3Location location;
    private final @Nullable SSLSocketFactory tls;

    /** @param tls null uses the host's trust store */
    public S3BlobStore(S3Location location, @Nullable SSLSocketFactory tls) {
        this.location = location;
        this.tls = tls;
    }

    private Client client(@Nullable InputStream body, long bodyBytes) {
        return Client.s3()
                .region(location.region())
                .accessKey(location.accessKey())
                .secretKey(location.secretKey())
                .httpClient(new S3Transport(tls, body, bodyBytes))
                .connectTimeout(CONNECT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .readTimeout(IDLE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                // Disable the S3 library's retries, because a streamed body cannot be sent twice. The callers retry
                // instead.
                .retryMaxAttempts(1)
                .retryCondition(response -> false)
                .retryException(failure -> false)
                .build();
    }

    private String url(String name) {
        return location.url() + BlobStore.checkName(name);
    }

    private Request request(HttpMethod method, String name) {
        return client(null, 0).url(url(name)).method(method);
    }

    /** Sends a request, and returns its response if that reports success or a missing object. */
    private ResponseInputStream send(Request request) throws IOException {
        ResponseInputStream response;
        try {
            response = request.responseInputStream();
        } catch (UncheckedIOException failure) {
            if (failure.getCause() instanceof ChecksumException damaged) {
                throw damaged;
            }
            throw new IOException(
                    "the request to " + location + " failed: "
                            + FailureCauses.describe(Objects.requireNonNull(failure.getCause())),
                    failure);
        }
        if (response.statusCode() / 100 == 2) {
            return response;
        }
        try (response) {
            Matcher error = ERROR_CODE.matcher(new String(response.readNBytes(4096), UTF_8));
            String code = error.find() ? error.group(1) : "";
            if (response.statusCode() == NOT_FOUND && (code.isEmpty() || code.equals("NoSuchKey"))) {
                throw new NoSuchFileException(location + " has no such object");
            }
            throw new IOException(location + " answered with status " + response.statusCode() + explain(code));
        }
    }

    private static String explain(String code) {
        return switch (code) {
            case "" -> "";
            case "NoSuchBucket" -> ": the bucket does not exist";
            case "InvalidAccessKeyId" -> ": the access key is unknown";
            case "SignatureDoesNotMatch" -> ": the secret key is wrong";
            case "AccessDenied" -> ": the key may not use this bucket";
            case "RequestTimeTooSkewed" -> ": the clocks of the node and the server differ";
            case "AuthorizationHeaderMalformed", "PermanentRedirect" -> ": the bucket is in another region";
            default -> ": " + code;
        };
    }

    @Override
    public void put(String name, long size, InputStream content) throws IOException {
        send(client(content, size).url(url(name)).method(HttpMethod.PUT).unsignedPayload())
                .close();
    }

    @Override
    public InputStream open(String name, long offset) throws IOException {
        Request request = request(HttpMethod.GET, name);
        ResponseInputStream response = send(offset == 0 ? request : request.header("Range", "bytes=" + offset + "-"));
        if (offset > 0 && response.statusCode() != PARTIAL_CONTENT) {
            response.close();
            throw new IOException(location + " does not support range requests");
        }
        return response;
    }

    @Override
    public long size(String name) throws IOException {
        try (ResponseInputStream response = send(request(HttpMethod.HEAD, name))) {
            return response.header("Content-Length")
                    .filter(length -> length.matches("\\d{1,18}"))
                    .map(Long::parseLong)
                    .orElseThrow(() -> new IOException(location + " did not report the size of an object"));
        } catch (NoSuchFileException absent) {
            return -1;
        }
    }

    @Override
    public void delete(String name) throws IOException {
        try {
            send(request(HttpMethod.DELETE, name)).close();
        } catch (NoSuchFileException absent) {
            // Deleting a missing object is not an error. Amazon S3 reports success for it, but some compatible servers
            // answer 404.
        }
    }

    @Override
    public void list(Consumer<String> visitor) throws IOException {
        String token = "";
        do {
            XmlElement page = listPage(token, LIST_PAGE_KEYS);
            for (XmlElement object : page.childrenWithName("Contents")) {
                String key = text(object, "Key");
                String name = key.startsWith(location.prefix())
                        ? key.substring(location.prefix().length())
                        : "";
                if (NAME.matcher(name).matches()) {
                    visitor.accept(name);
                }
            }
            token = text(page, "IsTruncated").equals("true") ? text(page, "NextContinuationToken") : "";
        } while (!token.isEmpty());
    }

    /** Checks with one request that the bucket exists and accepts the credentials. */
    @Override
    public void ping() throws IOException {
        listPage("", 1);
    }

    private XmlElement listPage(String token, int keys) throws IOException {
        Request request = client(null, 0)
                .url(location.endpoint() + "/")
                .query("list-type", "2")
                .query("max-keys", Integer.toString(keys));
        if (!location.prefix().isEmpty()) {
            request.query("prefix", location.prefix());
        }
        if (!token.isEmpty()) {
            request.query("continuation-token", token);
        }
        String notS3 = location + " did not answer like an S3 bucket; check the port and the name of the bucket";
        try (ResponseInputStream response = send(request)) {
            XmlElement page = XmlElement.parse(new String(response.readNBytes(MAX_DOCUMENT_BYTES), UTF_8));
            if (!page.name().equals("ListBucketResult")) {
                throw new IOException(notS3);
            }
            return page;
        } catch (XmlParseException | UncheckedIOException | NoSuchFileException other) {
            throw new IOException(notS3, other);
        }
    }

    private static String text(XmlElement parent, String child) {
        return parent.childrenWithName(child).stream()
                .map(XmlElement::content)
                .findFirst()
                .orElse("");
    }
}
