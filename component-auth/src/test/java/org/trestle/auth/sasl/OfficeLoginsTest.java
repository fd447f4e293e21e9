package org.trestle.auth.sasl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.scram.ScramHash;
import org.trestle.cluster.api.Change;

/** Both sides of the default limits at one address: those who know their password log in, and guessing stays slow. */
@Tag("slow")
final class OfficeLoginsTest extends MechanismsHarness {
    private static final String WRONG = "not-authorized";
    private static final String LIMITED = "temporary-auth-failure";
    private static final String GENERATED = "kT3vXq9LmA7wZp2RbN8sYc4HdF6gJe1U";

    private final ReplicatedAccountStore staff = new ReplicatedAccountStore(
            tables, derivation, InstantSource.system(), ServedDomains.ANY, new DeletedAccountTombstones(tables));
    private final AtomicLong nanos = new AtomicLong();
    private final SaslMechanisms node = new AccountSaslMechanisms(
            new AccountSaslMechanisms.Keys(staff, derivation, new ClusterKey(tables, random), null),
            ClientCertificates.NONE,
            new LoginRateLimiter(AttemptLimits.DEFAULT, nanos::get),
            random,
            NoAnonymousLogins.settings(),
            true);

    static Stream<String> all() {
        return Stream.concat(
                Stream.of("PLAIN"),
                Stream.of(ScramHash.values()).flatMap(hash -> Stream.of(hash.mechanism(), hash.plusMechanism())));
    }

    @ParameterizedTest
    @MethodSource("all")
    void replacedPasswordsAreRefusedAndCostNoGuess(String mechanism) throws Exception {
        done(staff.add("bob@trestle.test", "first", false));
        done(staff.passwd("bob@trestle.test", "second"));
        done(staff.importAll("bob@trestle.test,third\n".getBytes(StandardCharsets.UTF_8), true, report -> true));
        for (int i = 0; i < 12; i++) {
            assertEquals(WRONG, condition(logIn(mechanism, "bob", i % 2 == 0 ? "first" : "second")));
        }
        success(logIn(mechanism, "bob", "third"));
        assertEquals(50, guessesAtManyAccounts(mechanism));
    }

    @Test
    void returningToAPasswordDoesNotReviveItsLogins() throws Exception {
        done(staff.add("bob@trestle.test", "first", false));
        SaslStep.Success earlier = success(logIn("PLAIN", "bob", "first"));
        done(staff.passwd("bob@trestle.test", "second"));
        done(staff.passwd("bob@trestle.test", "first"));
        assertFalse(node.isCurrent("trestle.test", earlier));
        success(logIn("PLAIN", "bob", "first"));
    }

