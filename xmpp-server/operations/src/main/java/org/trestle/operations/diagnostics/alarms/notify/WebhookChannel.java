package org.trestle.operations.diagnostics.alarms.notify;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import org.trestle.net.outbound.OutboundHttpClient;
import org.trestle.net.outbound.WebhookRefusedException;
import org.trestle.net.outbound.WebhookUrl;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Webhook;

/**
 * Posts notifications as JSON. Redirects are not followed, because they could send an alarm to a host that the operator
 * did not configure.
 */
record WebhookChannel(InstantSource clock, Webhook config) implements NotificationChannel {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Override
    public String name() {
        return "webhook " + WebhookUrl.of(config.url()).host();
    }

    @Override
    public String send(AlarmNotification notice) throws IOException {
        WebhookUrl url = WebhookUrl.of(config.url());
        byte[] body = notice.json();
        OutboundHttpClient http = new OutboundHttpClient(
                () -> NotificationCredentialFiles.trust(config.bundle(), "trestle.alarms.webhook.bundle"),
                TIMEOUT,
                OutboundHttpClient.IGNORE_BODY);
        Path secret = config.secret();
        String key = secret == null ? null : NotificationCredentialFiles.secret(secret, "secret");
        String identity = notice.id() + notice.event() + notice.at();
        OutboundHttpClient.Response response = http.exchange(url.post(body, key, identity, clock.instant()));
        int status = response.status();
        String refusal = WebhookUrl.refusal(status, "trestle.alarms.webhook.url");
        if (refusal != null) {
            throw new WebhookRefusedException(refusal, response.retryAfter(clock.instant()));
        }
        return "status " + status;
    }
}
