package org.trestle.operations.diagnostics.alarms.notify;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.trestle.admin.alarm.Alarm;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Security;
import org.trestle.runtime.pki.TestCa;

/** Checks that mail is sent only to a verified server, and that errors name their remedy. */
final class MailTlsTest {
    private static final AlarmNotification NOTICE = new AlarmNotification(
            AlarmNotification.Event.BEGAN,
            "1",
            new Alarm("xmppClusterPeerMissing", "xmpp3", "connectFailure", "xmpp3 is not heard", "start it"),
            "xmpp1",
            Instant.parse("2026-12-20T03:12:00Z"),
            0);

    @TempDir
    Path directory;

    private TestCa ca;
    private Path bundle;
    private Path password;

    @BeforeEach
    void write() throws Exception {
        ca = TestCa.root("Example CA");
        String pem = "-----BEGIN CERTIFICATE-----\n"
                + Base64.getMimeEncoder().encodeToString(ca.certificate().getEncoded())
                + "\n-----END CERTIFICATE-----\n";
        bundle = Files.writeString(directory.resolve("bundle.crt"), pem);
        password = Files.writeString(directory.resolve("password"), MailServer.PASSWORD + "\n");
    }

    @ParameterizedTest
    @EnumSource(names = {"TLS", "STARTTLS"})
    @Tag("slow")
    @Tag("selection")
    void theServerCertificateIsVerified(Security security) throws Exception {
        try (MailServer server = server(security, new TestCa.CertificateSpec("CN=mail", "localhost"))) {
            assertEquals("250 queued as 4F1", send(server, security, bundle));
            assertTrue(server.lines.contains("RCPT TO:<ops@example.com>"), server.lines::toString);

            String unauthenticated = refusal(server, security, null);
            assertTrue(unauthenticated.contains("from CN=Example CA, which is not trusted here"), unauthenticated);
            assertTrue(unauthenticated.contains("trestle.alarms.mail.bundle"), unauthenticated);

            Files.writeString(password, "another\n");
            String login = refusal(server, security, bundle);
            assertTrue(
                    login.startsWith("the server refuses the login: 535 wrong; check trestle.alarms.mail.user"), login);
        }
        try (MailServer server = server(security, new TestCa.CertificateSpec("CN=mail", "mail.example.org"))) {
            String other = refusal(server, security, bundle);
            assertTrue(other.startsWith("its certificate is for mail.example.org: "), other);
        }
        TestCa.CertificateSpec old =
                new TestCa.CertificateSpec("CN=mail", "localhost").valid(Duration.ofDays(9), Duration.ofDays(-1));
        try (MailServer server = server(security, old)) {
            String ended = refusal(server, security, bundle);
            assertTrue(ended.startsWith("its certificate expired at "), ended);
            assertEquals(
                    List.of(),
                    server.lines.stream()
                            .filter(line -> line.startsWith("AUTH"))
                            .toList());
        }
    }

    @Test
    void aWrongTlsModeIsReported() throws Exception {
        TestCa.CertificateSpec right = new TestCa.CertificateSpec("CN=mail", "localhost");
        try (MailServer server = server(Security.STARTTLS, right)) {
            String words = refusal(server, Security.TLS, bundle);
            assertTrue(words.endsWith("set trestle.alarms.mail.security = starttls"), words);
        }
        try (MailServer server = server(Security.NONE, right)) {
            String words = refusal(server, Security.STARTTLS, bundle);
            assertTrue(
                    words.startsWith("the server does not support STARTTLS; set trestle.alarms.mail.security = "),
                    words);
        }
    }

    @Test
    void anUnusableFileIsReported() throws Exception {
        try (MailServer server = server(Security.TLS, new TestCa.CertificateSpec("CN=mail", "localhost"))) {
            assertTrue(refusal(server, Security.TLS, password)
                    .startsWith(password + " holds neither keys nor certificates"));
            Files.delete(password);
            assertEquals("there is no file " + password, refusal(server, Security.TLS, bundle));
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void webhookVerifiesTheCertificateToo() throws Exception {
        assertEquals("status 204", postToWebhook("localhost", bundle));
        String untrusted = assertThrows(IOException.class, () -> postToWebhook("localhost", null))
                .getMessage();
        assertTrue(untrusted.contains("trestle.alarms.webhook.bundle"), untrusted);
        String other = assertThrows(IOException.class, () -> postToWebhook("chat.example.org", bundle))
                .getMessage();
        assertTrue(other.startsWith("its certificate is for chat.example.org: "), other);
    }

    private String postToWebhook(String certifiedName, @Nullable Path trust) throws Exception {
        HttpsServer server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(
                new HttpsConfigurator(context(new TestCa.CertificateSpec("CN=hook", certifiedName))));
        server.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        server.start();
        try {
            URI url = URI.create("https://localhost:" + server.getAddress().getPort() + "/hook");
            return new WebhookChannel(Instant::now, new NotificationConfig.Webhook(url, trust, null)).send(NOTICE);
        } finally {
            server.stop(0);
        }
    }

    private String refusal(MailServer server, Security security, @Nullable Path trust) {
        return assertThrows(IOException.class, () -> send(server, security, trust))
                .getMessage();
    }

    private String send(MailServer server, Security security, @Nullable Path trust) throws IOException {
        return new MailChannel(new NotificationConfig.Mail(
                        "localhost",
                        server.port(),
                        security,
                        trust,
                        MailServer.USER,
                        password,
                        "trestle@example.com",
                        List.of("ops@example.com"),
                        null))
                .send(NOTICE);
    }

    private MailServer server(Security security, TestCa.CertificateSpec spec) throws Exception {
        return new MailServer(security, context(spec));
    }

    private SSLContext context(TestCa.CertificateSpec spec) throws Exception {
        TestCa.Issued issued = ca.issue(spec);
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("mail", issued.key().getPrivate(), new char[0], new Certificate[] {issued.certificate()});
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        return context;
    }
}
