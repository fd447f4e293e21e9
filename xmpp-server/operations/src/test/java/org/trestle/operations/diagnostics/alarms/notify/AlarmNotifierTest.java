package org.trestle.operations.diagnostics.alarms.notify;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.operations.diagnostics.alarms.BackgroundTaskAlarms;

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
        Path secret = Files.writeString(directory.resolve("secret"), "shared\n");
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
            mac.init(new SecretKeySpec("shared".getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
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
                        URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/hook"), null, null));
        assertTrue(assertThrows(IOException.class, () -> gone.send(notice(1)))
                .getMessage()
                .startsWith("cannot connect to 127.0.0.1:"));
    }

    /** Both nodes see the alarm being raised and cleared, but each change is reported only once. */
    @Test
    void onlyOneNodeReportsRaiseAndClear() {
        SimTimers timers = new SimTimers();
        LocalTables tables = new LocalTables();
        List<Alarm> wrong = new ArrayList<>(List.of(ALARM));
        List<String> received = new ArrayList<>();
        List<AlarmNotifier> nodes = new ArrayList<>();
        for (int number = 1; number <= 2; number++) {
            String node = "xmpp" + number;
            AlarmTracker alarms = new AlarmTracker(List.of(() -> wrong), timers);
            alarms.begin();
            nodes.add(new AlarmNotifier(
                    new NotificationConfig(Duration.ofSeconds(30), 20, null, null),
                    node,
                    member(new NodeId("1f0000000000000" + number), tables),
                    alarms,
                    timers,
                    List.of(new NotificationChannel() {
                        @Override
                        public String name() {
                            return "test";
                        }

                        @Override
                        public String send(AlarmNotification notice) {
                            received.add(notice.event() + " " + notice.alarm().about() + " by " + node);
                            return "";
                        }
                    }),
                    Runnable::run,
                    new SimpleMeterRegistry()));
        }
        nodes.forEach(AlarmNotifier::begin);
        timers.advance(Duration.ofSeconds(20));
        assertEquals(List.of(), received, "the alarm may be cleared soon");
        timers.advance(Duration.ofSeconds(60));
        assertEquals(List.of("BEGAN xmpp3 by xmpp1"), received);
        wrong.clear();
        timers.advance(Duration.ofSeconds(15));
        wrong.add(ALARM); // The alarm flaps.
        timers.advance(Duration.ofSeconds(60));
        assertEquals(1, received.size());
        wrong.clear();
        timers.advance(Duration.ofSeconds(60));
        assertEquals(List.of("BEGAN xmpp3 by xmpp1", "ENDED xmpp3 by xmpp1"), received);
        nodes.forEach(AlarmNotifier::close);
    }

    private static Cluster member(NodeId self, LocalTables tables) {
        NodeAddress address = new NodeAddress("10.61.7.1", 5222);
        ClusterStatus.Peer first = new ClusterStatus.Peer(
                new NodeId("1f00000000000001"), "xmpp1", address, address, true, true, Duration.ZERO);
        ClusterStatus status = new ClusterStatus(self, true, NodeRole.LEADER, 1, self, null, null, 1, List.of(first));
        return (Cluster) Proxy.newProxyInstance(
                AlarmNotifierTest.class.getClassLoader(),
                new Class<?>[] {Cluster.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "self" -> self;
                    case "serving" -> true;
                    case "tables" -> tables;
                    default -> status;
                });
    }

    @Test
    void rateLimitsAndRetriesNotifications() {
        SimTimers timers = new SimTimers();
        List<String> taken = new ArrayList<>();
        boolean[] open = {false};
        NotificationChannel way = new NotificationChannel() {
            @Override
            public String name() {
                return "test";
            }

            @Override
            public String send(AlarmNotification notice) throws IOException {
                if (!open[0]) {
                    throw new IOException("closed");
                }
                taken.add(notice.id() + " " + notice.suppressed());
                return "";
            }
        };
        NotificationSender messenger = new NotificationSender(List.of(way), 2, timers, Runnable::run);
        for (int i = 1; i <= 5; i++) {
            messenger.send(notice(i));
        }
        assertEquals(List.of(), taken);
        open[0] = true;
        timers.advance(Duration.ofSeconds(10));
        assertEquals(List.of("id1 0", "id2 0"), taken);
        timers.advance(Duration.ofHours(1));
        messenger.send(notice(6));
        assertEquals("id6 3", taken.get(2));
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
