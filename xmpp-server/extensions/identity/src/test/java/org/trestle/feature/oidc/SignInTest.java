package org.trestle.feature.oidc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.scram.DevicePassword;
import org.trestle.base.crypto.Hmac;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.net.peer.ConnectionPeer;

@Tag("slow")
@Tag("selection")
final class SignInTest extends SignInFixture {
    @Test
    void aNameThatAnInvitationReservesIsNotTaken() throws Exception {
        person("s2", "invited", "staff");
        assertEquals(problem("taken"), signIn("s2"));
        assertFalse(accounts.exists("invited@example.com"));
    }

    @Test
    void theSubjectSelectsTheAccountAndTheNameNeverDoes() throws Exception {
        assertEquals("/join", signIn("s1"));
        person("s1", "renamed", "staff");
        assertEquals("/join", signIn("s1"));
        assertEquals(ALICE, session().jid());

        cookies.clear();
        done(accounts.add("root@example.com", "top-secret", true));
        for (String name : List.of("alice", "ALICE", "alice@example.com", "root")) {
            person("s2", name, "admins");
            assertEquals(problem("taken"), signIn("s2"), name);
        }
        for (String name : List.of("alice@other.example", "a b", "a/b", "", AnonymousUsernames.next())) {
            person("s2", name, "admins");
            assertEquals(problem("name"), signIn("s2"), name);
        }
        assertNull(session());
        assertEquals(2, accounts.size());
    }

