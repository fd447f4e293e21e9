package org.trestle.node.alarms.out;

import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.SSLException;
import org.trestle.net.ServerTrust;
import org.trestle.node.alarms.out.OutConfig.Webhook;

/**
 * Posts notifications as JSON. Redirects are not followed, because they could send an alarm to a host that the operator
 * did not configure.
 */
record WebhookWay(Webhook config) implements Way {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    @Override
    public String name() {
        return "webhook " + config.url().getHost();
    }

    @Override
    public String send(Notice notice) throws IOException {
        byte[] body = notice.json();
        HttpRequest.Builder request = HttpRequest.newBuilder(config.url())
                .timeout(PATIENCE)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        Path secret = config.secret();
        if (secret != null) {
            request.header("X-Trestle-Signature", "sha256=" + signature(secret, body));
        }
        HttpClient client = HttpClient.newBuilder()
                .connectTimeout(PATIENCE)
                .followRedirects(HttpClient.Redirect.NEVER)
                .sslContext(NamedFile.trust(config.bundle(), "trestle.alarms.webhook.bundle"))
                .build();
        try {
            int status = client.send(request.build(), HttpResponse.BodyHandlers.discarding())
                    .statusCode();
            if (status / 100 == 2) {
                return "status " + status;
            }
            throw new IOException("the server responded with status " + status
                    + (status / 100 == 3 ? "; redirects are not followed, so configure the final URL" : ""));
        } catch (ConnectException unreachable) {
            throw new IOException("cannot connect to " + config.url().getAuthority(), unreachable);
        } catch (SSLException refused) {
            throw new IOException(
                    Objects.requireNonNullElse(ServerTrust.words(refused), refused.getMessage()), refused);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IOException("this node is stopping", stopping);
        }
    }

    private static String signature(Path file, byte[] body) throws IOException {
        try {
            byte[] secret = NamedFile.secret(file, "secret").getBytes(StandardCharsets.UTF_8);
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret, "HmacSHA256"));
            return HexFormat.of().formatHex(mac.doFinal(body));
        } catch (GeneralSecurityException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
    }
}
