package org.trestle.feature.turn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Proxy;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.relay.TestRelays;
import org.trestle.runtime.relay.TurnConfig.PortRange;
import org.trestle.turn.credentials.CredentialRefusalCause;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.turn.credentials.PasswordCandidate;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;

final class ReplicatedTurnCredentialStoreTest {
    private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000);
    private static final Duration LONG = Duration.ofDays(365);

    private final LocalTables rows = new LocalTables();
    private final ReplicatedTurnCredentialStore tables = new ReplicatedTurnCredentialStore(rows, new SecureRandom());
    private final ReplicatedTurnCredentialStore elsewhere = new ReplicatedTurnCredentialStore(rows, new SecureRandom());

    private static <T> T done(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static String refusal(CompletionStage<?> stage) {
        return String.valueOf(assertThrows(CompletionException.class, () -> done(stage))
                .getCause()
                .getMessage());
    }

    /** Returns "accepted" or the cause of the refusal, as a relay would decide. */
    private static Object verdict(CredentialSnapshot snapshot, IssuedCredentials issued, Instant when) {
        for (PasswordCandidate candidate : snapshot.candidates(issued.username(), when)) {
            if (candidate.password().equals(issued.password())) {
                return candidate.refusal() == null
                        ? "accepted"
                        : candidate.refusal().cause();
            }
        }
        return snapshot.mismatch(issued.username(), when).cause();
    }

    @Test
    void everyNodeAcceptsTheSameCredentials() {
        done(tables.user(new StaticUser("bench", "secret")));
        done(tables.ensureKey(NOW));
        done(elsewhere.ensureKey(NOW));
        IssuedCredentials issued = present(tables.credentials().issue("alice@example.com", tables.lifetime(), NOW));
        assertEquals("accepted", verdict(elsewhere.credentials(), issued, NOW));
        assertEquals(1, elsewhere.credentials().users().size());
        done(elsewhere.removeUser("bench"));
        assertTrue(tables.credentials().users().isEmpty());
        assertTrue(refusal(tables.removeUser("bench")).contains("turn credentials list"));
    }

    @Test
    void aUserIsRemovedHoweverTheNameIsTyped() {
        done(tables.user(new StaticUser("jose\u0301", "secret")));
        assertTrue(elsewhere.credentials().users().containsKey("jos\u00e9"));
        done(elsewhere.removeUser("jose\u0301"));
        assertTrue(tables.credentials().users().isEmpty());
    }

    private static <T> T present(@org.jspecify.annotations.Nullable T value) {
        assertNotNull(value);
        return value;
    }

    @Test
    void rotationKeepsOldCredentialsAndRetirementInvalidatesThem() {
        done(tables.ensureKey(NOW));
        IssuedCredentials old = present(tables.credentials().issue("alice", tables.lifetime(), NOW));
        TurnRestSharedSecret fresh = done(tables.rotate(null, NOW));
        assertEquals(2, fresh.epoch());
        IssuedCredentials issued = present(elsewhere.credentials().issue("alice", tables.lifetime(), NOW));
        assertEquals(2, issued.epoch());
        assertEquals("accepted", verdict(elsewhere.credentials(), old, NOW));
        assertEquals("accepted", verdict(elsewhere.credentials(), issued, NOW));
        done(tables.retire(1, NOW));
        assertEquals(CredentialRefusalCause.OLD_KEY, verdict(elsewhere.credentials(), old, NOW));
        assertEquals("accepted", verdict(elsewhere.credentials(), issued, NOW));
        assertTrue(refusal(tables.retire(2, NOW)).contains("turn credentials rotate"));
        assertTrue(refusal(tables.retire(9, NOW)).contains("no key with epoch 9"));
    }

    @Test
    void keysAreBoundedAndTheOldestRetiredOneGoesFirst() {
        for (int i = 1; i <= CredentialSnapshot.MAX_KEYS; i++) {
            assertEquals(i, done(tables.rotate(null, NOW)).epoch());
        }
        assertTrue(refusal(tables.rotate(null, NOW)).contains("turn credentials retire 1"));
        done(tables.retire(1, NOW));
        done(tables.retire(3, NOW));
        assertEquals(9, done(tables.rotate(null, NOW)).epoch());
        List<Integer> epochs = tables.credentials().keys().stream()
                .map(TurnRestSharedSecret::epoch)
                .toList();
        assertEquals(List.of(9, 8, 7, 6, 5, 4, 3, 2), epochs);
    }

    @Test
    void suppliedKeyIsAcceptedOnlyOnce() {
        TurnRestSharedSecret theirs = done(tables.rotate("a key of somebody else", NOW));
        assertEquals("a key of somebody else", theirs.secret());
        assertTrue(refusal(tables.rotate("a key of somebody else", NOW)).contains("already exists"));
        assertFalse(theirs.toString().contains("somebody"));
        assertNotEquals(
                done(tables.rotate(null, NOW)).secret(),
                done(tables.rotate(null, NOW)).secret());
    }

    @Test
    void aRevokedUserIsRefusedUntilNewCredentials() {
        done(tables.ensureKey(NOW));
        IssuedCredentials before = present(tables.credentials().issue("alice", Duration.ofDays(365), NOW));
        done(tables.lifetime(Duration.ofMinutes(1)));
        done(tables.revoke("alice"));
        assertEquals(CredentialRefusalCause.REVOKED, verdict(elsewhere.credentials(), before, NOW));
        IssuedCredentials after = present(elsewhere.credentials().issue("alice", tables.lifetime(), NOW));
        assertEquals("accepted", verdict(tables.credentials(), after, NOW));
        done(elsewhere.revoke("alice"));
        assertEquals(CredentialRefusalCause.REVOKED, verdict(tables.credentials(), after, NOW));
        assertEquals(
                "accepted",
                verdict(tables.credentials(), present(tables.credentials().issue("alice", LONG, NOW)), NOW));
    }

    @Test
    void aRevocationIsDroppedWhenTheLastAffectedKeyIsRetired() {
        done(tables.ensureKey(NOW));
        assertTrue(refusal(new ReplicatedTurnCredentialStore(new LocalTables(), new SecureRandom()).revoke("alice"))
                .contains("no key yet"));
        done(tables.revoke("alice"));
        done(tables.rotate(null, NOW));
        IssuedCredentials made = present(tables.credentials().issue("alice", LONG, NOW));
        done(tables.revoke("bob"));
        assertEquals(Set.of("alice", "bob"), tables.credentials().revoked().keySet());
        done(tables.retire(1, NOW));
        assertEquals(Set.of("bob"), elsewhere.credentials().revoked().keySet());
        assertEquals("accepted", verdict(elsewhere.credentials(), made, NOW));
        IssuedCredentials plain = present(tables.credentials().issue("alice", LONG, NOW));
        done(tables.revoke("alice"));
        assertEquals(
                CredentialRefusalCause.REVOKED,
                verdict(elsewhere.credentials(), made, NOW),
                "a generation is never reused");
        assertEquals(CredentialRefusalCause.REVOKED, verdict(elsewhere.credentials(), plain, NOW));
    }

    @Test
    void concurrentRotationAndRevocationConflict() {
        done(tables.ensureKey(NOW));
        Runnable rotation = () -> done(elsewhere.rotate(null, NOW));
        Tables late = (Tables) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Tables.class}, (proxy, call, with) -> {
                    if (call.getName().equals("commit")) {
                        rotation.run();
                    }
                    return call.invoke(rows, with);
                });
        assertTrue(refusal(new ReplicatedTurnCredentialStore(late, new SecureRandom()).revoke("alice"))
                .contains("changed concurrently"));
        done(tables.revoke("alice"));
        assertEquals(2, present(tables.credentials().revoked().get("alice")).upToEpoch());
    }

    @Test
    void settingsAndRelaysAreShared() {
        assertNull(tables.realm());
        done(tables.realm("example.com"));
        done(tables.lifetime(Duration.ofHours(2)));
        assertEquals("example.com", elsewhere.realm());
        assertEquals(Duration.ofHours(2), elsewhere.lifetime());
        AdvertisedRelayStatus relay = new AdvertisedRelayStatus(
                new NodeId("1f00000000000001"),
                "192.0.2.1",
                3478,
                5349,
                0,
                true,
                new PortRange(40000, 40999),
                "turn1.example.com",
                "turn2.example.com",
                12,
                "",
                "");
        done(tables.announce(relay));
        assertEquals(List.of(relay), elsewhere.relays());
        AdvertisedRelayStatus shared = TestRelays.relay(relay.node(), "192.0.2.1", 3478, 5349, 443, true, 12);
        done(tables.announce(shared));
        assertEquals(List.of(shared), elsewhere.relays());
        done(tables.withdraw(relay.node()));
        assertEquals(List.of(), elsewhere.relays());
    }

    @Test
    void aRelayRowInTheFirstFormatHasNoTlsName() throws Exception {
        AdvertisedRelayStatus relay = new AdvertisedRelayStatus(
                new NodeId("1f00000000000001"),
                "192.0.2.1",
                3478,
                5349,
                443,
                true,
                TestRelays.PORTS,
                "turn1.example.com",
                "turn2.example.com",
                12,
                "",
                "");
        byte[] now = TurnCredentialRowCodec.encode(relay);
        // The first format lacks the last two strings, each of which has a length prefix.
        byte[] then = Arrays.copyOf(now, now.length - 2 * Short.BYTES - "turn2.example.com".length());
        AdvertisedRelayStatus read =
                present(TurnCredentialRowCodec.relay(new Row("relays", "1f00000000000001", then, 1)));
        assertEquals("turn1.example.com", read.certificateName());
        assertEquals("", read.tlsHost());
        assertEquals(443, read.sharedPort());
    }

    @Test
    void timeLimitedCredentialsAreSwitchedOffAndOnEverywhere() {
        done(tables.ensureKey(NOW));
        IssuedCredentials made = present(tables.credentials().issue("alice", tables.lifetime(), NOW));
        done(tables.timeLimited(false));
        done(tables.timeLimited(false));
        assertNull(elsewhere.credentials().issue("alice", tables.lifetime(), NOW));
        assertEquals(CredentialRefusalCause.SWITCHED_OFF, verdict(elsewhere.credentials(), made, NOW));
        done(elsewhere.timeLimited(true));
        done(elsewhere.timeLimited(true));
        assertEquals(made, tables.credentials().issue("alice", tables.lifetime(), NOW));
        assertEquals("accepted", verdict(tables.credentials(), made, NOW));
    }

    @Test
    void knownCredentialsRemainValidWithoutAQuorum() {
        done(tables.ensureKey(NOW));
        rows.refuse("no quorum");
        assertTrue(refusal(tables.rotate(null, NOW)).contains("no quorum"));
        assertNotNull(tables.credentials().issue("alice", tables.lifetime(), NOW));
    }
}
