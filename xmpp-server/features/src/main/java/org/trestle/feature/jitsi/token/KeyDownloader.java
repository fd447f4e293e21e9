package org.trestle.feature.jitsi.token;

import java.io.ByteArrayOutputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.trestle.cluster.budget.BoundedExecutors;

/** Downloads a key file within limits on time and size. */
final class KeyDownloader {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /**
     * Holds the HTTP client, which is created lazily at the first download. The client needs a thread and a trust
     * store, and most nodes never use a key server.
     */
    private static final class Http {
        static final HttpClient CLIENT = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(TIMEOUT)
                .executor(BoundedExecutors.create("jitsi-keys", 4, 65_536))
                .build();
    }

    private KeyDownloader() {}

    /** Downloads and parses the key file. The stage never fails; a failure is returned as a result. */
    static CompletionStage<KeyLookupResult> download(URI address) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        CompletableFuture<KeyLookupResult> result = new CompletableFuture<>();
        CompletableFuture<HttpResponse<Void>> exchange = Http.CLIENT.sendAsync(
                HttpRequest.newBuilder(address).build(),
                HttpResponse.BodyHandlers.ofByteArrayConsumer(part -> part.ifPresent(bytes -> {
                    if (body.size() + bytes.length <= SigningKeys.MAX_FILE_BYTES) {
                        body.writeBytes(bytes);
                    } else {
                        result.complete(new KeyLookupResult.Failed(
                                "the key server's answer exceeds " + (SigningKeys.MAX_FILE_BYTES >> 10) + " KiB"));
                    }
                })));
        exchange.whenComplete((response, failure) ->
                result.complete(failure == null ? read(response.statusCode(), body.toByteArray()) : failed(failure)));
        // The timeout of an HTTP request applies only until the response headers arrive. This timeout also covers a
        // body that stalls.
        return result.orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(KeyDownloader::failed)
                .whenComplete((lookup, none) -> exchange.cancel(true));
    }

    private static KeyLookupResult read(int status, byte[] body) {
        // Amazon S3 answers 403 for a missing object if the client may not list the bucket.
        if (status == 403 || status == 404 || status == 410) {
            return new KeyLookupResult.Absent(status);
        }
        if (status != 200) {
            return new KeyLookupResult.Failed("the key server answered with HTTP status " + status
                    + (status / 100 == 3 ? ", and redirects are not followed" : ""));
        }
        try {
            SigningKeys keys = SigningKeys.parse(body);
            return keys == null
                    ? new KeyLookupResult.Failed("the key server's answer contains no public key")
                    : new KeyLookupResult.Found(keys);
        } catch (KeyFormatException unusable) {
            return new KeyLookupResult.Failed("the key server's answer contains " + unusable.getMessage());
        }
    }

    private static KeyLookupResult failed(Throwable failure) {
        String reason = "the connection to the key server broke";
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof TimeoutException || cause instanceof HttpTimeoutException) {
                return new KeyLookupResult.Failed("the key server did not answer within " + TIMEOUT.toSeconds() + " s");
            } else if (cause instanceof SSLException) {
                return new KeyLookupResult.Failed("TLS with the key server failed; its certificate may not be trusted");
            } else if (cause instanceof UnresolvedAddressException) {
                return new KeyLookupResult.Failed("the key server's host name is not in DNS");
            } else if (cause instanceof ConnectException) {
                reason = "the key server does not accept connections";
            }
        }
        return new KeyLookupResult.Failed(reason);
    }
}
