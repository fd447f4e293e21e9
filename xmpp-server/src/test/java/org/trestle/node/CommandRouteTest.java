package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.InputStream;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.web.api.CommandRoute;
import org.trestle.admin.web.api.WebCommandExecutor;
import org.trestle.admin.web.login.TestAdminAccounts;
import org.trestle.auth.accounts.Operator;
import org.trestle.cluster.api.NodeRole;
import org.trestle.operations.web.JsonTree;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.runtime.console.ApiCommandCall;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.CommandGroup;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.RecordingTerminal;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.testing.RefusingPort;

/** Tests commands over HTTP against an in-process node. */
@Timeout(120)
@Tag("slow")
@Tag("selection")
final class CommandRouteTest {
    private static final String UNREACHABLE = "127.0.0.1:" + RefusingPort.shared();

    private final WebCommandExecutor executor = new WebCommandExecutor(1);
    private final CountDownLatch slow = new CountDownLatch(1);
    private final CountDownLatch begun = new CountDownLatch(1);
    private final List<String> builders = new CopyOnWriteArrayList<>();
    private FakeNode node;
    private TestAdminAccounts adminAccounts;
    private TestHttpServer server;

    @BeforeEach
    void open(@TempDir Path data) throws Exception {
        node = new FakeNode(data);
        adminAccounts = new TestAdminAccounts();
        List<ConsoleCommand<?>> verbs = new ArrayList<>(node.commands().commands());
        verbs.add(ConsoleCommand.change("slow", "", "waits for the test", request -> {
            begun.countDown();
            try {
                slow.await();
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
            }
            return Confirmation.of("at last");
        }));
        CommandGroup rare = CommandGroup.lazy(
                "rare",
                () -> {
                    builders.add(Thread.currentThread().getName());
                    return List.of(
                            ConsoleCommand.change("rare", "", "is seldom used", request -> Confirmation.of("done")));
                },
                null);
        server = new TestHttpServer(new CommandRoute(
                new CommandCatalog(List.of(CommandGroup.of(verbs), rare)), adminAccounts.administrators, executor));
        post("xmpp/domain", "{\"domain-name\":\"example.com\"}");
    }

    @AfterEach
    void close() {
        slow.countDown();
        server.close();
        executor.close();
        adminAccounts.close();
    }

    private HttpResponse<String> get(String command) throws Exception {
        return server.get("/api/v2/" + command, TestAdminAccounts.ADMIN);
    }

    private HttpResponse<String> post(String command, String json) throws Exception {
        return server.request(
                "POST",
                "/api/v2/" + command,
                json,
                "Content-Type",
                "application/json",
                TestAdminAccounts.ADMIN[0],
                TestAdminAccounts.ADMIN[1]);
    }

    private static void assertRefused(int status, String words, HttpResponse<String> answer) throws Exception {
        String error = JsonTree.of(answer.body()).at("error").text();
        assertEquals(status, answer.statusCode(), error);
        assertTrue(error.contains(words), error);
    }

    @Test
    void onlyAnAuthorizedRequestForACommandBuildsItsGroupAndNotOnAnEventLoop() throws Exception {
        assertEquals(200, get("xmpp/callbridge/list").statusCode());
        assertEquals(401, server.post("/api/v2/rare", "").statusCode());
        assertEquals(List.of(), builders);

        assertEquals(200, post("rare", "{}").statusCode());
        assertEquals(200, post("rare", "{}").statusCode());
        assertEquals(1, builders.size());
        assertTrue(builders.getFirst().contains("web-change"), builders.getFirst());
    }

    @Test
    void refusesParametersThatWouldBeIgnored() throws Exception {
        assertRefused(400, "query string", post("xmpp/domain?dry-run=true", "{\"domain-name\":\"example.org\"}"));
    }

    @Test
    void readOnlyCommandsMatchTheConsole() throws Exception {
        int asked = 0;
        for (ConsoleCommand<?> verb : node.commands().commands()) {
            if (verb.permission() != ConsoleCommand.Permission.LOOK
                    || verb.usage().arguments().stream().anyMatch(Usage.Parameter::required)) {
                continue;
            }
            List<String> words = new ArrayList<>(List.of(verb.words().split(" ")));
            String program = words.remove(0);
            words.add("--json");
            RecordingTerminal console = new RecordingTerminal();
            node.commands().run(new CommandLineInvocation(program, words), console);
            String shown = console.shown().substring(console.shown().indexOf('{'));
            assertEquals(shown, get(verb.words().replace(' ', '/')).body(), verb.words());
            asked++;
        }
        assertTrue(asked > 15, "only " + asked);
    }

