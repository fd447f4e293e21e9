package org.trestle.turn.credentials;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.trestle.turn.relay.RelayCredentials;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.PasswordAlgorithm;

final class SnapshotCredentialLookupTest {
    private static final String REALM = "trestle";
    private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000);
    private static final TurnRestSharedSecret ONE = new TurnRestSharedSecret(1, "the first key of all", NOW, null);
    private static final TurnRestSharedSecret TWO = new TurnRestSharedSecret(2, "the second key of all", NOW, null);

    private CredentialSnapshot snapshot = CredentialSnapshot.EMPTY;
    private Instant now = NOW;
    private final SnapshotCredentialLookup credentials =
            new SnapshotCredentialLookup(() -> snapshot, RevokedLogins.NONE, REALM, () -> now.toEpochMilli());

    private RelayCredentials.LookupResult ask(String username) {
        return credentials.byName(username.getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] key(RelayCredentials.Key key) {
        return Objects.requireNonNull(key.bytes(PasswordAlgorithm.MD5));
    }

    private static byte[] key(String username, String password) {
        return LongTermKey.of(PasswordAlgorithm.MD5, username, REALM, password);
    }

    @Test
    void aStaticUserByNameAndByHash() {
        snapshot = CredentialSnapshot.of(List.of(new StaticUser("bench", "secret")));
        for (RelayCredentials.LookupResult answer :
                List.of(ask("bench"), credentials.byHash(LongTermKey.userHash("bench", REALM)))) {
            RelayCredentials.KnownUser known = assertInstanceOf(RelayCredentials.KnownUser.class, answer);
            assertEquals("bench", known.account());
            assertArrayEquals(key("bench", "secret"), key(known.keys().get(0)));
            assertEquals("static user", known.keys().get(0).label());
        }
        snapshot = CredentialSnapshot.EMPTY;
        assertInstanceOf(RelayCredentials.UnknownUser.class, credentials.byHash(LongTermKey.userHash("bench", REALM)));
    }

    @Test
    void aTimeLimitedNameHasAKeyPerEpochAndMapsToOneAccount() {
        snapshot = new CredentialSnapshot(Map.of(), List.of(ONE.retired(NOW), TWO), Map.of());
        IssuedCredentials issued =
                Objects.requireNonNull(snapshot.issue("alice@example.com", Duration.ofHours(1), NOW));
        RelayCredentials.KnownUser known = assertInstanceOf(RelayCredentials.KnownUser.class, ask(issued.username()));
        assertEquals("alice@example.com", known.account());
        assertEquals(1, known.keys().size());
        assertEquals("epoch 2", known.keys().get(0).label());
        assertArrayEquals(
                key(issued.username(), issued.password()), key(known.keys().get(0)));
        RelayCredentials.RetiredKey retired = known.retired().get(0);
        assertEquals(RelayRefusal.RETIRED_KEY, retired.reason());
        assertTrue(retired.detail().contains("epoch 1, which is retired"), retired.detail());
    }

    @Test
    void expiredCredentialsAreUnknownWithAReason() {
        snapshot = new CredentialSnapshot(Map.of(), List.of(TWO), Map.of());
        IssuedCredentials issued = Objects.requireNonNull(snapshot.issue("alice", Duration.ofHours(1), NOW));
        now = issued.expires().plusSeconds(94);
        RelayCredentials.RetiredKey late = retired(issued);
        assertEquals(RelayRefusal.CLOCK_OFF, late.reason());
        assertTrue(late.detail().contains("off by 94 s"), late.detail());
        assertArrayEquals(key(issued.username(), issued.password()), key(late.key()));
        now = issued.expires().plusSeconds(10_800);
        late = retired(issued);
        assertEquals(RelayRefusal.EXPIRED, late.reason());
        assertTrue(late.detail().startsWith("expired 3 h ago"), late.detail());
    }

    /**
     * Returns the only retired key of a username that has no valid key. A request that does not match it gets "wrong
     * password".
     */
    private RelayCredentials.RetiredKey retired(IssuedCredentials issued) {
        RelayCredentials.UnknownUser unknown =
                assertInstanceOf(RelayCredentials.UnknownUser.class, ask(issued.username()));
        assertEquals(RelayRefusal.WRONG_PASSWORD, unknown.reason());
        return unknown.retired().get(0);
    }

    @Test
    void arbitraryBytesAreAcceptedAsAUsername() {
        snapshot = new CredentialSnapshot(Map.of(), List.of(TWO), Map.of());
        RelayCredentials.LookupResult answer = credentials.byName(new byte[] {(byte) 0xff, 0, '%', 'n', '\n'});
        assertEquals(
                RelayRefusal.UNKNOWN_USER,
                assertInstanceOf(RelayCredentials.UnknownUser.class, answer).reason());
    }
}
