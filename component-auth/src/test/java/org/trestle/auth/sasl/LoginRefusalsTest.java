package org.trestle.auth.sasl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginFailureRateLimit;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.SaslStep.Challenge;
import org.trestle.auth.sasl.SaslStep.Failure;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKeys;

/** Tests what is reported to the peer and to the operator when a login fails. */
@Tag("slow")
final class LoginRefusalsTest extends MechanismsHarness {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "~alice~wrong | not-authorized",
                "~nobody~other | not-authorized",
                "a=b+c@trestle.test~alice~Pa,ss=wörd 1 | invalid-authzid",
                "alice~alice~Pa,ss=wörd 1 | invalid-authzid",
                "alice~Pa,ss=wörd 1 | malformed-request",
                "~alice~ | malformed-request",
                "~~password | malformed-request",
                "~alice~a~b | malformed-request",
                "alice | malformed-request",
                "~al@ice~password | malformed-request",
                "~~~ | malformed-request",
            })
    void plainFailsWithTheConditionsOfRfc6120(String message, String condition) throws Exception {
        assertEquals(condition, condition(plain(message.replace('~', '\0'))));
    }

    @Test
    void aFullQueueIsATemporaryFailure() throws Exception {
        try (KeyDerivation busy = new KeyDerivation(random, 1, 1)) {
            AttemptLimits many = new AttemptLimits(MANY, MANY, MANY, 1000);
            SaslMechanisms crowded = new AccountSaslMechanisms(
                    new AccountSaslMechanisms.Keys(accounts, busy, new ClusterKey(tables, random), null),
                    ClientCertificates.NONE,
                    new LoginRateLimiter(many, System::nanoTime),
                    random,
                    NoAnonymousLogins.settings(),
                    true);
            Queue<SaslStep> steps = new ConcurrentLinkedQueue<>(); // which other threads fill
            for (int i = 0; i < 200; i++) {
                SaslExchange exchange =
                        Objects.requireNonNull(crowded.start("PLAIN", crowded.offer("trestle.test", TLS)));
                exchange.respond("\0alice\0wrong".getBytes(StandardCharsets.UTF_8))
                        .thenAccept(steps::add);
            }
            assertTrue(steps.stream().anyMatch(step -> condition(step).equals("temporary-auth-failure")));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-512"})
    void onlyTheCorrectPasswordRevealsABlockedAccount(String name) throws Exception {
        accounts.enable("alice@trestle.test", false).toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertEquals("not-authorized", condition(attempt(mechanisms, name, "alice", "wrong", TLS)));
        assertEquals("account-disabled", condition(attempt(mechanisms, name, "alice", "Pa,ss=wörd 1", TLS)));
        ScramKeys keys = Objects.requireNonNull(accounts.keys("a=b+c@trestle.test"));
        Credentials ended = new Credentials() {
            @Override
            public @Nullable ScramKeys keys(String jid) {
                return null;
            }

            @Override
            public BlockedAccount blocked(String jid) {
                return new BlockedAccount(keys, BlockReason.EXPIRED);
            }
        };
        SaslMechanisms late = new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(ended, derivation, new ClusterKey(tables, random), null),
                ClientCertificates.NONE,
                new LoginRateLimiter(AttemptLimits.DEFAULT, System::nanoTime),
                random,
                NoAnonymousLogins.settings(),
                true);
        assertEquals("not-authorized", condition(attempt(late, name, "guest", "wrong", TLS)));
        assertEquals("credentials-expired", condition(attempt(late, name, "guest", "other", TLS)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256"})
    void theRateLimitAffectsOnlyTheGuessingAddress(String name) throws Exception {
        AttemptLimits few = new AttemptLimits(MANY, new LoginFailureRateLimit(2, Duration.ofDays(1)), MANY, 1000);
        SaslMechanisms limited = new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(accounts, derivation, new ClusterKey(tables, random), null),
                ClientCertificates.NONE,
                new LoginRateLimiter(few, System::nanoTime),
                random,
                NoAnonymousLogins.settings(),
                true);
        SaslConnectionProperties attacker = from("192.0.2.66");
        for (String user : List.of("alice", "nobody")) {
            for (int i = 0; i < 2; i++) {
                assertEquals("not-authorized", condition(attempt(limited, name, user, "wrong" + i, attacker)));
            }
            Failure locked = assertInstanceOf(Failure.class, attempt(limited, name, user, "Pa,ss=wörd 1", attacker));
            assertEquals("temporary-auth-failure", locked.condition());
            assertTrue(locked.last());
        }
        for (int i = 0; i < 5; i++) {
            success(attempt(limited, name, "alice", "Pa,ss=wörd 1", from("192.0.2.7")));
            success(attempt(limited, name, "a=b+c", "other", attacker));
        }
    }

    private static SaslConnectionProperties from(String address) throws Exception {
        return new SaslConnectionProperties(
                true, false, ChannelBindings.NONE, List.of(), InetAddress.getByName(address));
    }

    @Test
    void clientsCannotTellWhichAccountsExist() throws Exception {
        for (String name : List.of("SCRAM-SHA-512", "SCRAM-SHA-256", "SCRAM-SHA-1")) {
            List<String> known = conversation(name, "alice");
            List<String> unknown = conversation(name, "nobody");
            assertEquals(known.size(), unknown.size());
            for (int i = 0; i < known.size(); i++) {
                assertEquals(shape(known.get(i)), shape(unknown.get(i)));
            }
        }
        assertEquals(sentToPeer(plain("\0alice\0wrong")), sentToPeer(plain("\0nobody\0wrong")));
        assertEquals(sentToPeer(plain("bob@trestle.test\0alice\0x")), sentToPeer(plain("bob@trestle.test\0nobody\0x")));
    }

    /** Returns the part of the failure that is sent to the peer. */
    private static String sentToPeer(SaslStep step) {
        Failure failure = assertInstanceOf(Failure.class, step);
        return failure.condition() + ": " + failure.text();
    }

    /**
     * The log must distinguish a wrong password from an unknown account, and must not blame the password for an
     * unsuitable mechanism.
     */
    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256"})
    void theOperatorLearnsTheTrueCause(String name) throws Exception {
        assertEquals(
                new Failure(LoginRefusal.WRONG_PASSWORD, LoginRefusal.WRONG_PASSWORD.peerText(), "alice@trestle.test"),
                attempt(mechanisms, name, "Alice", "wrong", TLS));
        assertEquals(
                new Failure(LoginRefusal.NO_ACCOUNT, LoginRefusal.WRONG_PASSWORD.peerText(), "nobody@trestle.test"),
                attempt(mechanisms, name, "nobody", "wrong", TLS));
    }

    /**
     * Clients try the mechanisms until one works, so a mechanism that they cannot use says nothing about their
     * password.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "SCRAM-SHA-512-PLUS | p=tls-unique,,n=alice,r=abcdef",
                "SCRAM-SHA-1-PLUS | n,,n=alice,r=abcdef",
                "SCRAM-SHA-256 | y,,n=alice,r=abcdef",
                "SCRAM-SHA-256 | nonsense",
                "PLAIN | nonsense",
            })
    void aNegotiationFailureIsNotAFailedLogin(String name, String first) throws Exception {
        Failure failure = assertInstanceOf(Failure.class, step(start(name, TLS), first));
        assertFalse(failure.cause().isFailedLogin(), failure.toString());
        assertTrue(assertInstanceOf(Failure.class, attempt(mechanisms, "PLAIN", "alice", "wrong", TLS))
                .cause()
                .isFailedLogin());
    }

    private List<String> conversation(String name, String user) throws Exception {
        SaslExchange exchange = start(name, TLS);
        Challenge first = assertInstanceOf(Challenge.class, step(exchange, "n,,n=" + user + ",r=abcdef"));
        String challenge = new String(first.data(), StandardCharsets.UTF_8);
        String nonce = challenge.substring(2, challenge.indexOf(','));
        SaslStep last = step(
                exchange,
                "c=biws,r=" + nonce + ",p="
                        + Base64.getEncoder()
                                .encodeToString(new byte[name.endsWith("-1") ? 20 : name.endsWith("256") ? 32 : 64]));
        return List.of(challenge, sentToPeer(last));
    }

    /** Returns the text without its random parts. */
    private static String shape(String text) {
        return text.replaceAll("r=[^,]{38},", "r=NONCE,").replaceAll("s=[A-Za-z0-9+/]{22}==", "s=SALT");
    }
}
