package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.base.budget.AccessRule;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/**
 * Passes requests to every HTTP route of a complete node, as every class of principal and after every kind of revocation.
 * The requests are handed to the routes directly, so that they can claim not to come from this host.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@Tag("selection")
final class HttpAccessMatrixTest extends RunningNodeFixture {
    private static final String GUEST = "guest@example.com";
    private static final String ADMIN = "admin@example.com";

    /** The restricted paths that the OpenAPI document does not describe. */
    private static final List<String> OTHER_PATHS = List.of("/metrics", "/api/relays");

    private final Map<String, Set<String>> methodsByPath = new TreeMap<>();

    @BeforeAll
    void start(@TempDir Path place) throws Exception {
        node = startNode(place);
        run("domain example.com");
        run("user add user@example.com");
        run("user add " + ADMIN + " --admin");
        run("user add leaver@example.com --admin");
        run("trestle user add operator admin");
        run("trestle user add colleague admin");
        run("callbridge add cb1");
        node.accounts()
                .addGuest(GUEST, "top-secret", Instant.now().plus(Duration.ofDays(1)))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        OTHER_PATHS.forEach(path -> methodsByPath.put(path, Set.of("GET")));
        Matcher described = Pattern.compile("\"(/api/v[12]/[^\"]*)\":\\{\"(get|post|put|delete)\"")
                .matcher(new String(send("GET", "/api/openapi.json").content(), StandardCharsets.UTF_8));
        while (described.find()) {
            methodsByPath.put(
                    described.group(1).replaceAll("\\{[^}]*}", "1"),
                    Set.of(described.group(2).toUpperCase(Locale.ROOT)));
        }
    }

    @AfterAll
    void stop() {
        node.close();
    }

    @TestFactory
    Stream<DynamicTest> everyRestrictedRouteRefusesAllButOperators() {
        return node.routes().stream()
                .map(route -> DynamicTest.dynamicTest(route.getClass().getName(), () -> check(route)));
    }

    private void check(HttpRoute route) throws Exception {
        AccessRule rule = route.policy().access();
        List<String> paths = pathsOf(route);
        if (rule == AccessRule.EVERYONE) {
            assertTrue(paths.stream().noneMatch(path -> path.startsWith("/api/v")), "the API is restricted");
            return;
        }
        assertEquals(AccessRule.OPERATORS, rule, "HTTP knows no other kind of login");
        assertFalse(paths.isEmpty(), "add a path of this route to OTHER_PATHS");
        for (String path : paths) {
            for (String method : methodsByPath.get(path)) {
                assertEquals(401, send(method, path).status().code(), path);
                for (String user : List.of("user@example.com", GUEST)) {
                    int status = send(method, path, basic(user)).status().code();
                    assertTrue(status == 401 || status == 403, path + " answers " + user + " with " + status);
                }
            }
        }
        for (String other :
                List.of("cb1.example.com", "cb1", "far@other.example", AnonymousUsernames.next() + "@example.com")) {
            assertEquals(401, send("GET", paths.get(0), basic(other)).status().code(), other);
        }
        assertNotEquals(401, send("GET", paths.get(0), basic(ADMIN)).status().code());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "user revoke %s",
                "user passwd %s",
                "user disable %s;user enable %s",
                "user del %s;user add %s --admin"
            })
    void noRouteServesARevokedLogin(String commands) throws Exception {
        String[] cookie = {"Cookie", logIn(), "X-Trestle", "1"};
        assertEquals(200, send("GET", "/metrics", cookie).status().code());

        for (String command : commands.split(";", -1)) {
            run(command.formatted(ADMIN));
        }

        for (HttpRoute route : node.routes()) {
            for (String path : route.policy().access() == AccessRule.EVERYONE ? List.<String>of() : pathsOf(route)) {
                for (String method : methodsByPath.get(path)) {
                    assertEquals(401, send(method, path, cookie).status().code(), path);
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "admin@example.com, user revoke %s",
        "admin@example.com, user passwd %s",
        "admin@example.com, user disable %s;user enable %s",
        "admin@example.com, user del %s;user add %s --admin",
        "leaver@example.com, admin del %s",
        "operator, trestle user passwd %s",
        "operator, trestle user del %s;trestle user add %s admin"
    })
    void aLinkEndsWithTheAdministratorWhoCreatedIt(String creator, String commands) throws Exception {
        List<String> tokens = List.of(
                createLink(creator, "user/reset", "jid=user@example.com"), createLink(creator, "invite/add", "note=n"));
        String ofAnother = createLink("colleague", "invite/add", "note=n");
        for (String token : tokens) {
            assertTrue(isUsable(token));
        }

        for (String command : commands.split(";", -1)) {
            run(command.formatted(creator));
        }

        for (String token : tokens) {
            assertFalse(isUsable(token));
        }
        assertTrue(isUsable(ofAnother));
    }

    @Test
    void endingAnAdministratorsAccessEndsOrListsTheOtherWaysToManageTheCluster() throws Exception {
        run("user add fired --admin");
        run("user add peer --admin");
        for (String creator : List.of("fired@example.com", "peer@example.com")) {
            assertEquals(
                    200,
                    send("POST", "/api/v2/xmpp/cluster/invite", "valid=60", withForm(basic(creator)))
                            .status()
                            .code());
        }
        assertTrue(run("user end-access fired").matches("(?s).*node-invitation.*This remains.*"));

        String afterwards = run("user access fired");
        assertFalse(afterwards.contains("node-invitation"), afterwards);
        assertTrue(afterwards.contains("user del colleague"), afterwards);
        assertTrue(run("user access peer").contains("node-invitation"));
        assertFalse(run("user access user").contains("colleague"));

        run("admin del peer");
        assertTimeoutPreemptively(Duration.ofMinutes(1), () -> {
            while (run("user access peer").contains("node-invitation")) {
                Thread.onSpinWait();
            }
        });
    }

    private String logIn() throws Exception {
        HttpRouteResponse response =
                send("POST", "/api/login", "{\"user\":\"" + ADMIN + "\",\"password\":\"top-secret\"}", new String[] {
                    "Content-Type", "application/json", "X-Trestle", "1"
                });
        return response.headers().stream()
                .filter(header -> header.name().toString().equalsIgnoreCase("set-cookie"))
                .map(header -> header.value().toString().split(";", 2)[0])
                .findFirst()
                .orElseThrow();
    }

    private List<String> pathsOf(HttpRoute route) {
        return methodsByPath.keySet().stream()
                .filter(path -> routeOf(path).equals(route))
                .toList();
    }
}
