package org.trestle.operations.diagnostics.alarms.notify;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.base.time.SimTimers;
import org.trestle.net.outbound.WebhookUrl;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Mail;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Security;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Webhook;
import org.trestle.testing.RefusingPort;

/** Tests mail servers and webhook receivers that refuse recipients, check the greeting or require a password. */
@Timeout(60)
final class NotificationReceiversTest {
    private static final AlarmNotification NOTICE = AlarmNotification.test("xmpp1", Instant.EPOCH);

    private static MailChannel mail(MailServer server, @Nullable String nodeAddress, String... to) {
        return new MailChannel(new Mail(
                "127.0.0.1",
                server.port(),
                Security.NONE,
                null,
                null,
                null,
                "trestle@example.com",
                List.of(to),
                nodeAddress));
    }

    private static List<String> lines(MailServer server, String prefix) {
        return server.lines.stream().filter(line -> line.startsWith(prefix)).toList();
    }

    @Test
    void refusedRecipientDoesNotBlockOthersAndOnlyADeferredOneIsRetried() throws Exception {
        try (MailServer server = new MailServer(Security.NONE, null)) {
            server.responses.put("RCPT TO:<gone@example.com>", "550 no such mailbox");
            server.responses.put("RCPT TO:<grey@example.com>", "450 greylisted");
            SimTimers timers = new SimTimers();
            NotificationChannel channel = new FailureAlarmingChannel(
                    mail(server, null, "gone@example.com", "ops@example.com", "grey@example.com"),
                    new SimpleMeterRegistry());
            NotificationQueue queue = new NotificationQueue(channel, 10, timers, Runnable::run, notice -> true);
            queue.add(NOTICE);
            queue.flush();
            assertEquals(1, lines(server, "DATA").size());

            server.lines.clear();
            server.responses.remove("RCPT TO:<grey@example.com>");
            timers.advance(Duration.ofSeconds(3));
            queue.flush();
            assertEquals(List.of("RCPT TO:<grey@example.com>"), lines(server, "RCPT"));
            assertEquals(1, lines(server, "DATA").size());
            assertFalse(queue.contains(NOTICE.id()));

            assertEquals(
                    "the server refuses gone@example.com (550 no such mailbox); check trestle.alarms.mail.to; the "
                            + "message was accepted only for ops@example.com, grey@example.com",
                    assertThrows(IOException.class, () -> channel.send(NOTICE)).getMessage());
        }
    }

    @Test
    void greetingHasAQualifiedNameOrAnAddressLiteral() throws Exception {
        try (MailServer server = new MailServer(Security.NONE, null)) {
            mail(server, "xmpp1.example.com", "ops@example.com").send(NOTICE);
            mail(server, "xmpp1", "ops@example.com").send(NOTICE);
            List<String> greetings = lines(server, "EHLO");
            assertEquals("EHLO xmpp1.example.com", greetings.get(0));
            assertTrue(greetings.get(1).matches("EHLO (\\[127\\.0\\.0\\.1]|[a-zA-Z].*\\..+)"), greetings.get(1));
        }
    }

    @Test
    void webhookSendsCredentialsWithoutShowingThemAndAsksForNoUpgrade() throws Exception {
        List<Headers> requests = new CopyOnWriteArrayList<>();
        String expected =
                "Basic " + Base64.getEncoder().encodeToString("pager:plum+tree/ü".getBytes(StandardCharsets.UTF_8));
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            requests.add(exchange.getRequestHeaders());
            exchange.getResponseHeaders().add("WWW-Authenticate", "Basic realm=\"hook\"");
            boolean authorized = expected.equals(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(authorized ? 204 : 401, -1);
            exchange.close();
        });
        server.start();
        String address = "@127.0.0.1:" + server.getAddress().getPort() + "/hook";
        NotificationChannel right = webhook("http://pager:plum+tree%2F%C3%BC" + address);
        try {
            assertEquals("status 204", right.send(NOTICE));
            assertNull(requests.get(0).getFirst("Upgrade"));
            String refusal = assertThrows(
                            IOException.class,
                            () -> webhook("http://pager:wrong" + address).send(NOTICE))
                    .getMessage();
            assertTrue(refusal.contains("status 401; check the user name and password"), refusal);
            assertEquals(2, requests.size());
        } finally {
            server.stop(0);
        }
        NotificationChannel unreachable = webhook("http://pager:plum@127.0.0.1:" + RefusingPort.shared() + "/hook");
        String shown = right.name()
                + assertThrows(IOException.class, () -> unreachable.send(NOTICE))
                        .getMessage();
        assertFalse(shown.contains("plum"), shown);
    }

    @Test
    void webhookUrlMayHaveAnUnderscoreAndAnUnescapedAtSign() {
        assertEquals(
                new WebhookUrl(URI.create("http://alert_hub:8080/a@b?c"), "alert_hub", "me@example.com:pw"),
                WebhookUrl.of(URI.create("http://me@example.com:pw@alert_hub:8080/a@b?c")));
        for (String invalid : List.of("http://u:p#w@host/", "ftp://host/", "http://host:70000/", "http:///hook")) {
            assertThrows(IllegalArgumentException.class, () -> WebhookUrl.of(URI.create(invalid)), invalid);
        }
    }

    private static NotificationChannel webhook(String url) {
        return new WebhookChannel(Instant::now, new Webhook(URI.create(url), null, null));
    }
}