    @Test
    void onlyAdministratorsRunThem() throws Exception {
        assertEquals(401, server.get("/api/v2/xmpp/status").statusCode());
        assertEquals(401, server.post("/api/v2/xmpp/disable", "").statusCode());
        assertEquals(
                403,
                server.get("/api/v2/xmpp/status", "Authorization", TestAdminAccounts.basic("alice:top-secret"))
                        .statusCode());
        assertTrue(node.state().enabled());
    }

    @Test
    void anAuditorSeesNoSecretsAndChangesNothing() throws Exception {
        adminAccounts.operator("eyes", Operator.Role.AUDIT);
        String[] eyes = {"Authorization", TestAdminAccounts.basic("eyes:top-secret")};
        assertEquals(200, server.get("/api/v2/xmpp/callbridge/list", eyes).statusCode());
        assertRefused(403, "secrets", server.get("/api/v2/xmpp/callbridge/list?show-secrets", eyes));
        assertEquals(
                200,
                server.get("/api/v2/xmpp/callbridge/list?show-secrets=false", eyes)
                        .statusCode());
        assertRefused(403, "its role is audit", server.post("/api/v2/xmpp/disable", "", eyes));
        assertTrue(node.state().enabled());
    }

    @Test
    void httpStatusMatchesTheError() throws Exception {
        assertEquals(
                200,
                post("xmpp/user/add", "{\"jid\":\"bob@example.com\",\"password\":\" p w \"}")
                        .statusCode());
        assertRefused(409, "already exists", post("xmpp/user/add", "{\"jid\":\"bob@example.com\",\"password\":\"x\"}"));
        assertRefused(400, "\"password\" is missing", post("xmpp/user/add", "{\"jid\":\"carol@example.com\"}"));
        assertRefused(400, "\"jid\" is missing", post("xmpp/user/add", "{}"));
        assertRefused(
                400, "did you mean password?", post("xmpp/user/add", "{\"jid\":\"c@example.com\",\"pasword\":\"x\"}"));
        assertRefused(400, "one value", post("xmpp/user/del", "{\"jid\":[\"a@example.com\",\"b@example.com\"]}"));
        assertRefused(404, "there is no account", post("xmpp/user/del", "{\"jid\":\"nobody@example.com\"}"));
        assertRefused(404, "no such command", get("xmpp/fly"));
        assertRefused(405, "use POST", get("xmpp/enable"));
        assertRefused(405, "use GET", post("xmpp/status", "{}"));
        assertRefused(400, "true or false", post("xmpp/reset", "{\"force\":\"maybe\"}"));
        assertRefused(400, "not valid JSON", post("xmpp/reset", "{\"force\":"));
        node.status = TestClusterStatuses.three(NodeRole.NO_QUORUM, FakeNode.SECOND, false);
        assertEquals(200, get("xmpp/cluster/status").statusCode());
        assertEquals(503, get("xmpp/cluster/status?check").statusCode());
    }

    @Test
    void escapesUserInput() throws Exception {
        String name = "<script>alert(1)</script>\r\nSet-Cookie: a=b\u202e";
        HttpResponse<String> answer = server.post(
                "/api/v2/turn/credentials/del",
                "username=" + URLEncoder.encode(name, StandardCharsets.UTF_8),
                TestAdminAccounts.ADMIN);
        assertEquals(
                "application/json", answer.headers().firstValue("content-type").orElse(""));
        assertEquals(
                "nosniff", answer.headers().firstValue("x-content-type-options").orElse(""));
        assertTrue(answer.headers().firstValue("set-cookie").isEmpty());
        HttpResponse<String> unknown = post("xmpp/motd/add", "{\"message\":\"x\",\"</script><b>\":\"x\"}");
        assertRefused(400, "</script><b>", unknown);
    }

