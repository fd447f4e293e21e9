package org.trestle.operations.diagnostics.alarms.notify;

import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.HttpRetryException;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Objects;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Webhook;

/**
 * Posts notifications as JSON. Redirects are not followed, because they could send an alarm to a host that the operator
 * did not configure.
 *
 * <p>{@link HttpURLConnection} is used because it accepts every host name and never requests an upgrade to HTTP/2. Some
 * receivers discard the body of an upgrade request.
 */
record WebhookChannel(Webhook config) implements NotificationChannel {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Override
    public String name() {
        return "webhook " + WebhookUrl.of(config.url()).host();
    }

    @Override
    public String send(AlarmNotification notice) throws IOException {
        WebhookUrl url = WebhookUrl.of(config.url());
        byte[] body = notice.json();
        HttpURLConnection connection = prepare(url, body);
        int status;
        try {
            try (OutputStream out = connection.getOutputStream()) {
                out.write(body);
            }
            status = connection.getResponseCode();
        } catch (HttpRetryException exception) {
            status = exception.responseCode();
        } catch (UnknownHostException unknown) {
            throw new IOException("the host name " + url.host() + " cannot be resolved", unknown);
        } catch (ConnectException unreachable) {
            throw new IOException("cannot connect to " + url.target().getAuthority(), unreachable);
        } catch (SocketTimeoutException failure) {
            throw new IOException("the server did not respond within " + TIMEOUT.toSeconds() + " s", failure);
        } catch (SSLException refused) {
            throw new IOException(
                    Objects.requireNonNullElse(RemoteServerTrustManager.explanation(refused), refused.getMessage()),
                    refused);
        } finally {
            connection.disconnect();
        }
        if (status / 100 == 2) {
            return "status " + status;
        }
        throw new IOException("the server responded with status " + status + advice(status));
    }

    private HttpURLConnection prepare(WebhookUrl url, byte[] body) throws IOException {
        HttpURLConnection connection = (HttpURLConnection) url.target().toURL().openConnection();
        if (connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(
                    NotificationCredentialFiles.trust(config.bundle(), "trestle.alarms.webhook.bundle")
                            .getSocketFactory());
        }
        connection.setConnectTimeout((int) TIMEOUT.toMillis());
        connection.setReadTimeout((int) TIMEOUT.toMillis());
        connection.setInstanceFollowRedirects(false);
        connection.setRequestMethod("POST");
        connection.setDoOutput(true);
        // Streaming mode prevents the JDK from retrying the POST automatically.
        connection.setFixedLengthStreamingMode(body.length);
        connection.setRequestProperty("Content-Type", "application/json");
        connection.setRequestProperty("Accept", "*/*");
        String credentials = url.credentials();
        if (credentials != null) {
            connection.setRequestProperty(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8)));
        }
        Path secret = config.secret();
        if (secret != null) {
            connection.setRequestProperty("X-Trestle-Signature", "sha256=" + signature(secret, body));
        }
        return connection;
    }

    private static String advice(int status) {
        if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
            return "; check the user name and password in trestle.alarms.webhook.url";
        }
        return status / 100 == 3 ? "; redirects are not followed, so configure the final URL" : "";
    }

    private static String signature(Path file, byte[] body) throws IOException {
        try {
            byte[] secret = NotificationCredentialFiles.secret(file, "secret").getBytes(StandardCharsets.UTF_8);
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret, "HmacSHA256"));
            return HexFormat.of().formatHex(mac.doFinal(body));
        } catch (GeneralSecurityException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
    }
}
