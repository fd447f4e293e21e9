package org.trestle.admin.web.login;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.auth.accounts.Operator;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.runtime.console.ConsoleCommand;

/** Tests access to a route that is restricted to administrators. */
@Timeout(60)
@Tag("slow")
final class AdminAuthenticatorTest {
    private static final String OTHER = "http://evil.example";

    private final ExecutorService threads = Executors.newFixedThreadPool(50);
    private TestAdminAccounts adminAccounts;
    private TestHttpServer listener;

    /** Serves {@code /private}, which returns the name of the authenticated caller. */
    private final class Private implements HttpRoute {
        @Override
        public HandlerPolicy policy() {
            return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
        }

        @Override
        public boolean serves(String path) {
            return path.equals("/private");
        }

        @Override
        public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
            return adminAccounts.administrators.authorize(
                    request,
                    request.method().equals("GET") ? ConsoleCommand.Permission.LOOK : ConsoleCommand.Permission.CHANGE,
                    caller -> HttpRoute.now(HttpRouteResponse.of(HttpResponseStatus.OK, "text/plain", caller.name())));
        }
    }

    @BeforeEach
    void open() throws Exception {
        adminAccounts = new TestAdminAccounts();
        listener = new TestHttpServer(new LoginRoute(adminAccounts.administrators), new Private());
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
        listener.close();
        adminAccounts.close();
    }

    private int basic(String nameAndPassword) throws Exception {
        return listener.get("/private", "Authorization", TestAdminAccounts.basic(nameAndPassword))
                .statusCode();
    }

    /** Logs in and returns the session cookie as a browser would send it. */
    private String logIn() throws Exception {
        HttpResponse<String> answer = listener.post("/api/login", "user=admin&password=top-secret");
        assertEquals("{\"success\":true,\"user\":\"admin@example.com\",\"role\":\"admin\"}\n", answer.body());
        return cookieOf(answer);
    }

    @Test
    void administratorsAuthenticateWithPassword() throws Exception {
        assertEquals(
                "admin@example.com",
                listener.get("/private", TestAdminAccounts.ADMIN).body());
        assertEquals(200, basic("Admin@Example.com:top-secret"));
        assertEquals(401, basic("admin:wrong"));
        assertEquals(401, basic("nobody:top-secret"));
        assertEquals(401, basic("admin@elsewhere.example:top-secret"));
        assertEquals(401, basic("admin"));
        assertEquals(401, basic("admin:"));
        assertEquals(401, basic("a\0admin:top-secret"));
        assertEquals(
                401, listener.get("/private", "Authorization", "Bearer abc").statusCode());
        assertEquals(401, listener.get("/private", "Authorization", "Basic *").statusCode());
        assertTrue(
                adminAccounts.journal.contains("127.0.0.1 admin@example.com wrong-password"),
                adminAccounts.journal::toString);
    }

    @Test
    void aWeakPasswordOpensNothingUntilTheShellHasReplacedIt() throws Exception {
        for (Map.Entry<String, String> user :
                Map.of("weak", "qwerty", "strong", "top-secret").entrySet()) {
            // An import does not rate the passwords, so the promotion cannot refuse them.
            String jid = user.getKey() + "@example.com";
            await(adminAccounts
                    .accounts
                    .transfer()
                    .create(List.of(new AccountImportExport.Entry(jid, user.getValue(), List.of()))));
            await(adminAccounts.accounts.admin(jid, true));
        }
        HttpResponse<String> answer = listener.get("/private", "Authorization", TestAdminAccounts.basic("weak:qwerty"));
        assertEquals(403, answer.statusCode());
        assertTrue(answer.body().contains("xmpp user passwd weak@example.com"), answer.body());
        assertEquals(
                403, listener.post("/api/login", "user=weak&password=qwerty").statusCode());
        assertFalse(adminAccounts.accounts.isAdmin("weak@example.com"));

        await(adminAccounts.accounts.passwd("weak@example.com", "top-secret"));
        for (String name : List.of("weak", "strong")) {
            assertEquals(
                    200,
                    listener.post("/api/login", "user=" + name + "&password=top-secret")
                            .statusCode());
            assertTrue(adminAccounts.accounts.isAdmin(name + "@example.com"), name);
        }
    }

    @Test
    void nonAdministratorsGetRemedy() throws Exception {
        HttpResponse<String> answer =
                listener.get("/private", "Authorization", TestAdminAccounts.basic("alice:top-secret"));
        assertEquals(403, answer.statusCode());
        assertTrue(answer.body().contains("xmpp admin add alice@example.com"), answer.body());
        assertEquals(
                403,
                listener.post("/api/login", "user=alice&password=top-secret").statusCode());
    }

    @Test
    void onlyScriptsReceiveBasicChallenge() throws Exception {
        HttpResponse<String> script = listener.get("/private");
        assertEquals(401, script.statusCode());
        assertTrue(script.headers().firstValue("www-authenticate").orElse("").startsWith("Basic "));
        assertFalse(listener.get("/private", "X-Trestle", "1")
                .headers()
                .firstValue("www-authenticate")
                .isPresent());
    }

    @Test
    void tooManyWrongPasswordsAreRefusedAsOnTheOtherPorts() throws Exception {
        for (int i = 0; i < 10; i++) {
            assertEquals(401, basic("admin:wrong" + i));
        }
        assertEquals(429, basic("admin:top-secret"));
        assertEquals(
                429,
                listener.post("/api/login", "user=admin&password=top-secret").statusCode());
        HttpResponse<String> elsewhere = listener.get(
                "/private",
                "Authorization",
                TestAdminAccounts.basic("admin:top-secret"),
                "X-Forwarded-For",
                "203.0.113.9");
        assertEquals(200, elsewhere.statusCode());
    }

    @Test
    void concurrentRequestsCountAsOneLogin() throws Exception {
        List<CompletableFuture<Integer>> asked = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            asked.add(CompletableFuture.supplyAsync(
                    () -> {
                        try {
                            return basic("admin:top-secret");
                        } catch (Exception failed) {
                            throw new IllegalStateException(failed);
                        }
                    },
                    threads));
        }
        for (CompletableFuture<Integer> each : asked) {
            assertEquals(200, each.get(60, TimeUnit.SECONDS));
        }
    }

    @Test
    void aPageLogsInOnce() throws Exception {
        HttpResponse<String> answer = listener.request(
                "POST",
                "/api/login",
                "{\"user\":\"admin@example.com\",\"password\":\"top-secret\"}",
                "Content-Type",
                "application/json; charset=utf-8");
        String cookie = answer.headers().firstValue("set-cookie").orElseThrow();
        assertTrue(
                cookie.matches(
                        "__Host-trestle-\\d+=[\\w-]{43}\\.\\.0; Max-Age=43200; Expires=[^;]+; Path=/; Secure; (?i:HttpOnly); SameSite=Strict"),
                cookie);
        String[] shown = {"Cookie", "theme=dark; " + cookie.split(";")[0]};
        assertEquals("admin@example.com", listener.get("/private", shown).body());
        assertEquals(answer.body(), listener.get("/api/login", shown).body());
        assertTrue(
                adminAccounts.journal.contains("127.0.0.1 admin@example.com logged in"),
                adminAccounts.journal::toString);
    }

    @Test
    void aSessionEnds() throws Exception {
        String first = logIn();
        assertEquals(
                200,
                listener.post("/api/logout", "", "Cookie", first, "X-Trestle", "1")
                        .statusCode());
        assertEquals(401, listener.get("/private", "Cookie", first).statusCode());

        String second = logIn();
        adminAccounts.now = adminAccounts.now.plus(Duration.ofHours(12));
        assertEquals(401, listener.get("/private", "Cookie", second).statusCode());

        String third = logIn();
        adminAccounts
                .accounts
                .passwd("admin@example.com", "top-secret")
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        assertEquals(401, listener.get("/private", "Cookie", third).statusCode());

        String fourth = logIn();
        assertEquals(200, listener.get("/private", "Cookie", fourth).statusCode());
        adminAccounts
                .accounts
                .admin("admin@example.com", false)
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        assertEquals(401, listener.get("/private", "Cookie", fourth).statusCode());
    }

    private void assertEnded(String reason, String cookies) throws Exception {
        HttpResponse<String> answer = listener.get("/private", "Cookie", cookies);
        assertEquals(401, answer.statusCode());
        assertEquals(reason, answer.headers().firstValue("x-trestle-reason").orElse(""));
    }

    private static void await(CompletionStage<?> change) throws Exception {
        change.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @Test
    void aBrowserLogsOutWithoutTheServerByReplacingItsKey() throws Exception {
        String key = "; __Host-trestle-browser=";
        String session = cookieOf(
                listener.post("/api/login", "user=admin&password=top-secret", "Cookie", "a=b" + key + "first"));
        assertEquals(
                200, listener.get("/private", "Cookie", session + key + "first").statusCode());

        assertEnded("logged-out", session + key + "second");
        assertEnded("logged-out", session);
        assertEnded("expired", session.substring(0, session.indexOf('.')));

        assertEquals(
                401,
                listener.get("/api/login", "Cookie", session + key + "second").statusCode());
        assertEquals(List.of(), adminAccounts.tables.rows(WebSessionStore.TABLE), "the next page completes the logout");
    }

    @Test
    void aSessionDoesNotReturnWithTheRoleOrTheAccount() throws Exception {
        String demoted = logIn();
        await(adminAccounts.accounts.admin("admin@example.com", false));
        assertEnded("removed", demoted);
        await(adminAccounts.accounts.admin("admin@example.com", true));
        assertEnded("role", demoted);

        String disabled = logIn();
        await(adminAccounts.accounts.enable("admin@example.com", false));
        assertEnded("disabled", disabled);
        await(adminAccounts.accounts.enable("admin@example.com", true));
        assertEnded("password", disabled);

        adminAccounts.operator("ops", Operator.Role.ADMIN);
        String operator = cookieOf(listener.post("/api/login", "user=ops&password=top-secret"));
        await(adminAccounts.operators.setRole("ops", Operator.Role.ADMIN));
        assertEquals(200, listener.get("/private", "Cookie", operator).statusCode());
        for (Operator.Role role : List.of(Operator.Role.API, Operator.Role.ADMIN)) {
            await(adminAccounts.operators.setRole("ops", role));
            assertEnded("role", operator);
        }
    }

    @Test
    void rejectsForgedSessions() throws Exception {
        String real = logIn();
        String name = real.substring(0, real.indexOf('=') + 1);
        for (String forged :
                List.of("", "a".repeat(43), real.substring(name.length() + 1), "admin@example.com", "%00")) {
            assertEquals(401, listener.get("/private", "Cookie", name + forged).statusCode(), forged);
        }
        assertEquals(
                401,
                listener.get("/private", "Cookie", real.replace("__Host-", "")).statusCode());
    }

    @Test
    void rejectsCrossSiteChanges() throws Exception {
        String cookie = logIn();
        assertEquals(403, listener.post("/private", "", "Cookie", cookie).statusCode());
        for (String origin : List.of(
                OTHER, "null", listener.address() + "0", listener.address().replace("http", "https"))) {
            assertEquals(
                    403,
                    listener.post("/private", "", "Cookie", cookie, "Origin", origin)
                            .statusCode(),
                    origin);
            assertEquals(
                    403,
                    listener.post("/api/logout", "", "Cookie", cookie, "Origin", origin)
                            .statusCode(),
                    origin);
        }
        // Browsers also resend Basic credentials automatically once they have been entered.
        String[] typed = {"Authorization", TestAdminAccounts.ADMIN[1], "Origin", OTHER};
        assertEquals(403, listener.post("/private", "", typed).statusCode());
        assertEquals(
                403,
                listener.post("/api/login", "user=admin&password=top-secret", "Origin", OTHER)
                        .statusCode());

        assertEquals(
                200,
                listener.post("/private", "", "Cookie", cookie, "Origin", listener.address())
                        .statusCode());
        assertEquals(
                200,
                listener.post("/private", "", "Cookie", cookie, "X-Trestle", "1")
                        .statusCode());
        assertEquals(200, listener.post("/private", "", TestAdminAccounts.ADMIN).statusCode());
    }

    @Test
    void rejectsMalformedLogin() throws Exception {
        assertEquals(400, listener.post("/api/login", "user=admin").statusCode());
        assertEquals(
                400,
                listener.post("/api/login", "user=admin&user=bob&password=top-secret")
                        .statusCode());
        assertEquals(400, listener.post("/api/login", "user=%").statusCode());
        assertEquals(
                400,
                listener.request("POST", "/api/login", "{\"user\":", "Content-Type", "application/json")
                        .statusCode());
        assertEquals(
                400,
                listener.request("POST", "/api/login", "[1]", "Content-Type", "application/json")
                        .statusCode());
        assertEquals(
                400,
                listener.request("POST", "/api/login", "{\"user\":{}}", "Content-Type", "application/json")
                        .statusCode());
        assertEquals(
                400,
                listener.request("POST", "/api/login", "user=admin", "Content-Type", "text/plain")
                        .statusCode());
        assertEquals(405, listener.request("DELETE", "/api/login", "").statusCode());
        assertEquals(405, listener.get("/api/logout").statusCode());
        assertEquals(
                413, listener.post("/api/login", "user=" + "a".repeat(9000)).statusCode());
    }

    @Test
    void reportsUncommittedLogout() throws Exception {
        String cookie = logIn();
        adminAccounts.tables.refuse("no quorum");
        HttpResponse<String> answer = listener.post("/api/logout", "", "Cookie", cookie, "X-Trestle", "1");
        assertEquals(503, answer.statusCode());
        assertTrue(answer.body().contains("this browser is logged out"), answer.body());
        assertTrue(answer.headers().firstValue("set-cookie").orElse("").contains("Max-Age=0"));
        String again = cookieOf(listener.post("/api/login", "user=admin&password=top-secret"));
        assertEquals(
                200,
                listener.get("/private", "Cookie", again).statusCode(),
                "an administrator can still log in to diagnose the problem");
    }

    @Test
    void operatorAccountsAreLimitedToTheirRole() throws Exception {
        adminAccounts.operator("Ops", Operator.Role.ADMIN);
        adminAccounts.operator("eyes", Operator.Role.AUDIT);
        adminAccounts.operator("script", Operator.Role.API);
        for (String name : List.of("ops", "eyes", "script")) {
            String[] shown = {"Authorization", TestAdminAccounts.basic(name + ":top-secret")};
            assertEquals(name, listener.get("/private", shown).body());
            assertEquals(
                    name.equals("eyes") ? 403 : 200,
                    listener.post("/private", "", shown).statusCode(),
                    name);
            assertEquals(
                    name.equals("script") ? 403 : 200,
                    listener.post("/api/login", "user=" + name + "&password=top-secret")
                            .statusCode(),
                    name);
        }
        assertEquals(401, basic("ops:wrong"));
        assertEquals(401, basic("ops@example.com:top-secret"));
        assertTrue(adminAccounts.journal.contains("127.0.0.1 ops wrong-password"), adminAccounts.journal::toString);
        assertTrue(
                adminAccounts.journal.contains("127.0.0.1 ops@example.com no-account"),
                adminAccounts.journal::toString);
    }

    @Test
    void bareNamePrefersOperatorAccount() throws Exception {
        assertEquals(
                "admin@example.com",
                listener.get("/private", TestAdminAccounts.ADMIN).body());
        adminAccounts
                .operators
                .add("admin", Operator.Role.AUDIT, "another one")
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        assertEquals(401, basic("admin:top-secret"));
        assertEquals(
                "admin",
                listener.get("/private", "Authorization", TestAdminAccounts.basic("admin:another one"))
                        .body());
        assertEquals(200, basic("admin@example.com:top-secret"));
        assertEquals(401, basic("admin@example.com:other"));
    }

    @Test
    void aSessionEndsWithItsAccount() throws Exception {
        adminAccounts.operator("ops", Operator.Role.ADMIN);
        String cookie = cookieOf(listener.post("/api/login", "user=ops&password=top-secret"));
        assertEquals("ops", listener.get("/private", "Cookie", cookie).body());
        adminAccounts
                .operators
                .passwd("ops", "top-secret")
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        assertEquals(401, listener.get("/private", "Cookie", cookie).statusCode());

        cookie = cookieOf(listener.post("/api/login", "user=ops&password=top-secret"));
        adminAccounts.operators.del("ops").toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertEquals(401, listener.get("/private", "Cookie", cookie).statusCode());
        adminAccounts.operator("ops", Operator.Role.AUDIT);
        assertEquals(
                401,
                listener.get("/private", "Cookie", cookie).statusCode(),
                "a new account of the same name does not inherit the session");
    }

    private static String cookieOf(HttpResponse<String> answer) {
        return answer.headers().firstValue("set-cookie").orElseThrow().split(";")[0];
    }

    @Test
    void loginWithoutQuorumIsReportedAsLocal() throws Exception {
        adminAccounts.serving = false;
        HttpResponse<String> answer = listener.post("/api/login", "user=admin&password=top-secret");
        assertTrue(answer.body().contains("you are logged in on this node only"), answer.body());
        assertEquals(200, listener.get("/private", "Cookie", cookieOf(answer)).statusCode());
        assertEquals(
                List.of(),
                adminAccounts.tables.rows(WebSessionStore.TABLE),
                "a session that cannot be committed is not queued");
    }
}
