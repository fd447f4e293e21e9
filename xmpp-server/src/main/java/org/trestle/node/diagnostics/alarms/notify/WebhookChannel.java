package org.trestle.node.diagnostics.alarms.notify;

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
import org.trestle.node.diagnostics.alarms.notify.NotificationConfig.Webhook;

/**
 * Posts notifications as JSON. Redirects are not followed, because they could send an alarm to a host that the operator
 * did not configure.
 */
record WebhookChannel(Webhook config) implements NotificationChannel {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Override
    public String name() {
        return "webhook " + config.url().getHost();
    }

    @Override
    public String send(AlarmNotification notice) throws IOException {
        byte[] body = notice.json();
        HttpRequest.Builder request = HttpRequest.newBuilder(config.url())
                .timeout(TIMEOUT)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        Path secret = config.secret();
        if (secret != null) {
            request.header("X-Trestle-Signature", "sha256=" + signature(secret, body));
        }
        HttpClient client = HttpClient.newBuilder()
                .connectTimeout(TIMEOUT)
                .followRedirects(HttpClient.Redirect.NEVER)
                .sslContext(NotificationFiles.trust(config.bundle(), "trestle.alarms.webhook.bundle"))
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
                    Objects.requireNonNullElse(ServerTrust.explanation(refused), refused.getMessage()), refused);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IOException("this node is stopping", stopping);
        }
    }

    private static String signature(Path file, byte[] body) throws IOException {
        try {
            byte[] secret = NotificationFiles.secret(file, "secret").getBytes(StandardCharsets.UTF_8);
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret, "HmacSHA256"));
            return HexFormat.of().formatHex(mac.doFinal(body));
        } catch (GeneralSecurityException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
    }
}
