package org.trestle.feature.oidc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.web.login.AdminPrincipal;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.cluster.sim.TestTables;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.stream.LoginListener;

/** The routes of two nodes that share their tables, a provider, and a browser that keeps cookies. */
abstract class SignInFixture implements Timers {
    static final String ALICE = "alice@example.com";

    final LocalTables tables =
            new LocalTables(TestTables.addTo(Capability.catalogOf(List.of(OidcCapability.DECLARATION))));
    private final SecureRandom random = new SecureRandom();
    private final KeyDerivation derivation = new KeyDerivation(random, 1, 100);
    final ReplicatedAccountStore accounts = new ReplicatedAccountStore(
            tables, derivation, this::now, ServedDomains.ANY, new DeletedAccountTombstones(tables));
    final OidcSettingsStore settings = new OidcSettingsStore(tables);
    final GrantStore grants = new GrantStore(tables, this);
    final ProviderMonitor providers = new ProviderMonitor(settings, this);
    final PersonConfirmer confirmer = new PersonConfirmer(accounts, new IdentityLinkStore(tables), grants);
    int featureLevel = Cluster.CURRENT_LEVEL;
    private final LogoutStore logouts = new LogoutStore(tables, this::now, () -> featureLevel);
    final BrowserSessions sessions =
            new BrowserSessions(tables, accounts, grants, logouts, new ClusterKey(tables, random));
    final SessionRoute api = new SessionRoute(settings, sessions, grants, accounts.devicePasswordStore(), this);
    final SignInRoute first = signInRoute();
    final SignInRoute second = signInRoute();
    private final List<Map.Entry<Duration, Runnable>> timers = new CopyOnWriteArrayList<>();
    final Map<String, String> cookies = new HashMap<>();

    ConnectionPeer peer = ConnectionPeer.direct(new InetSocketAddress("127.0.0.1", 1));
    TestProvider provider;
    volatile Duration elapsed = Duration.ZERO;

    @BeforeEach
    void startProvider() throws Exception {
        provider = new TestProvider();
        person("s1", "alice", "staff");
        configure(Map.of());
    }

    @AfterEach
    void stop() {
        provider.close();
        derivation.close();
    }

    private SignInRoute signInRoute() {
        ClusterKey key = new ClusterKey(tables, random);
        return new SignInRoute(
                providers,
                new SignInHandler(tables, accounts, grants, logouts, "invited@example.com"::equals),
                new BrowserSessions(tables, accounts, grants, logouts, key),
                key,
                LoginListener.NONE,
                this);
    }

    void person(String subject, String name, String... groups) {
        provider.people.put(
                subject,
                groups.length == 0
                        ? Map.of("preferred_username", name)
                        : Map.of("preferred_username", name, "groups", List.of(groups)));
    }

    void configure(Map<OidcOption, String> changes) throws Exception {
        Map<OidcOption, String> values = new HashMap<>(Map.of(
                OidcOption.ISSUER, provider.issuer(),
                OidcOption.CLIENT_ID, TestProvider.CLIENT,
                OidcOption.SECRET_FILE, TestProvider.SECRET,
                OidcOption.DOMAIN, "example.com",
                OidcOption.USER_ROLE, "staff",
                OidcOption.AUDIT_ROLE, "auditors",
                OidcOption.ADMIN_ROLE, "admins"));
        values.putAll(changes);
        done(settings.put(new OidcSettings(values)));
    }

    /** Starts on one node and returns to the other. Returns the page at which the browser arrives. */
    String signIn(String subject) throws Exception {
        String next = start("/join");
        for (int visits = 0; visits < 3 && next.startsWith(provider.issuer()); visits++) {
            next = finish(provider.authorize(next, subject));
        }
        return next;
    }

    String start(String destination) throws Exception {
        return location(send(first, request("GET", SignInRoute.START, Map.of("return", List.of(destination)), "")));
    }

    String finish(Map<String, List<String>> query) throws Exception {
        return location(send(second, request("GET", SignInRoute.CALLBACK, query, "")));
    }

    static String problem(String reason) {
        return "/devices?problem=" + reason + "&return=%2Fjoin";
    }

    HttpRequest request(String method, String path, Map<String, List<String>> query, String json) {
        HttpHeaders headers =
                new DefaultHttpHeaders().add("Content-Type", "application/json").add("X-Trestle", "1");
        cookies.forEach((name, value) -> headers.add("Cookie", name + "=" + value));
        return new HttpRequest(
                method,
                path,
                query,
                path,
                headers,
                json.getBytes(StandardCharsets.UTF_8),
                peer,
                true,
                "chat.example.com",
                new CompletableFuture<>(),
                () -> {});
    }

    HttpRouteResponse send(HttpRoute route, HttpRequest request) throws Exception {
        HttpRouteResponse response = done(route.answer(request));
        for (String cookie : headers(response, "set-cookie")) {
            cookies.put(
                    cookie.substring(0, cookie.indexOf('=')),
                    cookie.substring(cookie.indexOf('=') + 1, cookie.indexOf(';')));
        }
        return response;
    }

    BrowserSessions.@Nullable Session session() {
        return sessions.find(request("GET", "/", Map.of(), ""));
    }

    Operator.@Nullable Role consoleRole() {
        AdminPrincipal principal = sessions.administrator(request("GET", "/", Map.of(), ""));
        return principal == null ? null : principal.role();
    }

    static String location(HttpRouteResponse response) {
        assertEquals(303, response.status().code());
        return headers(response, "location").get(0);
    }

    private static List<String> headers(HttpRouteResponse response, String name) {
        return response.headers().stream()
                .filter(header -> header.name().toString().equalsIgnoreCase(name))
                .map(HttpRouteResponse.Header::value)
                .toList();
    }

    static <T> T done(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @Override
    public long nanos() {
        return elapsed.toNanos();
    }

    @Override
    public Instant now() {
        return Instant.parse("2026-11-21T15:30:00Z").plus(elapsed);
    }

    @Override
    public Timers.Timer after(Duration delay, Runnable task) {
        Map.Entry<Duration, Runnable> timer = Map.entry(elapsed.plus(delay), task);
        timers.add(timer);
        return () -> timers.remove(timer);
    }

    /** Advances the clock and runs its timers until the work that they start on other threads has met the condition. */
    void advanceUntil(BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(90);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() < deadline, "the condition was not met");
            elapsed = elapsed.plusSeconds(10);
            for (var timer : timers) {
                if (timer.getKey().compareTo(elapsed) <= 0 && timers.remove(timer)) {
                    timer.getValue().run();
                }
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }
}
