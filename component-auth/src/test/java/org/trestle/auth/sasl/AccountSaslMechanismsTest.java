package org.trestle.auth.sasl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.ongres.scram.common.StringPreparation;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginFailureRateLimit;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.SaslStep.Challenge;
import org.trestle.auth.sasl.SaslStep.Failure;
import org.trestle.auth.sasl.SaslStep.Success;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.prep.CredentialNormalizer;

/** Tests which mechanisms are offered, and who can authenticate with them. */
@Tag("slow")
final class AccountSaslMechanismsTest extends MechanismsHarness {
    @Test
    void offersTheStrongestFirstAndPlainOnlyOnSafeChannels() {
        List<String> scram = List.of("SCRAM-SHA-512", "SCRAM-SHA-256", "SCRAM-SHA-1");
        List<String> withPlain = List.of("SCRAM-SHA-512", "SCRAM-SHA-256", "SCRAM-SHA-1", "PLAIN");
        assertEquals(
                List.of(
                        "SCRAM-SHA-512-PLUS",
                        "SCRAM-SHA-256-PLUS",
                        "SCRAM-SHA-1-PLUS",
                        "SCRAM-SHA-512",
                        "SCRAM-SHA-256",
                        "SCRAM-SHA-1",
                        "PLAIN"),
                offered(TLS));
        assertEquals(withPlain, offered(TLS_WITHOUT_BINDING));
        assertEquals(scram, offered(OPEN));
        assertEquals(withPlain, offered(LOOPBACK));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "plain", "PLAIN", "SCRAM-SHA-1-PLUS", "SCRAM-SHA-384", "ANONYMOUS", "EXTERNAL"})
    void startsOnlyWhatItOffers(String name) {
        assertNull(mechanisms.start(name, mechanisms.offer("trestle.test", OPEN)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SCRAM-SHA-512-PLUS",
                "SCRAM-SHA-256-PLUS",
                "SCRAM-SHA-1-PLUS",
                "SCRAM-SHA-512",
                "SCRAM-SHA-256",
                "SCRAM-SHA-1"
            })
    void anotherImplementationLogsIn(String name) throws Exception {
        SaslConnectionProperties channel = name.endsWith("PLUS") ? TLS : TLS_WITHOUT_BINDING;
        assertEquals(
                "alice",
                success(scram(name, "alice", "Pa,ss=wörd 1", channel, END_POINT))
                        .username());
        assertEquals(
                "alice",
                success(scram(name, "Alice", "Pa,ss=wörd 1", channel, END_POINT))
                        .username());
        assertEquals(
                "a=b+c",
                success(scram(name, "a=b+c", "other", channel, END_POINT)).username());
        assertEquals("not-authorized", condition(scram(name, "alice", "pa,ss=wörd 1", channel, END_POINT)));
        assertEquals("not-authorized", condition(scram(name, "nobody", "other", channel, END_POINT)));
    }

    @Test
    void aManInTheMiddleCertificateIsDetected() throws Exception {
        byte[] another = {1, 1, 1, 1};
        assertEquals("not-authorized", condition(scram("SCRAM-SHA-256-PLUS", "alice", "Pa,ss=wörd 1", TLS, another)));
    }

    @Test
    void bindsToTheTlsExporterWhereAvailable() throws Exception {
        for (String name : List.of("SCRAM-SHA-512-PLUS", "SCRAM-SHA-1-PLUS")) {
            success(scram(name, "alice", "Pa,ss=wörd 1", TLS_WITH_EXPORTER, EXPORTED));
            success(scram(name, "alice", "Pa,ss=wörd 1", TLS_WITH_EXPORTER, END_POINT));
            assertEquals("not-authorized", condition(scram(name, "alice", "Pa,ss=wörd 1", TLS, EXPORTED)));
        }
    }

    @Test
    void theChallengeCarriesTheHashOfWhatWasOffered() throws Exception {
        Challenge first =
                assertInstanceOf(Challenge.class, step(start("SCRAM-SHA-1", TLS_WITH_EXPORTER), "n,,n=alice,r=abcdef"));
        String offered = "PLAIN\u001eSCRAM-SHA-1\u001eSCRAM-SHA-1-PLUS\u001eSCRAM-SHA-256\u001eSCRAM-SHA-256-PLUS"
                + "\u001eSCRAM-SHA-512\u001eSCRAM-SHA-512-PLUS\u001ftls-exporter\u001etls-server-end-point";
        byte[] hash = MessageDigest.getInstance("SHA-1").digest(offered.getBytes(StandardCharsets.US_ASCII));
        String challenge = new String(first.data(), StandardCharsets.US_ASCII);
        assertTrue(challenge.endsWith(",h=" + Base64.getEncoder().encodeToString(hash)), challenge);
    }

    @Test
    void aShortenedListOfMechanismsIsNoticed() throws Exception {
        SaslExchange exchange = start("SCRAM-SHA-256", TLS);
        assertEquals("not-authorized", condition(step(exchange, "y,,n=alice,r=abcdef")));
        assertInstanceOf(Challenge.class, step(start("SCRAM-SHA-256", TLS), "n,,n=alice,r=abcdef"));
        assertInstanceOf(Challenge.class, step(start("SCRAM-SHA-256", TLS_WITHOUT_BINDING), "y,,n=alice,r=abcdef"));
    }

    @Test
    void anEmptyFirstResponseAsksForTheEmptyChallenge() throws Exception {
        SaslExchange exchange = start("SCRAM-SHA-1", TLS);
        assertEquals(0, assertInstanceOf(Challenge.class, step(exchange, "")).data().length);
        assertInstanceOf(Challenge.class, step(exchange, "n,,n=alice,r=abcdef"));
        SaslExchange twice = start("SCRAM-SHA-1", TLS);
        step(twice, "");
        assertEquals("malformed-request", condition(step(twice, "")));
        SaslExchange plain = start("PLAIN", TLS);
        assertEquals(0, assertInstanceOf(Challenge.class, step(plain, "")).data().length);
        assertInstanceOf(Success.class, step(plain, "\0alice\0Pa,ss=wörd 1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-256", "PLAIN"})
    void anExchangeCompletesOnlyOnce(String name) throws Exception {
        SaslExchange exchange = start(name, TLS);
        assertEquals("malformed-request", condition(step(exchange, "nonsense")));
        assertEquals("malformed-request", condition(step(exchange, "n,,n=alice,r=abcdef")));
        assertEquals("malformed-request", condition(step(exchange, "\0alice\0Pa,ss=wörd 1")));
    }

    @Test
    void plainLogsIn() throws Exception {
        assertEquals("alice", success(plain("\0alice\0Pa,ss=wörd 1")).username());
        assertEquals(
                "alice",
                success(plain("alice@trestle.test\0ALICE\0Pa,ss=wörd 1")).username());
        assertEquals(0, success(plain("\0alice\0Pa,ss=wörd 1")).data().length);
        assertInstanceOf(Success.class, step(start("PLAIN", LOOPBACK), "\0alice\0Pa,ss=wörd 1"));
    }

    /**
     * A superscript 2, a micro sign, a fraction, an ellipsis, a trademark sign, full-width letters, an unusual space,
     * and an emoji with its variation selector.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "5 m\u00b2 Garten",
                "\u00b5\u00bd\u2026\u2122\u00aa",
                "\uff50\uff41\uff53\uff53",
                "a\u00a0b\u00b2",
                "\u2764\ufe0f",
                "\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645"
            })
    void bothNormalizationsOfAPasswordAreAccepted(String password) throws Exception {
        accounts.add("odd@trestle.test", password, false).toCompletableFuture().get(60, TimeUnit.SECONDS);
        String folded = new String(StringPreparation.SASL_PREPARATION.normalize(password.toCharArray()));
        assertNotEquals(folded, password);
        for (String typed : List.of(password, folded)) {
            success(plain("\0odd\0" + typed));
            assertEquals("not-authorized", condition(plain("\0alice\0" + typed)));
            for (String name : List.of("SCRAM-SHA-512", "SCRAM-SHA-256", "SCRAM-SHA-1-PLUS")) {
                // A client that follows RFC 5802 sends the second form; one that follows RFC 8265 sends the first.
                success(scram(start(name, TLS), name, "odd", CredentialNormalizer.password(typed), END_POINT, false));
                assertEquals("not-authorized", condition(scram(name, "odd", typed + typed, TLS, END_POINT)));
            }
        }
    }

    @Test
    void aPlainLoginCreatesMissingAlternateKeys() throws Exception {
        ScramKeys both = derivation.derive("5 m\u00b2");
        ScramKeys older = new ScramKeys(both.sha1(), both.sha256(), both.sha512());
        CompletableFuture<String> asked = new CompletableFuture<>();
        Credentials credentials = new Credentials() {
            @Override
            public ScramKeys keys(String jid) {
                return older;
            }

            @Override
            public void addMissingKeys(String jid, String password) {
                asked.complete(jid + " " + password);
            }
        };
        SaslMechanisms withOlder = new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(credentials, derivation, new ClusterKey(tables, random), null),
                ClientCertificates.NONE,
                new LoginRateLimiter(AttemptLimits.DEFAULT, System::nanoTime),
                random,
                NoAnonymousLogins.settings(),
                true);
        for (String password : List.of("wrong", "5 m\u00b2")) {
            assertFalse(asked.isDone());
            SaslExchange plain = Objects.requireNonNull(withOlder.start("PLAIN", withOlder.offer("trestle.test", TLS)));
            step(plain, "\0alice\0" + password);
        }
        assertEquals("alice@trestle.test 5 m\u00b2", asked.get(60, TimeUnit.SECONDS));
    }

    @Test
    void theDowngradeProtectionAndItsHintCanBeTurnedOff() throws Exception {
        SaslMechanisms unprotected = new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(accounts, derivation, new ClusterKey(tables, random), null),
                ClientCertificates.NONE,
                new LoginRateLimiter(AttemptLimits.DEFAULT, System::nanoTime),
                random,
                new AccountSaslMechanisms.Anonymous(
                        domain -> false, new AnonymousLoginLimiter(AnonymousLoginLimiter.Limits.DEFAULT, () -> 0)),
                false);
        assertDowngradeProtection(true, mechanisms);
        assertDowngradeProtection(false, unprotected);
    }

    private void assertDowngradeProtection(boolean expected, SaslMechanisms server) throws Exception {
        SaslExchange scram = Objects.requireNonNull(server.start("SCRAM-SHA-1", server.offer("trestle.test", TLS)));
        SaslStep.Challenge first = (SaslStep.Challenge) step(scram, "n,,n=alice,r=nonce");
        assertEquals(expected, new String(first.data(), StandardCharsets.US_ASCII).contains(",h="));
        assertEquals(expected, scram.abandoned().text().contains("trestle.clients.scram-downgrade-protection"));
        assertEquals("alice@trestle.test", scram.abandoned().account());
    }

    @Test
    void anonymousLoginWorksWhereItIsAllowed() throws Exception {
        SaslMechanisms open = new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(accounts, derivation, new ClusterKey(tables, random), null),
                ClientCertificates.NONE,
                new LoginRateLimiter(AttemptLimits.DEFAULT, System::nanoTime),
                random,
                new AccountSaslMechanisms.Anonymous(
                        "open.test"::equals,
                        new AnonymousLoginLimiter(
                                new AnonymousLoginLimiter.Limits(
                                        MANY, new LoginFailureRateLimit(10, Duration.ofHours(1))),
                                () -> 0)),
                true);
        assertNull(open.start("ANONYMOUS", open.offer("trestle.test", TLS)));
        SaslOffer offer = open.offer("open.test", TLS);
        assertEquals("ANONYMOUS", offer.mechanisms().get(offer.mechanisms().size() - 1));
        Set<String> names = new HashSet<>();
        for (int i = 0; i < 10; i++) {
            SaslExchange exchange = Objects.requireNonNull(open.start("ANONYMOUS", offer));
            Success success = assertInstanceOf(
                    Success.class, exchange.begin().toCompletableFuture().get(60, TimeUnit.SECONDS));
            assertTrue(success.username().matches("[0-9a-f]{8}-.*"), success.username());
            assertTrue(accounts.isAnonymous(success.username() + "@open.test"));
            names.add(success.username());
        }
        assertEquals(10, names.size());
        SaslExchange exchange = Objects.requireNonNull(open.start("ANONYMOUS", offer));
        Failure tooMany = assertInstanceOf(
                Failure.class, exchange.begin().toCompletableFuture().get(60, TimeUnit.SECONDS));
        assertEquals("temporary-auth-failure", tooMany.condition());
        assertTrue(tooMany.text().contains("try again in a moment"), tooMany.text());
    }

    @Test
    void randomOctetsNeverThrowAndNeverLogIn() throws Exception {
        Random seeded = new Random(62);
        for (int i = 0; i < 5000; i++) {
            byte[] octets = new byte[seeded.nextInt(64)];
            seeded.nextBytes(octets);
            for (String name : offered(TLS)) {
                SaslStep step =
                        start(name, TLS).respond(octets).toCompletableFuture().get(60, TimeUnit.SECONDS);
                assertFalse(step instanceof Success);
            }
        }
        byte[] huge = new byte[1 << 20];
        assertEquals("malformed-request", condition(now(start("PLAIN", TLS), huge)));
        assertEquals("malformed-request", condition(now(start("SCRAM-SHA-1", TLS), huge)));
    }
}
