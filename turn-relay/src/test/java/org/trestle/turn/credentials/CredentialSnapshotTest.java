package org.trestle.turn.credentials;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CredentialSnapshotTest {
    private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000);
    private static final Instant LONG_AGO = NOW.minus(Duration.ofDays(30));
    private static final TurnRestSharedSecret SIX = new TurnRestSharedSecret(6, "the sixth key", LONG_AGO, null);
    private static final TurnRestSharedSecret SEVEN = new TurnRestSharedSecret(7, "the seventh key", LONG_AGO, null);

    private static CredentialSnapshot keys(TurnRestSharedSecret... keys) {
        return new CredentialSnapshot(Map.of(), List.of(keys), Map.of());
    }

    private static IssuedCredentials issue(TurnRestSharedSecret key, Duration lifetime) {
        return Objects.requireNonNull(keys(key).issue("alice@example.com", lifetime, NOW));
    }

    private static PasswordCandidate fitting(CredentialSnapshot snapshot, IssuedCredentials issued, Instant when) {
        return snapshot.candidates(issued.username(), when).stream()
                .filter(candidate -> candidate.password().equals(issued.password()))
                .findFirst()
                .orElseThrow();
    }

    private static CredentialRefusal refusal(CredentialSnapshot snapshot, IssuedCredentials issued, Instant when) {
        return Objects.requireNonNull(fitting(snapshot, issued, when).refusal());
    }

    @Test
    void thePasswordFollowsTheTurnRestApiScheme() {
        // printf 1433895918:alice | openssl dgst -sha1 -hmac north -binary | base64
        assertEquals("RqMvcGPYTJMGThVLSi4amT4zFtI=", TimeLimitedUsername.password("north", "1433895918:alice"));
    }

    @Test
    void aStaticUserHasOnePassword() {
        CredentialSnapshot snapshot = CredentialSnapshot.of(List.of(new StaticUser("bench", "secret")));
        assertEquals(List.of(new PasswordCandidate("secret", null, 0)), snapshot.candidates("bench", NOW));
        assertEquals(
                CredentialRefusalCause.WRONG_PASSWORD,
                snapshot.mismatch("bench", NOW).cause());
        assertTrue(snapshot.candidates("other", NOW).isEmpty());
        assertEquals(
                CredentialRefusalCause.UNKNOWN_USER,
                snapshot.mismatch("other", NOW).cause());
    }

    @Test
    void aUserIsFoundByTheFormOfTheNameThatClientsSend() {
        CredentialSnapshot snapshot = CredentialSnapshot.of(List.of(new StaticUser("Jose\u0301\u00a0A", "secret")));
        assertEquals(List.of(new PasswordCandidate("secret", null, 0)), snapshot.candidates("Jos\u00e9 A", NOW));
    }

    @Test
    void aNameThatLooksTimeLimitedCanBeAStaticUser() {
        CredentialSnapshot snapshot = CredentialSnapshot.of(List.of(new StaticUser("1:x", "secret")));
        assertEquals(List.of(new PasswordCandidate("secret", null, 0)), snapshot.candidates("1:x", NOW));
    }

    @Test
    void credentialsOfBothValidKeysAreAccepted() {
        CredentialSnapshot snapshot = keys(SIX, SEVEN);
        IssuedCredentials old = issue(SIX, Duration.ofHours(1));
        assertNull(fitting(snapshot, old, NOW).refusal());
        IssuedCredentials fresh = Objects.requireNonNull(snapshot.issue("bob@example.com", Duration.ofHours(1), NOW));
        assertEquals(7, fresh.epoch());
        assertEquals("1800003600:bob@example.com", fresh.username());
        assertNull(fitting(snapshot, fresh, NOW).refusal());
    }

    @Test
    void aRetiredKeyIsNamed() {
        CredentialSnapshot snapshot = keys(SIX.retired(NOW), SEVEN);
        CredentialRefusal refusal = refusal(snapshot, issue(SIX, Duration.ofHours(1)), NOW);
        assertEquals(CredentialRefusalCause.OLD_KEY, refusal.cause());
        assertTrue((refusal.message()).contains("epoch 6, which is retired"));
        assertFalse((refusal.message()).contains("sixth"));
    }

    @Test
    void expiredLongAgo() {
        IssuedCredentials issued = issue(SEVEN, Duration.ofHours(1));
        CredentialRefusal refusal = refusal(keys(SEVEN), issued, NOW.plus(Duration.ofHours(4)));
        assertEquals(CredentialRefusalCause.EXPIRED, refusal.cause());
        assertTrue((refusal.message()).contains("expired 3 h ago"));
    }

    @Test
    void validUntilTheLastSecond() {
        IssuedCredentials issued = issue(SEVEN, Duration.ofHours(1));
        assertNull(fitting(keys(SEVEN), issued, issued.expires()).refusal());
        assertEquals(
                CredentialRefusalCause.EXPIRED,
                refusal(keys(SEVEN), issued, issued.expires().plusSeconds(600)).cause());
    }

    @Test
    void recentExpiryIsReportedAsClockSkew() {
        IssuedCredentials issued = issue(SEVEN, Duration.ZERO);
        CredentialRefusal refusal = refusal(keys(SEVEN), issued, NOW.plusSeconds(94));
        assertEquals(CredentialRefusalCause.CLOCK_OFF, refusal.cause());
        assertTrue((refusal.message()).contains("off by 94 s"));
    }

    private static CredentialSnapshot revoked(long generation, int upToEpoch, TurnRestSharedSecret... keys) {
        return new CredentialSnapshot(
                Map.of(), List.of(keys), Map.of("alice@example.com", new Revocation(generation, upToEpoch)));
    }

    /** Creates credentials as an external program would that has the key and knows the formula. */
    private static IssuedCredentials external(TurnRestSharedSecret key, String username) {
        return new IssuedCredentials(username, TimeLimitedUsername.password(key.secret(), username), NOW, key.epoch());
    }

    @Test
    void aRevokedUserNeedsNewCredentialsAndGetsThemInTheSameSecond() {
        Duration lifetime = Duration.ofHours(1);
        CredentialSnapshot snapshot = revoked(3, 7, SEVEN);
        IssuedCredentials before = issue(SEVEN, lifetime);
        assertEquals(
                CredentialRefusalCause.REVOKED, refusal(snapshot, before, NOW).cause());
        IssuedCredentials after = Objects.requireNonNull(snapshot.issue("alice@example.com", lifetime, NOW));
        assertEquals("1800003600;3:alice@example.com", after.username());
        assertNull(fitting(snapshot, after, NOW).refusal());
        CredentialSnapshot again = revoked(8, 7, SEVEN);
        assertEquals(CredentialRefusalCause.REVOKED, refusal(again, after, NOW).cause());
    }

    @Test
    void revocationAppliesRegardlessOfExpiry() {
        CredentialSnapshot snapshot = revoked(3, 7, SIX, SEVEN);
        IssuedCredentials tenYears = external(SIX, "2115360000:alice@example.com");
        assertEquals(
                CredentialRefusalCause.REVOKED,
                refusal(snapshot, tenYears, NOW.plus(Duration.ofDays(3000))).cause());
        assertNull(fitting(snapshot, external(SEVEN, "2115360000:bob@example.com"), NOW)
                .refusal());
    }

    @Test
    void externalIssuerNeedsTheGenerationOrANewerKeyAfterRevocation() {
        TurnRestSharedSecret eight = new TurnRestSharedSecret(8, "the eighth key", NOW, null);
        CredentialSnapshot snapshot = revoked(3, 7, SEVEN, eight);
        assertNull(fitting(snapshot, external(SEVEN, "1800003600;3:alice@example.com"), NOW)
                .refusal());
        assertNull(fitting(snapshot, external(eight, "1800003600:alice@example.com"), NOW)
                .refusal());
        assertEquals(
                CredentialRefusalCause.REVOKED,
                refusal(snapshot, external(SEVEN, "1800003600:alice@example.com"), NOW)
                        .cause());
    }

    @Test
    void aSemicolonInANameIsPartOfTheName() {
        TimeLimitedUsername name = Objects.requireNonNull(TimeLimitedUsername.parse("1800003600:alice;9"));
        assertEquals("alice;9", name.name());
        assertEquals(0, name.generation());
        for (String none : List.of("1800003600;:alice", "1800003600;x:alice", "1800003600;3", ";3:alice")) {
            assertNull(TimeLimitedUsername.parse(none), none);
        }
    }

    @Test
    void wrongPasswordForATimeLimitedUsername() {
        CredentialRefusal refusal = keys(SIX.retired(NOW), SEVEN).mismatch("1800003600:alice", NOW);
        assertEquals(CredentialRefusalCause.WRONG_PASSWORD, refusal.cause());
        assertTrue((refusal.message()).contains("epochs 7, 6 retired"));
        assertTrue((keys().mismatch("1800003600:alice", NOW).message()).contains("no shared key"));
    }

    @Test
    void aTimeLimitedNameNeedsAnExpiry() {
        assertNull(TimeLimitedUsername.parse("room:12"));
        assertNull(TimeLimitedUsername.parse("3cx"));
        assertNull(TimeLimitedUsername.parse(":alice"));
        assertNull(TimeLimitedUsername.parse("9999999999999:alice"));
        assertNull(TimeLimitedUsername.parse("-1:alice"));
        assertEquals(
                new TimeLimitedUsername(Instant.ofEpochSecond(1800003600), 0, ""),
                TimeLimitedUsername.parse("1800003600"));
    }

    @Test
    void nothingPrintsSecrets() {
        CredentialSnapshot snapshot =
                new CredentialSnapshot(Map.of("bench", new StaticUser("bench", "hidden")), List.of(SEVEN), Map.of());
        IssuedCredentials issued = issue(SEVEN, Duration.ofHours(1));
        String shown = snapshot + " " + snapshot.users() + " " + issued + snapshot.candidates("bench", NOW);
        assertFalse(shown.contains("hidden"));
        assertFalse(shown.contains("seventh"));
        assertFalse(shown.contains(issued.password()));
    }

    @ParameterizedTest
    @CsvSource({
        "1800003600:alice, alice",
        "alice:1800003600, alice",
        "alice:1800003600.25, alice",
        "alice:1800003600:phone, alice",
        "@alice:example.com:1800003600, @alice:example.com",
        "1800003600:1900003600, 1900003600",
        "1800003600, ''",
        "1800003600:, ''",
        ":1800003600, ''",
        "1800003600.25, ''",
        "1800003600_alice, ''"
    })
    void theFormsOfOtherIssuersHaveANameAndExpire(String username, String name) {
        Instant expiry = Instant.ofEpochSecond(1800003600);
        assertEquals(new TimeLimitedUsername(expiry, 0, name), TimeLimitedUsername.parse(username));
        assertNull(keys(SEVEN).candidates(username, expiry).get(0).refusal());
        assertEquals(
                CredentialRefusalCause.EXPIRED,
                refusal(keys(SEVEN), external(SEVEN, username), expiry.plusSeconds(3600))
                        .cause());
    }
}
