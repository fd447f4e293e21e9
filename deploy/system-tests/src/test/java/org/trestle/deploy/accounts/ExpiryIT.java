package org.trestle.deploy.accounts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.HttpsURLConnection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.FakeTime;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.WebApi;

/** Logins and links end after their default lifetimes. The node's clock is moved to just before and just after each end. */
@Timeout(600)
@Tag("system")
final class ExpiryIT {
    private static final String DOMAIN = ProcessCluster.DOMAIN;
    private static final String PASSWORD = "a-long-password";
    private static final Duration MARGIN = Duration.ofMinutes(30);

    private final TestResources closing = new TestResources();
    private FakeTime clock;
    private NodeProcess node;

    @BeforeEach
    void start() throws Exception {
        assumeTrue(FakeTime.isInstalled(), "libfaketime is not installed (.ci/run installs it)");
        clock = closing.add(new FakeTime());
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        node = closing.add(ProcessCluster.of(1, base, number -> "127.0.0.1", number -> clock.wrapper())
                        .withCheapJava())
                .node(1);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", DOMAIN);
        Await.untilTrue(Await.TIMEOUT, node::tail, node::listens);
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void aLoginEndsAfterTwelveHoursAResetAfterADayAndAnInvitationAfterAWeek() throws Exception {
        node.commandWithInput(PASSWORD + "\n", "user", "add", "admin", "admin", "--password-file", "-");
        node.commandWithInput(PASSWORD + "\n", "xmpp", "user", "add", "eve", "--password-file", "-");
        String login = logIn();
        String reset = token("user", "reset", "eve");
        String invitation = token("invite", "add", "fay");

        moveClockTo(Duration.ofHours(12).minus(MARGIN));
        assertEquals(200, statusWith(login));
        moveClockTo(Duration.ofHours(12).plus(MARGIN));
        assertEquals(401, statusWith(login), "the use of a login does not extend it");
        assertEquals(200, statusWith(logIn()));

        moveClockTo(Duration.ofDays(1).minus(MARGIN));
        assertEquals(200, post("/api/invite/lookup", "token=" + reset).getResponseCode());
        moveClockTo(Duration.ofDays(1).plus(MARGIN));
        assertRefused(reset);
        TestClient.login(node, "eve", PASSWORD, "desk").close();

        moveClockTo(Duration.ofDays(7).minus(MARGIN));
        assertEquals(200, post("/api/invite/lookup", "token=" + invitation).getResponseCode());
        moveClockTo(Duration.ofDays(7).plus(MARGIN));
        assertRefused(invitation);
        assertFalse(node.command("xmpp", "user", "list").contains("fay@"));
        assertEquals(200, accept(token("invite", "add", "fay")), "an expired link does not reserve its name");
    }

    /** Sets the clock to this long after the start of the test, and waits until the cluster time has followed. */
    private void moveClockTo(Duration offset) throws IOException {
        clock.add((int) offset.toSeconds());
        Instant earliest = Instant.now().plus(offset).minusSeconds(60);
        Await.untilTrue(Await.TIMEOUT, this::clockStatus, () -> {
            node.tryCommand("xmpp", "clock", "confirm");
            return Instant.parse(Keycloak.field(clockStatus(), "time")).isAfter(earliest);
        });
    }

    private String clockStatus() {
        return node.tryCommand("xmpp", "clock", "status", "--json").text();
    }

    /** Neither the landing page nor an app can use the link. */
    private void assertRefused(String token) throws IOException {
        assertEquals(404, post("/api/invite/lookup", "token=" + token).getResponseCode());
        assertEquals(404, accept(token));
        try (RawClient app = RawClient.tls(node, "127.0.0.1")) {
            app.openStream(DOMAIN);
            app.write("<iq type='set' id='ask' to='" + DOMAIN + "'><preauth xmlns='urn:xmpp:pars:0' token='" + token
                    + "'/></iq>");
            assertEquals("error", RawClient.attribute(app.await("<iq [^>]*id='ask'[^>]*>"), "type"));
        }
    }

    private String token(String group, String verb, String user) {
        return node.command("xmpp", group, verb, user).replaceAll("(?s).*/invite#(\\w+).*", "$1");
    }

    private int accept(String token) throws IOException {
        return post("/api/invite/accept", "password=another-password&token=" + token)
                .getResponseCode();
    }

    /** Returns the cookie of a new login to the console. */
    private String logIn() throws IOException {
        HttpsURLConnection answer = post("/api/login", "user=admin&password=" + PASSWORD);
        assertEquals(200, answer.getResponseCode());
        return answer.getHeaderField("Set-Cookie").split(";", 2)[0];
    }

    private int statusWith(String cookie) throws IOException {
        HttpsURLConnection request = open("/api/v2/xmpp/user/list");
        request.setRequestProperty("Cookie", cookie);
        return request.getResponseCode();
    }

    private HttpsURLConnection post(String path, String form) throws IOException {
        HttpsURLConnection request = open(path);
        request.setDoOutput(true);
        request.getOutputStream().write(form.getBytes(UTF_8));
        return request;
    }

    private HttpsURLConnection open(String path) throws IOException {
        HttpsURLConnection connection =
                (HttpsURLConnection) URI.create("https://" + node.address() + ":" + node.sharedPort() + path)
                        .toURL()
                        .openConnection();
        connection.setSSLSocketFactory(WebApi.TLS);
        connection.setHostnameVerifier((host, session) -> true);
        connection.setReadTimeout((int) Await.TIMEOUT.toMillis());
        connection.setRequestProperty("X-Trestle", "1");
        connection.setRequestProperty("Connection", "close");
        return connection;
    }
}
