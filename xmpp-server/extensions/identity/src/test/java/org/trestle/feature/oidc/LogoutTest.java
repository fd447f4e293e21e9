package org.trestle.feature.oidc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.Cluster;

/** The session at the provider does not undo a logout. */
@Tag("slow")
@Tag("selection")
final class LogoutTest extends SignInFixture {
    private static final String BROWSER_KEY = "__Host-trestle-browser";

    private volatile Instant loggedIn = now();
    private volatile int logins;

    /** The provider keeps a session, obeys both requests for a login, and sends auth_time only if it must. */
    @BeforeEach
    void signInWithASession() throws Exception {
        provider.loginAge = request -> {
            List<String> maxAge = request.get("max_age");
            if (List.of("login").equals(request.get("prompt"))
                    || (maxAge != null && sessionAge().toSeconds() > Long.parseLong(maxAge.get(0)))) {
                loggedIn = now();
                logins = logins + 1;
            }
            return maxAge == null ? null : sessionAge();
        };
        assertEquals("/join", signIn("s1"));
        elapsed = Duration.ofMinutes(1);
    }

    private Duration sessionAge() {
        return Duration.between(loggedIn, now());
    }

    private void signOut() throws Exception {
        send(api, request("POST", "/api/sso/sign-out", Map.of(), ""));
    }

    private void assertSignsInAfter(int expectedLogins) throws Exception {
        assertEquals("/join", signIn("s1"));
        assertNotNull(session());
        assertEquals(expectedLogins, logins);
    }

    @Test
    void withoutALogoutOneClickStillSignsIn() throws Exception {
        elapsed = BrowserSessions.LIFETIME;
        assertSignsInAfter(0);
    }

    /** Another host name of the cluster gets none of the browser's cookies. */
    @ParameterizedTest
    @ValueSource(strings = {"same host PT1S", "same host P30D", "other host PT1S", "other host P30D"})
    void aLogoutCostsExactlyOneLogin(String next) throws Exception {
        signOut();
        if (next.startsWith("other")) {
            cookies.clear();
        }
        elapsed = elapsed.plus(Duration.parse(next.substring(next.indexOf('P'))));
        assertSignsInAfter(1);
        elapsed = elapsed.plus(BrowserSessions.LIFETIME);
        assertSignsInAfter(1);
    }

    @Test
    void aLogoutThatReachedNoNodeAndOneFromAnotherBrowserCountToo() throws Exception {
        cookies.put(BROWSER_KEY, "replaced-by-the-page");
        send(api, request("GET", "/api/sso/session", Map.of(), ""));
        assertSignsInAfter(1);

        elapsed = elapsed.plusMinutes(1);
        send(
                api,
                request(
                        "POST",
                        "/api/sso/passwords/revoke",
                        Map.of(),
                        "{\"id\":\"" + session().passwordId() + "\"}"));
        assertSignsInAfter(2);
    }

    @Test
    void theVisitForConsentDoesNotRepeatTheLogin() throws Exception {
        person("s2", "bob", "staff");
        provider.offline = request -> List.of("consent").equals(request.get("prompt"));
        signOut();
        assertEquals("/join", signIn("s2"));
        assertEquals(1, logins);
    }

    @Test
    void duringAnUpgradeTheCookieAloneRequiresTheLogin() throws Exception {
        featureLevel = Cluster.LEVEL_AGREED_CALLS - 1;
        signOut();
        assertEquals(0, tables.size(LogoutStore.TABLE));
        assertSignsInAfter(1);
    }

    @Test
    void anOlderLoginIsRefusedWhateverTheRequestHasAskedFor() throws Exception {
        signOut();
        assertEquals(problem("login"), finish(provider.authorize(start("/join").replace("prompt=login", "x=y"), "s1")));
        provider.loginAge = request -> sessionAge();
        cookies.clear();
        assertEquals(problem("login"), signIn("s1"));
        assertNull(session());
        assertTrue(start("/join").contains("prompt=login"));
    }

    @Test
    void aProviderWhoseLoginTimeIsAlwaysZeroIsStillAskedForTheLogin() throws Exception {
        provider.idTokens = claims -> TestProvider.sign(claims.claim("auth_time", 0), provider.key);
        signOut();
        cookies.clear();
        assertSignsInAfter(1);
    }

    @Test
    void aProviderThatConfirmsNoLoginsNeedsTheOperatorsDecision() throws Exception {
        signOut();
        provider.loginAge = request -> null;
        assertEquals(problem("login"), signIn("s1"));
        configure(Map.of(OidcOption.NEW_LOGIN, "off"));
        assertSignsInAfter(0);
    }
}
