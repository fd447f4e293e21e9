package org.trestle.operations.diagnostics.alarms.notify;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;
import org.trestle.operations.diagnostics.alarms.BackgroundTaskAlarms;
import org.trestle.testing.RefusingPort;

/** Tests notifications against local mail and HTTP servers. */
final class AlarmNotifierTest {
    private static final Alarm ALARM = new Alarm(
            "xmppClusterPeerMissing",
            "xmpp3",
            "connectFailure",
            "xmpp3 is not heard\r\nBcc: eve@example.com",
            "start it");
    private static final Instant NOW = Instant.parse("2026-12-20T03:12:00Z");

    @TempDir
    Path directory;

    private static AlarmNotification notice(int number) {
        return new AlarmNotification(AlarmNotification.Event.BEGAN, "id" + number, ALARM, "xmpp1", NOW, 0);
    }

    @Test
    void mailPreventsHeaderInjection() throws Exception {
        try (MailServer server = new MailServer(NotificationConfig.Security.NONE, null)) {
            NotificationConfig.Mail config = new NotificationConfig.Mail(
                    "127.0.0.1",
                    server.port(),
                    NotificationConfig.Security.NONE,
                    null,
                    null,
                    null,
                    "trestle@example.com",
                    List.of("ops@example.com"),
                    null);
            assertEquals("250 queued as 4F1", new MailChannel(config).send(notice(1)));
            List<String> lines = server.lines;
            assertTrue(lines.contains("RCPT TO:<ops@example.com>"), lines::toString);
            assertTrue(
                    lines.contains("Subject: [Trestle] ALARM: xmpp3 is not heard\\u000d\\nBcc: eve@example.com"),
                    lines::toString);
            assertTrue(lines.stream().noneMatch(line -> line.startsWith("Bcc:")), lines::toString);
        }
    }

    @Test
    void aWebhookGetsASignedObjectAndNoRedirectIsFollowed() throws Exception {
        // The file is ambiguous, which must not silence the webhook.
        Path secret = Files.writeString(directory.resolve("secret"), "key=shared\nurl: example.com\n");
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        List<String> got = new ArrayList<>();
        server.createContext("/", exchange -> {
            got.add(exchange.getRequestHeaders().getFirst("X-Trestle-Signature"));
            got.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            boolean moved = exchange.getRequestURI().getPath().equals("/moved");
            exchange.getResponseHeaders().add("Location", "/hook");
            exchange.sendResponseHeaders(moved ? 302 : 204, -1);
            exchange.close();
        });
        server.start();
        try {
            String address = "http://127.0.0.1:" + server.getAddress().getPort();
            NotificationChannel hook = new WebhookChannel(
                    Instant::now, new NotificationConfig.Webhook(URI.create(address + "/hook"), null, secret));
            assertEquals("status 204", hook.send(notice(1)));
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec("key=shared".getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
            assertEquals(
                    "sha256=" + HexFormat.of().formatHex(mac.doFinal(got.get(1).getBytes(StandardCharsets.UTF_8))),
                    got.get(0));
            assertTrue(got.get(1).startsWith("{\"event\":\"began\",\"id\":\"id1\","), got.get(1));
            NotificationChannel moved = new WebhookChannel(
                    Instant::now, new NotificationConfig.Webhook(URI.create(address + "/moved"), null, null));
            assertTrue(assertThrows(IOException.class, () -> moved.send(notice(1)))
                    .getMessage()
                    .contains("status 302"));
            assertEquals(4, got.size());
        } finally {
            server.stop(0);
        }
        NotificationChannel gone = new WebhookChannel(
                Instant::now,
                new NotificationConfig.Webhook(
                        URI.create("http://127.0.0.1:" + RefusingPort.shared() + "/hook"), null, null));
        assertTrue(assertThrows(IOException.class, () -> gone.send(notice(1)))
                .getMessage()
                .startsWith("cannot connect to 127.0.0.1:"));
    }

    @Test
    void undeliverableNotificationRaisesAlarm() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        Path unreadable = directory.resolve("missing-secret");
        NotificationChannel way = new FailureAlarmingChannel(
                new WebhookChannel(
                        Instant::now,
                        new NotificationConfig.Webhook(URI.create("http://127.0.0.1:1/"), null, unreadable)),
                registry);
        assertThrows(IOException.class, () -> way.send(notice(1)));
        assertEquals(
                "node/alarm-webhook",
                new BackgroundTaskAlarms("node", registry).now().get(0).about());
    }
}
