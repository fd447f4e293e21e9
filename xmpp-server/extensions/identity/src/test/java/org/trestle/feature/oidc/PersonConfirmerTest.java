package org.trestle.feature.oidc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.AdministratorCredential;
import org.trestle.auth.accounts.Operator;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TestStatus;
import org.trestle.feature.oidc.PersonConfirmer.Mode;
import org.trestle.feature.oidc.PersonConfirmer.Outcome;

@Tag("slow")
final class PersonConfirmerTest extends SignInFixture {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDisabledPersonIsSuspendedUntilTheNextSignIn(boolean terse) throws Exception {
        provider.terse = terse;
        signIn("s1");
        assertEquals(List.of(), confirmer.due(settings.get()));
        assertEquals(Outcome.CONFIRMED, confirm());
        assertEquals(Outcome.CONFIRMED, confirm(), "the rotated token was stored");

        provider.people.remove("s1");
        assertEquals(Outcome.SUSPENDED, confirm());
        assertNull(session());

        person("s1", "alice", "staff");
        assertEquals("/join", signIn("s1"));
        assertFalse(suspended());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFaultOfTheProviderOrTheSettingsSuspendsNobody(boolean terse) throws Exception {
        provider.terse = terse;
        signIn("s1");
        for (String path : List.of("/token", "/userinfo")) {
            provider.failingPath = path;
            assertEquals(Outcome.FAILED, confirm());
        }
        provider.failingPath = null;
        provider.secret = "rotated";
        assertEquals(Outcome.FAILED, confirm());
        assertFalse(suspended());
        provider.secret = TestProvider.SECRET;
        assertEquals(Outcome.CONFIRMED, confirm());

        configure(Map.of(OidcOption.CLIENT_ID, "another"));
        assertEquals(Outcome.NO_TOKEN, check(ALICE, Mode.NOW));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMassRefusalIsHeldEvenIfOnlyOnePersonIsDue(boolean rolesAreLost) throws Exception {
        person("s1", "alice", "admins");
        for (int i = 6; i > 0; i--) {
            provider.people.putIfAbsent("s" + i, Map.of("preferred_username", "user" + i, "groups", List.of("staff")));
            signIn("s" + i);
        }
        Map<String, Map<String, Object>> everybody = Map.copyOf(provider.people);
        provider.people.replaceAll((subject, claims) -> Map.of());
        provider.people.keySet().removeIf(subject -> !rolesAreLost);

        assertEquals(Outcome.HELD, check(ALICE, Mode.NOW));
        assertFalse(suspended());
        assertNotNull(session());
        assertNull(consoleRole());
        assertTrue(confirmer.now().get(0).description().endsWith("not suspended: 6"));

        provider.people.putAll(everybody);
        provider.people.remove("s2");
        elapsed = PersonConfirmer.INTERVAL;
        confirmer.confirm(providers.current(), confirmer.due(settings.get()), Mode.SCHEDULED, Runnable::run);
        assertEquals(Operator.Role.ADMIN, consoleRole());
        assertEquals(1, confirmer.countHeld(settings.get()), "a hold outlasts the recovery of the others");
        assertEquals(Outcome.SUSPENDED, check("user2@example.com", Mode.NOW_UNGUARDED));
        assertEquals(List.of(), confirmer.now());

        provider.people.remove("s1");
        assertEquals(Outcome.SUSPENDED, check(ALICE, Mode.NOW), "one person among many has left");
    }

    @ParameterizedTest
    @CsvSource({
        "400, invalid_request, SUSPENDED",
        "500, invalid_request, SUSPENDED",
        "400, interaction_required, SUSPENDED",
        "401, login_required, SUSPENDED",
        "403, access_denied, SUSPENDED",
        "400, a_code_of_its_own, SUSPENDED",
        "400, unauthorized_client, FAILED",
        "400, temporarily_unavailable, FAILED",
        "429, too_many_requests, FAILED",
        "500, unknown_error, FAILED"
    })
    void everyErrorWithoutAnotherMeaningRefusesThePerson(int status, String error, Outcome expected) throws Exception {
        provider.refusal = Map.entry(status, error);
        signIn("s1");
        provider.people.remove("s1");
        assertEquals(expected, confirm());
        assertEquals(expected == Outcome.SUSPENDED, suspended());
    }

    @Test
    void aMassRefusalWithAnotherErrorIsHeld() throws Exception {
        provider.refusal = Map.entry(500, "invalid_request");
        person("s2", "bob", "staff");
        signIn("s2");
        signIn("s1");
        provider.people.clear();
        assertEquals(Outcome.HELD, check(ALICE, Mode.NOW));
        assertFalse(suspended());
    }

    @Test
    void whatAnAdministratorHasCreatedEndsWithTheRoleAtTheProvider() throws Exception {
        person("s1", "alice", "admins");
        signIn("s1");
        AdministratorCredential creator = AdministratorCredential.of(tables, accounts, ALICE);
        confirm();
        assertFalse(creator.isRevoked(tables, accounts));
        person("s1", "alice", "staff");
        confirm();
        assertTrue(creator.isRevoked(tables, accounts));
        assertNotNull(session());
    }

    @Test
    void aRefusedTokenIsTriedAgainForADay() throws Exception {
        signIn("s1");
        provider.people.remove("s1");
        assertEquals(Outcome.SUSPENDED, confirm());
        person("s1", "alice", "staff");
        assertEquals(Outcome.CONFIRMED, confirm());
        provider.people.remove("s1");
        elapsed = elapsed.plusDays(1);
        assertEquals(Outcome.SUSPENDED, confirm());
        assertFalse(grants.find(ALICE).refresh().isUsable(settings.get()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"Entra ID", "Google", "standard"})
    void everyWayOfGrantingOfflineAccessRevealsALeaver(String kind) throws Exception {
        switch (kind) {
            case "Entra ID" -> {
                provider.tokenFields.put("scope", "openid profile");
                provider.offline = request -> !request.containsKey("prompt");
            }
            case "Google" -> {
                provider.discovery.put("scopes_supported", List.of("openid", "profile"));
                provider.offline = request -> List.of("offline").equals(request.get("access_type"));
            }
            default -> provider.offline = request -> List.of("consent").equals(request.get("prompt"));
        }
        assertEquals("/join", signIn("s1"));
        assertEquals("/join", finish(provider.authorize(start("/join"), "s1")), "the person consents only once");
        assertEquals(Outcome.CONFIRMED, confirm());
        provider.people.remove("s1");
        assertEquals(Outcome.SUSPENDED, confirm());
    }

    @Test
    void aTokenThatEndsWithTheSessionIsNotUsed() throws Exception {
        provider.tokenFields.put("refresh_token_expires_in", 28_800);
        assertEquals("/join", signIn("s1"));
        assertEquals(Outcome.NO_TOKEN, check(ALICE, Mode.NOW));
    }

    @Test
    void aRefusalOfUserInfoMattersOnlyIfTheRolesComeFromThere() throws Exception {
        provider.userInfoStatus = 401;
        assertEquals("/join", signIn("s1"));
        assertEquals(Outcome.CONFIRMED, confirm());
        provider.userInfoStatus = 200;
        assertEquals(Outcome.CONFIRMED, confirm());
        provider.userInfoStatus = 401;
        assertEquals(Outcome.FAILED, confirm());
        assertFalse(suspended());
    }

    @Test
    void tooManyGroupsEndTheConsoleRoleAndLeaveTheAccountUntilItsExpiry() throws Exception {
        person("s1", "alice", "admins");
        signIn("s1");
        provider.people.put("s1", Map.of("_claim_names", Map.of("groups", "src1")));
        assertEquals(Outcome.FAILED, confirm());
        assertEquals("/join", signIn("s1"));
        assertNull(consoleRole());
        elapsed = Duration.ofDays(30);
        assertEquals(problem("role"), signIn("s1"));
        assertTrue(suspended());
    }

    @Test
    void rolesFollowTheProvider() throws Exception {
        person("s1", "alice", "admins");
        signIn("s1");
        person("s1", "alice", "auditors");
        confirm();
        assertNull(consoleRole(), "the loss of a role ends the login to the console");
        signIn("s1");
        assertEquals(Operator.Role.AUDIT, consoleRole());
        person("s1", "alice");
        assertEquals(Outcome.SUSPENDED, confirm());
        person("s1", "alice", "staff");
        assertEquals(Outcome.CONFIRMED, confirm());
    }

    @Test
    void rolesThatOnlyIdTokensHaveSurviveARefreshWithoutOne() throws Exception {
        provider.userInfo.put("groups", "");
        person("s1", "alice", "admins");
        signIn("s1");
        assertEquals(Outcome.CONFIRMED, confirm());
        assertEquals(Operator.Role.ADMIN, consoleRole());
    }

    @Test
    void withoutOfflineAccessAnAccountLastsForTheConfiguredDays() throws Exception {
        configure(Map.of(OidcOption.SCOPES, "profile", OidcOption.MAX_DAYS, "7"));
        signIn("s1");
        elapsed = Duration.ofDays(7).minusMinutes(1);
        confirmer.applyGrants(settings.get());
        assertEquals(List.of(), confirmer.due(settings.get()));
        assertFalse(suspended());
        elapsed = Duration.ofDays(7);
        confirmer.applyGrants(settings.get());
        assertTrue(suspended());
        signIn("s1");
        assertFalse(suspended());
    }

    @Test
    void twoNodesNeverUseARefreshTokenTwice() throws Exception {
        signIn("s1");
        OidcProvider current = providers.current();
        ExecutorService nodes = Executors.newFixedThreadPool(2);
        try {
            for (int round = 0; round < 5; round++) {
                elapsed = elapsed.plus(PersonConfirmer.INTERVAL);
                for (var result : nodes.<List<PersonConfirmer.Result>>invokeAll(List.of(
                        () -> confirmer.confirm(current, List.of(ALICE), Mode.SCHEDULED, Runnable::run),
                        () -> confirmer.confirm(current, List.of(ALICE), Mode.NOW, Runnable::run)))) {
                    result.get(60, TimeUnit.SECONDS);
                }
                assertEquals(now(), grants.find(ALICE).confirmed());
                assertFalse(suspended());
            }
        } finally {
            nodes.shutdownNow();
        }
    }

    @Test
    void theBackgroundWorkNeedsNoOperator() throws Exception {
        NodeId self = new NodeId("0000000000000001");
        Map<String, Object> answers = Map.of(
                "tables",
                tables,
                "serving",
                true,
                "status",
                TestStatus.of(self, true, NodeRole.LEADER, 1, self, null, null, 0, List.of(), null, null));
        Cluster cluster = (Cluster) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Cluster.class},
                (proxy, method, arguments) -> answers.get(method.getName()));
        SimpleMeterRegistry metrics = new SimpleMeterRegistry();
        configure(Map.of(OidcOption.MAX_DAYS, "999"));
        signIn("s1");
        try (OidcMaintenance maintenance =
                new OidcMaintenance(cluster, this, metrics, providers, confirmer, accounts.devicePasswordStore())) {
            maintenance.start();
            provider.failingPath = OidcProvider.DISCOVERY_PATH;
            advanceUntil(() -> !providers.now().isEmpty());
            provider.secret = "rotated";
            provider.failingPath = null;
            advanceUntil(() -> metrics.get(BackgroundTaskHealth.FAILING_METER)
                            .tag(BackgroundTaskHealth.TAG, "oidc-confirmation")
                            .gauge()
                            .value()
                    == 1);
            assertFalse(suspended());

            provider.secret = TestProvider.SECRET;
            provider.people.remove("s1");
            advanceUntil(this::suspended);

            elapsed = elapsed.plusDays(1);
            advanceUntil(accounts.devicePasswordStore()::isEmpty);
        }
    }

    private Outcome confirm() throws Exception {
        elapsed = elapsed.plus(PersonConfirmer.INTERVAL);
        assertEquals(List.of(ALICE), confirmer.due(settings.get()));
        return check(ALICE, Mode.SCHEDULED);
    }

    private Outcome check(String jid, Mode mode) throws Exception {
        return confirmer
                .confirm(providers.current(), List.of(jid), mode, Runnable::run)
                .get(0)
                .outcome();
    }

    private boolean suspended() {
        return accounts.status(ALICE).suspended();
    }
}
