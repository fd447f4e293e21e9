package org.trestle.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.web.api.CommandRoute;
import org.trestle.admin.web.api.WebCommandExecutor;
import org.trestle.admin.web.login.LoginRoute;
import org.trestle.admin.web.login.TestAdminAccounts;
import org.trestle.feature.apiv1.ApiV1Route;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.net.http.HttpLimits;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.runtime.console.CommandCatalog;

/** Tests the web server with requests that no browser or legitimate script would send. */
@Timeout(120)
@Tag("slow")
final class HostileWebClientsTest {
    private static final int LARGEST = 4 << 20;
    private static final String COMMAND = "/api/v2/xmpp/disable";

    private final WebCommandExecutor executor = new WebCommandExecutor(2);
    private FakeNode node;
    private TestAdminAccounts adminAccounts;
    private TestHttpServer server;

    @BeforeEach
    void open(@TempDir Path data) throws Exception {
        node = new FakeNode(data);
        adminAccounts = new TestAdminAccounts();
        ApiV1Route.Parts parts = new ApiV1Route.Parts(
                node.cluster(),
                node.settings(),
                node.callBridges(),
                new ExternalTurnServerStore(node.cluster().tables()),
                new AlarmCollector(node.alarms, node.cluster()),
                node.spaces(),
                FakeCalls.control(node.spaces()),
                () -> Instant.EPOCH);
        server = new TestHttpServer(
                new HttpLimits(100, 100, 8192, 8192, 1 << 20, Duration.ofMinutes(5), Duration.ofMinutes(5)),
                new LoginRoute(adminAccounts.administrators),
                new CommandRoute(CommandCatalog.of(node.commands().commands()), adminAccounts.administrators, executor),
                new ApiV1Route(parts, adminAccounts.administrators, executor));
    }

    @AfterEach
    void close() {
        server.close();
        executor.close();
        adminAccounts.close();
    }

    private static String head(String path, String... lines) {
        return "POST " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n" + String.join("\r\n", lines)
                + "\r\n\r\n";
    }

    private static String status(String answer) {
        return answer.isEmpty() ? "" : answer.split(" ", 3)[1];
    }

    @Test
    void oversizeBodiesAreRefusedBeforeTheyArrive() throws Exception {
        assertEquals("413", status(server.sendRaw(head("/api/login", "Content-Length: 8193"))));
        assertEquals("413", status(server.sendRaw(head(COMMAND, "Content-Length: " + (LARGEST + 1)))));
        assertEquals("413", status(server.sendRaw(head("/api/v1/turnServers", "Content-Length: 65537"))));
        assertEquals("413", status(server.sendRaw(head(COMMAND, "Content-Length: 99999999999999"))));
        assertEquals("400", status(server.sendRaw(head(COMMAND, "Content-Length: -1"))));
    }

    @Test
    void limitsChunkedBodies() throws Exception {
        byte[] chunk = ("4000\r\n" + "a".repeat(0x4000) + "\r\n").getBytes(ISO_8859_1);
        try (Socket socket = connect()) {
            OutputStream out = socket.getOutputStream();
            out.write(head("/api/v1/turnServers", "Transfer-Encoding: chunked").getBytes(ISO_8859_1));
            int sent = 0;
            while (socket.getInputStream().available() == 0 && sent < 1000) {
                out.write(chunk);
                sent++;
            }
            String answer = new String(socket.getInputStream().readNBytes(12), ISO_8859_1);
            assertEquals("413", status(answer + " "));
        }
    }

    @Test
    void largeBodyIsRefusedBeforeItIsBufferedUnlessAnOperatorSendsIt() throws Exception {
        try (Socket socket = connect()) {
            socket.getOutputStream()
                    .write((head(COMMAND, "Content-Length: 1000000") + "a".repeat(10_000)).getBytes(ISO_8859_1));
            assertEquals("401", status(new String(socket.getInputStream().readAllBytes(), ISO_8859_1)));
        }
    }

    @Test
    void largeBodiesOfOperatorsShareTheirMemory() throws Exception {
        String large = head("/api/v2/unknown", "Content-Length: 1000000", String.join(": ", TestAdminAccounts.ADMIN))
                + "a".repeat(1_000_000);
        assertEquals("404", status(server.sendRaw(large)));
        try (Socket slow = connect()) {
            slow.getOutputStream().write(large.substring(0, 900_000).getBytes(ISO_8859_1));
            server.awaitContents(taken -> taken > 800_000);
            assertEquals("503", status(server.sendRaw(large)));
            assertEquals(
                    200,
                    server.post("/api/login", "user=admin&password=top-secret").statusCode(),
                    "small bodies are not charged");
        }
        server.awaitContents(taken -> taken == 0);
        assertEquals("404", status(server.sendRaw(large)));
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket("127.0.0.1", URI.create(server.address()).getPort());
        socket.setSoTimeout(20_000);
        return socket;
    }

    @Test
    void crossSitePostsRunNothing() throws Exception {
        HttpResponse<String> login = server.post("/api/login", "user=admin&password=top-secret");
        String cookie = login.headers().firstValue("set-cookie").orElseThrow().split(";")[0];
        assertEquals(403, server.post(COMMAND, "", "Cookie", cookie).statusCode());
        assertEquals(
                403,
                server.post(COMMAND, "", "Cookie", cookie, "Origin", "https://evil.example")
                        .statusCode());
        assertEquals(
                403,
                server.post(COMMAND, "", "Cookie", cookie, "Origin", "null").statusCode());
        assertEquals(405, server.get(COMMAND, "Cookie", cookie).statusCode());
        assertEquals(
                403,
                server.request(
                                "DELETE",
                                "/api/v1/turnServers/x",
                                "",
                                "Cookie",
                                cookie,
                                "Origin",
                                "https://evil.example")
                        .statusCode());
        assertEquals(
                401,
                server.post(COMMAND, "", "Cookie", cookie + "x", "X-Trestle", "1")
                        .statusCode());
        assertTrue(node.state().enabled());
        HttpResponse<String> foreign =
                server.get("/api/v2/xmpp/status", "Cookie", cookie, "Origin", "https://evil.example");
        assertTrue(
                foreign.headers().firstValue("access-control-allow-origin").isEmpty(),
                "no other origin may read the response");
        assertEquals(
                200,
                server.post(COMMAND, "", "Cookie", cookie, "X-Trestle", "1").statusCode());
        assertTrue(!node.state().enabled());
    }

    @Test
    void escapesUserInputInTheLog() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(ApiV1Route.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        logger.setLevel(Level.INFO);
        try {
            server.request("DELETE", "/api/v1/turnServers/%E2%80%AEx%C2%85y", "", TestAdminAccounts.ADMIN);
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(null);
        }
        assertEquals(1, lines.list.size());
        String line = lines.list.get(0).getFormattedMessage();
        assertTrue(line.startsWith("client=127.0.0.1 user=admin@example.com sends DELETE /api/v1/turnServers/"), line);
        assertTrue(line.chars().allMatch(c -> c >= ' ' && c < 0x7f), line);
    }
}
