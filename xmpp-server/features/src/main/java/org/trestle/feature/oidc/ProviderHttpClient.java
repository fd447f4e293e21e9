package org.trestle.feature.oidc;

import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import org.trestle.cluster.budget.BoundedExecutors;
import org.trestle.feature.oidc.SignInFailure.Reason;

/**
 * Sends the library's requests to the provider. Unlike the library's own client, it limits the size and the total duration
 * of an answer, and follows no redirects. Thread-safe.
 */
final class ProviderHttpClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_ANSWER_BYTES = 512 << 10;
    private static final Executor EXECUTOR = BoundedExecutors.create("oidc-http", 2, 65_536);

    private final HttpClient client;

    /** @param authorities the only trusted CA certificates in PEM format, or an empty string for those of the Java runtime */
    ProviderHttpClient(String authorities) throws SignInFailure {
        HttpClient.Builder builder = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(TIMEOUT)
                .executor(EXECUTOR);
        client = (authorities.isEmpty() ? builder : builder.sslContext(trusting(authorities))).build();
    }

    private static SSLContext trusting(String authorities) throws SignInFailure {
        try {
            KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
            anchors.load(null, null);
            for (Certificate each : CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(authorities.getBytes(StandardCharsets.US_ASCII)))) {
                anchors.setCertificateEntry("ca" + anchors.size(), each);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(anchors);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | IOException invalid) {
            throw new SignInFailure(
                    Reason.PROVIDER, "the certificates of --ca-file cannot be used: " + invalid.getMessage(), invalid);
        }
    }

    /** Returns the body of a document that must exist. Blocks. */
    String get(URI url) throws SignInFailure {
        HTTPResponse response = send(new HTTPRequest(HTTPRequest.Method.GET, url));
        if (response.getStatusCode() != HTTPResponse.SC_OK) {
            throw new SignInFailure(
                    Reason.PROVIDER,
                    url + " answered with HTTP status " + response.getStatusCode()
                            + (response.getStatusCode() / 100 == 3 ? ", and redirects are not followed" : ""));
        }
        return response.getBody();
    }

    /** Returns the answer, whatever its status is. Blocks. */
    HTTPResponse send(HTTPRequest request) throws SignInFailure {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        CompletableFuture<HttpResponse<Void>> result = new CompletableFuture<>();
        CompletableFuture<HttpResponse<Void>> exchange = client.sendAsync(
                convert(request),
                HttpResponse.BodyHandlers.ofByteArrayConsumer(part -> part.ifPresent(bytes -> {
                    if (body.size() + bytes.length <= MAX_ANSWER_BYTES) {
                        body.writeBytes(bytes);
                    } else {
                        result.completeExceptionally(
                                new IOException("the answer exceeds " + (MAX_ANSWER_BYTES >> 10) + " KiB"));
                    }
                })));
        exchange.whenComplete((response, failure) -> {
            if (failure == null) {
                result.complete(response);
            } else {
                result.completeExceptionally(failure);
            }
        });
        try {
            HttpResponse<Void> response = result.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            HTTPResponse converted = new HTTPResponse(response.statusCode());
            response.headers()
                    .map()
                    .forEach((name, values) -> converted.setHeader(name, values.toArray(String[]::new)));
            converted.setBody(body.toString(StandardCharsets.UTF_8));
            return converted;
        } catch (ExecutionException | TimeoutException failure) {
            throw new SignInFailure(
                    Reason.PROVIDER, "cannot read " + request.getURI() + ": " + describe(failure), failure);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new SignInFailure(Reason.BUSY, "the request to " + request.getURI() + " was interrupted", stopping);
        } finally {
            exchange.cancel(true);
        }
    }

    private static HttpRequest convert(HTTPRequest request) throws SignInFailure {
        try {
            HttpRequest.Builder builder = HttpRequest.newBuilder(request.getURI())
                    .method(
                            request.getMethod().name(),
                            request.getBody() == null
                                    ? HttpRequest.BodyPublishers.noBody()
                                    : HttpRequest.BodyPublishers.ofString(request.getBody()))
                    .setHeader("Accept", "application/json");
            request.getHeaderMap().forEach((name, values) -> values.forEach(value -> builder.setHeader(name, value)));
            return builder.build();
        } catch (IllegalArgumentException invalid) {
            // The exception's message may quote a header, and with it a token.
            throw new SignInFailure(Reason.PROVIDER, "the URL " + request.getURI() + " or a token for it is malformed");
        }
    }

    private static String describe(Throwable failure) {
        String reason = "the connection broke";
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof TimeoutException || cause instanceof HttpTimeoutException) {
                return "no answer within " + TIMEOUT.toSeconds() + " s";
            } else if (cause instanceof SSLException) {
                return "TLS failed; the certificate must name the host and be trusted (--ca-file names its CA)";
            } else if (cause instanceof UnresolvedAddressException) {
                return "the host name is not in DNS";
            } else if (cause instanceof ConnectException) {
                reason = "the host does not accept connections";
            } else if (cause.getClass() == IOException.class && cause.getMessage() != null) {
                reason = SignInFailure.quoted(cause.getMessage());
            }
        }
        return reason;
    }
}