    @Test
    void everySubjectThatAsksForATakenNameIsLogged() throws Exception {
        done(accounts.add(ALICE, "secret", false));
        Logger log = (Logger) LoggerFactory.getLogger(SignInHandler.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        try {
            for (String subject : List.of("first1", "second2")) {
                person(subject, "alice", "staff");
                signIn(subject);
                String line = lines.list.remove(0).getFormattedMessage();
                assertTrue(
                        line.matches(
                                ".*the subject \\W*" + subject + "\\W* asks for the existing account " + ALICE + ".*"),
                        line);
            }
        } finally {
            log.detachAppender(lines);
        }
    }

    @Test
    void onlyTheListedMailDomainsBecomeTheChatDomain() throws Exception {
        configure(Map.of(OidcOption.MAIL_DOMAINS, "Corp.example, old.example"));
        person("s1", "alice@other.example", "staff");
        assertEquals(problem("name"), signIn("s1"));
        person("s1", "Alice@corp.example", "staff");
        assertEquals("/join", signIn("s1"));
        assertEquals(ALICE, session().jid());
        person("s2", "alice@old.example", "staff");
        assertEquals(problem("taken"), signIn("s2"));
    }

    @Test
    void furtherParametersAreSentButCannotReplaceThoseOfTheFlow() throws Exception {
        configure(Map.of(OidcOption.PARAMETERS, "access_type=offline&prompt=select_account%20consent"));
        String url = start("/join");
        assertTrue(url.contains("access_type=offline") && url.contains("prompt=select_account+consent"), url);
        for (String invalid : List.of("redirect_uri=x", "prompt", "a=%zz", "a=b&")) {
            assertThrows(
                    IllegalArgumentException.class, () -> configure(Map.of(OidcOption.PARAMETERS, invalid)), invalid);
        }
    }

    @Test
    void anAccessTokenHasRolesOnlyIfTheProviderHasSignedItForThePerson() throws Exception {
        person("s1", "alice");
        provider.userInfoStatus = 401;
        Function<String, JWTClaimsSet.Builder> claims = subject -> new JWTClaimsSet.Builder()
                .issuer(provider.issuer())
                .subject(subject)
                .claim("groups", List.of("staff"));
        for (String foreign : List.of(
                TestProvider.sign(claims.apply("s2"), provider.key),
                TestProvider.sign(claims.apply("s1").issuer("other"), provider.key),
                TestProvider.sign(claims.apply("s1"), TestProvider.newKey()),
                new PlainJWT(claims.apply("s1").build()).serialize())) {
            provider.tokenFields.put("access_token", foreign);
            assertEquals(problem("role"), signIn("s1"));
        }
        provider.tokenFields.put("access_token", TestProvider.sign(claims.apply("s1"), provider.key));
        assertEquals("/join", signIn("s1"));
    }

    @Test
    void aTrialShowsTheClaimsAndTheResultAndChangesNothing() throws Exception {
        String link = new TrialLinks(new ClusterKey(tables, new SecureRandom()), this).create();
        HttpRequest start =
                request("GET", SignInRoute.START, Map.of("trial", List.of(link.substring(link.indexOf('=') + 1))), "");
        Callable<String> trial = () -> {
            Map<String, List<String>> answer = provider.authorize(location(send(first, start)), "s1");
            return new String(
                    send(second, request("GET", SignInRoute.CALLBACK, answer, ""))
                            .content(),
                    StandardCharsets.UTF_8);
        };
        String admitted = trial.call();
        assertTrue(
                admitted.contains("Account: alice@example.com (would be created)\nRole: user\nRefresh token: yes"),
                admitted);
        assertTrue(admitted.contains("preferred_username = alice"), admitted);
        provider.people.put("s1", Map.of("realm", Map.of("roles", List.of("staff"))));
        String refused = trial.call();
        assertTrue(
                refused.matches(
                        "(?s).*refused.*--roles-claim \\W*realm.roles\\W* would find it; claims that arrived.*"),
                refused);
        assertEquals(0, accounts.size());
        assertNull(session());

        elapsed = TrialLinks.LIFETIME;
        assertEquals(403, send(first, start).status().code());
    }

    @Test
    void anAddressMustBeVerified() throws Exception {
        configure(Map.of(OidcOption.USERNAME_CLAIM, "email", OidcOption.ROLES_CLAIM, "realm.roles"));
        for (boolean verified : List.of(false, true)) {
            provider.people.put(
                    "s1",
                    Map.of("email", ALICE, "email_verified", verified, "realm", Map.of("roles", List.of("staff"))));
            assertEquals(verified ? "/join" : problem("name"), signIn("s1"));
        }
    }

    @Test
    void anInvalidIdTokenSignsNobodyIn() throws Exception {
        Map<String, Function<JWTClaimsSet.Builder, String>> invalid = Map.of(
                "issuer", claims -> TestProvider.sign(claims.issuer(provider.issuer() + "/other"), provider.key),
                "audience", claims -> TestProvider.sign(claims.audience("other"), provider.key),
                "nonce", claims -> TestProvider.sign(claims.claim("nonce", "other"), provider.key),
                "no nonce", claims -> TestProvider.sign(claims.claim("nonce", null), provider.key),
                "expiry",
                        claims -> TestProvider.sign(
                                claims.expirationTime(Date.from(Instant.now().minusSeconds(600))), provider.key),
                "subject", claims -> TestProvider.sign(claims.subject("not that of UserInfo"), provider.key),
                "key", claims -> TestProvider.sign(claims, TestProvider.newKey()),
                "unsigned", claims -> new PlainJWT(claims.build()).serialize(),
                "client secret", SignInTest::signWithClientSecret,
                "not a token", claims -> "text");
        for (var each : invalid.entrySet()) {
            provider.idTokens = each.getValue();
            assertEquals(problem("provider"), signIn("s1"), each.getKey());
        }
        assertEquals(0, accounts.size());

        provider.key = TestProvider.newKey();
        provider.idTokens = claims -> TestProvider.sign(claims, provider.key);
        assertEquals("/join", signIn("s1"), "a new key is fetched");
    }

    private static String signWithClientSecret(JWTClaimsSet.Builder claims) {
        String signed = new JWSHeader(JWSAlgorithm.HS256).toBase64URL() + "."
                + claims.build().toPayload().toBase64URL();
        byte[] mac = Hmac.of(
                "HmacSHA256",
                TestProvider.SECRET.getBytes(StandardCharsets.UTF_8),
                signed.getBytes(StandardCharsets.UTF_8));
        return signed + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(mac);
    }

    @Test
    void onlyTheBrowserThatStartedCanFinishAndOnlyOnce() throws Exception {
        String expired = "/devices?problem=expired&return=%2Fdevices";
        Map<String, List<String>> foreign = provider.authorize(start("/join"), "s1");
        cookies.clear();
        assertEquals(expired, finish(foreign));
        Map<String, List<String>> own = provider.authorize(start("/join"), "s1");
        assertEquals(expired, finish(foreign));

        Map<String, String> copy = Map.copyOf(cookies);
        assertEquals(
                problem("denied"),
                finish(Map.of("code", foreign.get("code"), "state", own.get("state"))),
                "PKCE binds the code");
        cookies.putAll(copy);
        assertEquals("/join", finish(own));
        cookies.putAll(copy);
        assertEquals(problem("denied"), finish(own));

        Map<String, List<String>> slow = provider.authorize(start("/join"), "s1");
        elapsed = Duration.ofMinutes(16);
        assertEquals(expired, finish(slow));
    }

    @Test
    void aSignInLeadsOnlyToOwnPages() throws Exception {
        for (String elsewhere : List.of(
                "//other.example", "https://other.example", "/\\other.example", "/join/../..//x", "/?\r\nx: y")) {
            assertEquals("/devices", finish(provider.authorize(start(elsewhere), "s1")), elsewhere);
        }
        for (String own : List.of("/#/users?part=a", "/join/12?user=&secret=a_b-c")) {
            assertEquals(own, finish(provider.authorize(start(own), "s1")));
        }
    }

    @Test
    void rolesComeFromClaims() throws Exception {
        person("s1", "alice");
        assertEquals(problem("role"), signIn("s1"));
        assertEquals(0, accounts.size());
        person("s1", "alice", "staff", "admins-of-something-else");
        signIn("s1");
        assertNull(consoleRole());
        person("s1", "alice", "auditors");
        signIn("s1");
        assertEquals(Operator.Role.AUDIT, consoleRole());
        person("s1", "alice", "auditors", "admins");
        signIn("s1");
        assertEquals(Operator.Role.ADMIN, consoleRole());

        configure(Map.of(OidcOption.ADMIN_ROLE, "others"));
        assertNull(consoleRole(), "the former rules no longer apply");
        configure(Map.of());
        peer = ConnectionPeer.throughEdge("edge1", peer.client(), peer.server());
        signIn("s1");
        assertNotNull(session());
        assertNull(consoleRole(), "an edge has seen this cookie");
    }

    @Test
    void aLostRoleReturnsOnlyWithANewSignIn() throws Exception {
        for (String role : List.of("admins", "auditors")) {
            person("s1", "alice", role);
            signIn("s1");
            Map<String, String> earlier = Map.copyOf(cookies);
            cookies.clear();
            person("s1", "alice", "staff");
            signIn("s1");
            person("s1", "alice", role);
            signIn("s1");
            assertNotNull(consoleRole());
            cookies.putAll(earlier);
            assertNull(consoleRole(), role);
        }
    }

    @Test
    void theNextPageCompletesASignOutThatReachedNoNode() throws Exception {
        signIn("s1");
        cookies.put("__Host-trestle-browser", "replaced-by-the-page");
        send(api, request("GET", "/api/sso/session", Map.of(), ""));
        assertEquals(List.of(), accounts.devicePasswordStore().list(ALICE));
    }

    @Test
    void aSessionEndsInEveryWay() throws Exception {
        List<Callable<?>> endings = List.of(
                () -> send(api, request("POST", "/api/sso/sign-out", Map.of(), "")),
                () -> cookies.put("__Host-trestle-browser", "replaced-by-the-page"),
                () -> done(accounts.revocations().revoke(ALICE, null)),
                () -> done(accounts.devicePasswordStore().revoke(ALICE, null)),
                () -> done(accounts.enable(ALICE, false).thenCompose(disabled -> accounts.enable(ALICE, true))),
                () -> done(accounts.del(ALICE)),
                () -> elapsed = BrowserSessions.LIFETIME,
                () -> done(settings.remove()));
        for (Callable<?> ending : endings) {
            signIn("s1");
            Map<String, String> stolen = Map.copyOf(cookies);
            assertNotNull(session());
            ending.call();
            cookies.putAll(stolen);
            assertEquals(
                    401,
                    send(api, request("POST", "/api/sso/passwords", Map.of(), "{\"name\":\"x\"}"))
                            .status()
                            .code());
        }
        assertEquals(problem("off"), start("/join"));
    }

    @Test
    void loggingOutAllDevicesEndsThePasswordsOfBrowsersButNotSavedOnes() throws Exception {
        signIn("s1");
        send(api, request("POST", "/api/sso/passwords", Map.of(), "{\"name\":\"Phone\"}"));
        assertEquals(2, accounts.devicePasswordStore().list(ALICE).size());
        done(accounts.revocations().revoke(ALICE, null));
        assertEquals(
                List.of("Phone"),
                accounts.devicePasswordStore().list(ALICE).stream()
                        .map(DevicePassword::name)
                        .toList());
    }

    @Test
    void oneNetworkCannotFillTheQueueOfSignIns() throws Exception {
        Map<String, List<String>> answer = provider.authorize(start("/join"), "s1");
        CompletableFuture<Void> providerAnswers = new CompletableFuture<>();
        provider.beforeAnswer = providerAnswers::join;
        List<CompletableFuture<HttpRouteResponse>> flood = new ArrayList<>();
        try {
            for (int i = 0; i < 150; i++) {
                flood.add(second.answer(request("GET", SignInRoute.CALLBACK, answer, ""))
                        .toCompletableFuture());
            }
            peer = ConnectionPeer.direct(new InetSocketAddress("127.0.0.2", 1));
            flood.add(second.answer(request("GET", SignInRoute.START, Map.of(), ""))
                    .toCompletableFuture());
        } finally {
            providerAnswers.complete(null);
        }
        String location = done(flood.get(150)).headers().toString();
        assertTrue(location.contains(provider.issuer()), location);
        done(CompletableFuture.allOf(flood.toArray(CompletableFuture<?>[]::new)));
    }

    @Test
    void theApiRefusesForgedAndForeignRequests() throws Exception {
        signIn("s1");
        String foreign = session().passwordId();
        person("s2", "bob", "staff");
        signIn("s2");
        assertEquals(
                404,
                send(api, request("POST", "/api/sso/passwords/revoke", Map.of(), "{\"id\":\"" + foreign + "\"}"))
                        .status()
                        .code());
        assertEquals(
                400,
                send(api, request("POST", "/api/sso/passwords", Map.of(), "{}"))
                        .status()
                        .code());
        for (String path : List.of("/api/sso/passwords", "/api/sso/passwords/revoke", "/api/sso/sign-out")) {
            HttpRequest crossSite = request("POST", path, Map.of(), "{\"name\":\"x\"}");
            crossSite.headers().remove("X-Trestle").add("Origin", "https://other.example");
            assertEquals(403, send(api, crossSite).status().code(), path);
        }
        String genuine = cookies.get("__Host-trestle-sso");
        start("/join");
        for (String forged : List.of(
                "x", "....", genuine.substring(0, genuine.length() - 3), cookies.get("__Host-trestle-sso-pending"))) {
            cookies.put("__Host-trestle-sso", forged);
            assertNull(session(), forged);
        }
    }

    @Test
    void aDisabledAccountStaysDisabled() throws Exception {
        signIn("s1");
        done(accounts.enable(ALICE, false));
        assertEquals(problem("disabled"), signIn("s1"));
    }

    @Test
    void anUnusableProviderRaisesAnAlarm() throws Exception {
        Map<String, Object> faults = Map.of(
                "issuer",
                provider.issuer() + "/",
                "token_endpoint",
                provider.issuer().replace("http:", "ftp:"),
                "jwks_uri",
                provider.issuer() + "/missing",
                "padding",
                "x".repeat(1 << 20));
        for (var fault : faults.entrySet()) {
            provider.discovery.put(fault.getKey(), fault.getValue());
            assertEquals(problem("provider"), start("/join"), fault.getKey());
            assertEquals(1, providers.now().size());
            provider.discovery.clear();
        }
        assertEquals("/join", signIn("s1"));
        assertEquals(List.of(), providers.now());
    }

    @Test
    void theSettingsAreValidatedAndHideTheSecret() {
        for (String issuer : List.of(
                "http://id.example",
                "id.example",
                "https://a:b@id.example",
                "https://id.example?x",
                "https://id.example" + OidcProvider.DISCOVERY_PATH)) {
            assertTrue(assertThrows(IllegalArgumentException.class, () -> configure(Map.of(OidcOption.ISSUER, issuer)))
                    .getMessage()
                    .startsWith("--issuer"));
        }
        assertThrows(IllegalArgumentException.class, () -> configure(Map.of(OidcOption.MAX_DAYS, "0")));
        assertFalse(settings.get().toString().contains(TestProvider.SECRET));
    }

    @Test
    void theAlarmEndsWhenTheSettingsAreCorrected() throws Exception {
        configure(Map.of(OidcOption.ISSUER, provider.issuer() + "/mistyped"));
        assertThrows(SignInFailure.class, providers::reload);
        assertEquals(1, providers.now().size());
        configure(Map.of());
        assertEquals(List.of(), providers.now());
    }
}