    @Test
    void filesAndTheirPasswordsAreFields() throws Exception {
        String pem;
        try (InputStream key = Objects.requireNonNull(getClass().getResourceAsStream("/keys/pkcs8.key"))) {
            pem = new String(key.readAllBytes(), StandardCharsets.US_ASCII);
        }
        String unnamed = "key-file=" + URLEncoder.encode(pem, StandardCharsets.UTF_8);
        assertRefused(
                400, "\"password\" is missing", server.post("/api/v2/pki/unlock", unnamed, TestAdminAccounts.ADMIN));
        String url = "data:application/pkcs8;name=my.key;base64,"
                + Base64.getEncoder().encodeToString(pem.getBytes(StandardCharsets.US_ASCII));
        HttpResponse<String> inspected = post("pki/inspect", "{\"file\":\"" + url + "\"}");
        assertEquals(200, inspected.statusCode(), inspected.body());
        HttpResponse<String> made = post("pki/selfsigned", "{\"basename\":\"own\",\"attribute\":[\"CN:example.com\"]}");
        assertEquals(200, made.statusCode(), made.body());
        String files = "key-file=" + encodedFile("own.key") + "&crt-file=" + encodedFile("own.crt");
        assertEquals(
                200,
                server.post("/api/v2/xmpp/certs", files, TestAdminAccounts.ADMIN)
                        .statusCode());
        assertEquals("key.pem", JsonTree.of(get("xmpp").body()).at("keyFile").text());
        assertEquals(
                200,
                post("xmpp/certs", "{\"key-file\":\"own.key\",\"crt-file\":\"own.crt\"}")
                        .statusCode());
        assertEquals("own.key", JsonTree.of(get("xmpp").body()).at("keyFile").text());
        assertRefused(404, "nor is it on the node", get("pki/inspect?file=nothing.pem"));
        HttpResponse<String> imported = server.post(
                "/api/v2/xmpp/user/import", "csv-file=dora%40example.com,secret%0A", TestAdminAccounts.ADMIN);
        assertEquals(200, imported.statusCode(), imported.body());
        assertTrue(node.accounts().exists("dora@example.com"));
    }

    /** Returns one of the node's files, encoded as a form field. */
    private String encodedFile(String name) throws Exception {
        return URLEncoder.encode(
                new String(node.files().read(name), StandardCharsets.US_ASCII), StandardCharsets.UTF_8);
    }

    /** Errors have the same format regardless of which layer detects them. */
    @Test
    void httpLayerErrorsHaveTheSameFormat() throws Exception {
        String largeValue =
                "POST /api/v2/xmpp/user/import HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999\r\n\r\n";
        assertEquals("413 the request body exceeds the limit of 4194304 bytes", refusal(largeValue));
        assertEquals(
                "400 the URL does not have a normalized absolute path",
                refusal("GET /api/v2/../x HTTP/1.1\r\nHost: a\r\n\r\n"));
        assertEquals(
                "431 the request headers are too large",
                refusal("GET /api/v2/xmpp HTTP/1.1\r\nHost: a\r\nX: " + "x".repeat(70_000) + "\r\n\r\n"));
        assertEquals(
                "400 a request must have exactly one valid Host header", refusal("GET /api/v2/xmpp HTTP/1.1\r\n\r\n"));
    }

    /** Sends a raw request, and returns the status code and error message of the response. */
    private String refusal(String request) throws Exception {
        String[] answer = server.sendRaw(request).split("\r\n\r\n", 2);
        assertTrue(answer[0].toLowerCase(Locale.ROOT).contains("content-type: application/json"), answer[0]);
        return answer[0].split(" ")[1] + " "
                + JsonTree.of(answer[1]).at("error").text();
    }

    @Test
    void progressMessagesAreInAHeader() throws Exception {
        HttpResponse<String> answer = post("xmpp/cluster/initialize", "");
        assertEquals(
                "making the cluster's certificate authority",
                URLDecoder.decode(answer.headers().firstValue("x-trestle-note").orElseThrow(), StandardCharsets.UTF_8));
    }

    @Test
    void readsDoNotWaitForAChange() throws Exception {
        Thread changing = new Thread(() -> {
            try {
                post("slow", "");
            } catch (Exception ended) {
                Thread.currentThread().interrupt();
            }
        });
        changing.start();
        begun.await();
        assertEquals(200, get("xmpp/cluster/status").statusCode());
        slow.countDown();
        changing.join(20_000);
        assertEquals(
                200, post("xmpp/motd/add", "{\"message\":[\"hello\",\"all\"]}").statusCode());
    }

