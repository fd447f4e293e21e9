package org.trestle.feature.oidc;

import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import org.trestle.feature.oidc.SignInFailure.Reason;
import org.trestle.net.outbound.OutboundHttpClient;
import org.trestle.net.outbound.OutboundHttpDefaults;

/** Sends the library's requests to the provider through the node's HTTP client. Thread-safe. */
final class ProviderHttpClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_ANSWER_BYTES = 512 << 10;

    private final OutboundHttpClient client;

    /** @param authorities the only trusted CA certificates in PEM format, or an empty string for the node's roots */
    ProviderHttpClient(String authorities) throws SignInFailure {
        try {
            SSLContext trust =
                    OutboundHttpDefaults.trust(authorities.isEmpty() ? null : authorities, "--ca-file names its CA");
            client = new OutboundHttpClient(() -> trust, TIMEOUT, MAX_ANSWER_BYTES);
        } catch (IOException invalid) {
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
        Map<String, String> headers = new HashMap<>(Map.of("Accept", "application/json"));
        request.getHeaderMap().forEach((name, values) -> headers.put(name, String.join(", ", values)));
        try {
            OutboundHttpClient.Response response = client.exchange(new OutboundHttpClient.Request(
                    request.getMethod().name(),
                    request.getURI(),
                    headers,
                    StandardCharsets.UTF_8.encode(Objects.requireNonNullElse(request.getBody(), ""))));
            HTTPResponse converted = new HTTPResponse(response.status());
            response.headers().forEach(converted::setHeader);
            converted.setBody(new String(response.bytes(), StandardCharsets.UTF_8));
            return converted;
        } catch (IOException failure) {
            throw new SignInFailure(
                    Reason.PROVIDER, "cannot read " + request.getURI() + ": " + failure.getMessage(), failure);
        }
    }
}