    @Test
    void aRepeatedPlaintextPasswordIsOneGuessAndStopsOnlyItself() throws Exception {
        for (int i = 0; i < 30; i++) {
            assertEquals(i <= 10 ? WRONG : LIMITED, condition(logIn("PLAIN", "a=b+c", "never valid")));
        }
        success(logIn("PLAIN", "a=b+c", "other"));
        assertEquals(49, guessesAtManyAccounts("PLAIN"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256"})
    void devicesWithPasswordsThatTheServerNeverKnewDoNotStopColleagues(String mechanism) throws Exception {
        for (int i = 0; i < 30 * 5; i++) {
            assertInstanceOf(SaslStep.Failure.class, logIn(mechanism, "user" + i / 5, "never valid"));
        }
        for (int second = 0; second < 200; second++) {
            assertInstanceOf(SaslStep.Failure.class, logIn(mechanism, "user" + second % 30, "never valid"));
            success(logIn(mechanism, "a=b+c", "other"));
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        }
    }

    @ParameterizedTest
    @MethodSource("all")
    void anAccountAllowsTenGuessesAndThenOneEachMinute(String mechanism) throws Exception {
        for (int i = 0; i < 10; i++) {
            assertEquals(WRONG, condition(logIn(mechanism, "a=b+c", "guess " + i)));
        }
        assertEquals(logIn(mechanism, "a=b+c", "guess 9"), logIn(mechanism, "a=b+c", "other"));
        nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        assertEquals(WRONG, condition(logIn(mechanism, "a=b+c", "guess 10")));
        assertEquals(LIMITED, condition(logIn(mechanism, "a=b+c", "other")));
    }

    @ParameterizedTest
    @MethodSource("all")
    void onlyGeneratedPasswordsPassAnExhaustedLimit(String mechanism) throws Exception {
        done(staff.addGuest(
                "guest000000000001@trestle.test", GENERATED, Instant.now().plusSeconds(3600)));
        done(staff.addGuest("visitor@trestle.test", GENERATED, Instant.now().plusSeconds(3600)));
        done(staff.linked().create("bob@trestle.test", new IdentityLink("https://id.example", "bob")));
        String phone = done(staff.devicePasswordStore().issue("bob@trestle.test", "Phone", null))
                .secret();
        assertEquals(WRONG, condition(logIn(mechanism, "guest000000000002", GENERATED)));
        assertEquals(50, guessesAtManyAccounts(mechanism), "the deleted guest has used no guess");

        success(logIn(mechanism, "guest000000000001", GENERATED));
        success(logIn(mechanism, "bob", phone));
        assertEquals(LIMITED, condition(logIn(mechanism, "bob", GENERATED)));
        assertEquals(
                LIMITED, condition(logIn(mechanism, "visitor", GENERATED)), "an operator has chosen this password");
        assertEquals(LIMITED, condition(logIn(mechanism, "a=b+c", "other")));
    }

    /** No command gives a linked account a chosen password, so this test writes the row itself. */
    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256"})
    void aChosenPasswordOfALinkedAccountWouldNotPassTheLimit(String mechanism) throws Exception {
        String chosen = "a long password that a person has chosen";
        done(staff.add("carol@trestle.test", chosen, false));
        done(staff.linked().create("bob@trestle.test", new IdentityLink("https://id.example", "bob")));
        assertThrows(ExecutionException.class, () -> done(staff.passwd("bob@trestle.test", chosen)));
        byte[] row = Objects.requireNonNull(tables.get("users", "carol@trestle.test"))
                .value();
        done(tables.commit(Change.of().put("users", "bob@trestle.test", row).build()));
        success(logIn(mechanism, "bob", chosen));
        assertEquals(50, guessesAtManyAccounts(mechanism));
        assertEquals(LIMITED, condition(logIn(mechanism, "bob", chosen)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256"})
    void aNewAccountOrPasswordWorksAtOnceButTheNetworkGainsNoGuesses(String mechanism) throws Exception {
        useUpGuesses(mechanism);
        done(staff.add("bob@trestle.test", "first", false));
        success(logIn(mechanism, "bob", "first"));
        assertEquals(40, guessesAtManyAccounts(mechanism));
        for (String reset : List.of("second", "second", "guess0")) {
            nanos.addAndGet(Duration.ofHours(1).toNanos());
            useUpGuesses(mechanism);
            done(staff.passwd("bob@trestle.test", reset));
            success(logIn(mechanism, "bob", reset));
        }
    }

    private void useUpGuesses(String mechanism) throws Exception {
        for (int i = 0; i <= 10; i++) {
            assertEquals(i < 10 ? WRONG : LIMITED, condition(logIn(mechanism, "bob", "guess" + i)));
        }
    }

    /** Tries one password at one account after another, and returns how often it was checked. */
    private int guessesAtManyAccounts(String mechanism) throws Exception {
        int checked = 0;
        while (checked < 100
                && condition(logIn(mechanism, "victim" + checked, "Winter2026")).equals(WRONG)) {
            checked++;
        }
        return checked;
    }

    private SaslStep logIn(String mechanism, String user, String password) throws Exception {
        return mechanism.endsWith("PLUS")
                ? scram(
                        Objects.requireNonNull(node.start(mechanism, node.offer("trestle.test", TLS))),
                        mechanism,
                        user,
                        password,
                        END_POINT)
                : attempt(node, mechanism, user, password, TLS);
    }

    private static <T> T done(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
}
