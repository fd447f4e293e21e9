package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.trestle.admin.web.login.TestAdminAccounts;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.base.budget.AccessRule;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.operations.cluster.ReadinessMonitor;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.Terminal;

/**
 * Passes requests to every HTTP route of a complete node, as every class of principal and after every kind of revocation.
 * The requests are handed to the routes directly, so that they can claim not to come from this host.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@Tag("selection")
final class HttpAccessMatrixTest {
    private static final String GUEST = "guest@example.com";
    private static final String ADMIN = "admin@example.com";

    /** The restricted paths that the OpenAPI document does not describe. */
    private static final List<String> OTHER_PATHS = List.of("/metrics", "/api/relays");

    private final Map<String, Set<String>> methodsByPath = new TreeMap<>();
    private Node node;
    private int requests;

    static Node startNode(Path place) throws Exception {
        int base = SshConsoleFixture.freePort();
        Path file = Files.writeString(place.resolve("node.conf"), """
                trestle {
                  data = data
                  listen { address = 127.0.0.1, client = %d, component = %d, cluster = %d, web = null, ssh = %d }
                  turn.enabled = false
                }
                """.formatted(base, base + 1, base + 2, base + 3));
        return startAndAwaitReady(file);
    }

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
                .addGuest(GUEST, "secret", Instant.now().plus(Duration.ofDays(1)))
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

    private static Node startAndAwaitReady(Path file) throws Exception {
        CompletableFuture<Void> ready = new CompletableFuture<>();
        AppenderBase<ILoggingEvent> reader = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                if (line.getMessage().startsWith("READY")) {
                    ready.complete(null);
                }
            }
        };
        reader.start();
        Logger log = (Logger) LoggerFactory.getLogger(ReadinessMonitor.class);
        log.setLevel(Level.INFO);
        log.addAppender(reader);
        try {
            Node started = Node.start(NodeOptions.load(file, null));
            ready.get(60, TimeUnit.SECONDS);
            return started;
        } finally {
            log.detachAppender(reader);
            log.setLevel(null);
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

    private String createLink(String creator, String command, String form) throws Exception {
        String answer = new String(
                send("POST", "/api/v2/xmpp/" + command, form, withForm(basic(creator)))
                        .content(),
                StandardCharsets.UTF_8);
        Matcher token = Pattern.compile("preauth=(\\w+)").matcher(answer);
        assertTrue(token.find(), answer);
        return token.group(1);
    }

    private boolean isUsable(String token) throws Exception {
        return send("POST", "/api/invite/lookup", "token=" + token, withForm())
                        .status()
                        .code()
                == 200;
    }

    private static String[] withForm(String... headers) {
        return Stream.concat(Stream.of(headers), Stream.of("Content-Type", "application/x-www-form-urlencoded"))
                .toArray(String[]::new);
    }

    private String logIn() throws Exception {
        HttpRouteResponse response =
                send("POST", "/api/login", "{\"user\":\"" + ADMIN + "\",\"password\":\"secret\"}", new String[] {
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

    private HttpRoute routeOf(String path) {
        return node.routes().stream()
                .filter(route -> route.serves(path))
                .findFirst()
                .orElseThrow();
    }

    private static String[] basic(String name) {
        return new String[] {"Authorization", TestAdminAccounts.basic(name + ":secret"), "X-Trestle", "1"};
    }

    private HttpRouteResponse send(String method, String path, String... headers) throws Exception {
        return send(method, path, "", headers);
    }

    private HttpRouteResponse send(String method, String path, String body, String[] headers) throws Exception {
        HttpHeaders all = new DefaultHttpHeaders();
        for (int i = 0; i < headers.length; i += 2) {
            all.add(headers[i], headers[i + 1]);
        }
        // The addresses differ, so that the limit on failed logins does not answer in place of the route.
        InetSocketAddress client = new InetSocketAddress("192.0.2." + (1 + requests++ % 250), 1);
        return routeOf(path)
                .answer(new HttpRequest(
                        method,
                        path,
                        Map.of(),
                        all,
                        body.getBytes(StandardCharsets.UTF_8),
                        client,
                        true,
                        "example.com",
                        new CompletableFuture<>()))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    private void run(String line) throws IOException {
        StringBuilder output = new StringBuilder();
        List<String> words = List.of((line.startsWith("trestle ") ? line : "xmpp " + line).split(" "));
        node.commands().run(new CommandLineInvocation(words.get(0), words.subList(1, words.size())), new Terminal() {
            @Override
            public void out(String text) {
                output.append(text);
            }

            @Override
            public void err(String text) {
                output.append(text);
            }

            @Override
            public byte[] file(String name) {
                throw new AssertionError("no command here reads a file");
            }

            @Override
            public String secret(String prompt) {
                return "secret";
            }
        });
        assertFalse(output.toString().contains("FAILURE"), output::toString);
    }
}