    /** The requests are generated from the definitions, so a new command is covered. */
    @Test
    void noRouteDemandsAnOptionalField() throws Exception {
        Map<String, String> samples = Map.of(
                "jid",
                "bob",
                "domain",
                "example.com",
                "domain-name",
                "example.com",
                "room",
                "team@conference.example.com",
                "url",
                "https://" + UNREACHABLE + "/bucket",
                "address",
                UNREACHABLE,
                "attribute",
                "CN:example.com");
        post("xmpp/user/add", "{\"jid\":\"bob\",\"password\":\"secret\"}");
        List<String> refused = new ArrayList<>();
        int succeeded = 0;
        for (ConsoleCommand<?> command : node.commands().commands()) {
            String form = Stream.concat(command.usage().arguments().stream(), command.usage().options().stream())
                    .filter(Usage.Parameter::required)
                    .map(each -> each.field() + "="
                            + URLEncoder.encode(
                                    each.choices().isEmpty()
                                            ? samples.getOrDefault(
                                                    each.field(), each.isSecret() ? "a long enough secret" : "sample")
                                            : each.choices().get(0),
                                    StandardCharsets.UTF_8))
                    .collect(Collectors.joining("&"));
            String path = CommandRoute.path(command);
            HttpResponse<String> answer = CommandRoute.takesBody(command)
                    ? server.post(path, form, TestAdminAccounts.ADMIN)
                    : server.get(path + "?" + form, TestAdminAccounts.ADMIN);
            succeeded += answer.statusCode() == 200 ? 1 : 0;
            if (answer.statusCode() == 500
                    || answer.body().matches("(?s).*(the field .* is missing|cannot prompt).*")) {
                refused.add(path + " " + answer.body());
            }
        }
        assertEquals(List.of(), refused);
        assertTrue(succeeded > 100, "only " + succeeded + " commands accept the samples");
    }

    @Test
    void settingsChangeWithoutRepeatingTheirSecretsAndFiles() throws Exception {
        post("pki/selfsigned", "{\"basename\":\"ca\",\"attribute\":[\"CN:example.com\"]}");
        String provider = "force=true&issuer=https://" + UNREACHABLE + "&client-id=trestle";
        assertRefused(
                400, "\"secret\" is missing", server.post("/api/v2/xmpp/oidc/set", provider, TestAdminAccounts.ADMIN));
        for (String form : List.of(
                provider + "&secret=s", "force=true&ca=" + encodedFile("ca.crt"), "force=true&user-role=chat")) {
            HttpResponse<String> answer = server.post("/api/v2/xmpp/oidc/set", form, TestAdminAccounts.ADMIN);
            assertEquals(200, answer.statusCode(), answer.body());
        }
        assertTrue(get("xmpp/oidc/status").body().contains("--ca-file (stored)"));
        assertEquals(
                200, post("xmpp/oidc/set", "{\"force\":true,\"ca\":\"none\"}").statusCode());
        assertFalse(get("xmpp/oidc/status").body().contains("--ca-file (stored)"));
        assertRefused(
                400,
                "give the access key",
                server.post(
                        "/api/v2/backup/schedule/set",
                        "destination=https://" + UNREACHABLE + "/bucket&password=a+long+passphrase&bundle="
                                + encodedFile("ca.crt"),
                        TestAdminAccounts.ADMIN));
    }

    @Test
    void everyCommandTakesAUserWithOrWithoutThePrimaryDomain() throws Exception {
        UserNameArguments names = new UserNameArguments(() -> "example.com", "john.doe@example.com"::equals);
        int checked = 0;
        for (ConsoleCommand<?> command : node.commands().commands()) {
            Matcher user = Pattern.compile("<([a-z-]*jid)>|\\[--([a-z-]+) JID]")
                    .matcher(command.usage().text());
            if (!user.find()) {
                continue;
            }
            ConsoleCommand<?> echo = names.applyTo(ConsoleCommand.change(
                    command.words(),
                    command.usage().text(),
                    "",
                    request -> Confirmation.of(request.arguments() + " " + request.options())));
            Map<String, List<String>> fields = new HashMap<>();
            command.usage().arguments().forEach(each -> fields.put(each.field(), List.of("other")));
            for (String name : List.of("omar", " omar ", "john.doe", "omar@example.com")) {
                fields.put(Objects.requireNonNullElse(user.group(1), user.group(2)), List.of(name));
                String seen = ApiCommandCall.run(echo, fields, "admin", ConsoleCommand.Permission.CHANGE)
                        .json();
                assertTrue(seen.matches("(?s).*[\\[ =](omar|john.doe)@example.com[],}].*"), command.words() + seen);
            }
            checked++;
        }
        assertTrue(checked > 25, "only " + checked);
    }
}
