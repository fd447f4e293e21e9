package org.trestle.feature.jitsi.token;

import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.trestle.base.error.FailureCauses;
import org.trestle.net.outbound.OutboundHttpClient;
import org.trestle.net.outbound.OutboundHttpDefaults;

/** Downloads a key file within limits on time and size. */
final class KeyDownloader {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final OutboundHttpClient HTTP =
            new OutboundHttpClient(OutboundHttpDefaults::trust, TIMEOUT, SigningKeys.MAX_FILE_BYTES);

    private KeyDownloader() {}

    /** Downloads and parses the key file. The stage never fails; a failure is returned as a result. */
    static CompletionStage<KeyLookupResult> download(URI address) {
        return HTTP.send(OutboundHttpClient.Request.get(address))
                .thenApply(response -> read(response.status(), response.bytes()))
                .exceptionally(failure -> new KeyLookupResult.Failed("the key server cannot be used: "
                        + FailureCauses.cause(failure).getMessage()));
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
}
