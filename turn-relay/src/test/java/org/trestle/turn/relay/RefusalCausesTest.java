package org.trestle.turn.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.RevokedLogins;
import org.trestle.turn.credentials.SnapshotCredentialLookup;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.StunMethod;

/** Tests with real credentials that the logged cause of each refusal states only what the request proves. */
final class RefusalCausesTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final TransportAddress PEER = SimRelay.address("9.9.9.9", 5000);

    private final SimRelay sim = new SimRelay();
    private final Instant start = Instant.ofEpochMilli(sim.clock.epochMillis());
    private final TurnRestSharedSecret five = new TurnRestSharedSecret(5, "the fifth of the keys", start, null);
    private final TurnRestSharedSecret six = new TurnRestSharedSecret(6, "the sixth of the keys", start, null);
    private final TurnRestSharedSecret seven = new TurnRestSharedSecret(7, "the seventh of the keys", start, null);
    private CredentialSnapshot snapshot = snapshot(Map.of(), five.retired(start), six.retired(start), seven);

    @BeforeEach
    void ask() {
        sim.credentials.others = new SnapshotCredentialLookup(
                () -> snapshot, RevokedLogins.NONE, FakeCredentials.REALM, sim.clock::epochMillis);
    }

    private static CredentialSnapshot snapshot(Map<String, Revocation> revoked, TurnRestSharedSecret... keys) {
        return new CredentialSnapshot(Map.of("bench", new StaticUser("bench", "secret")), List.of(keys), revoked);
    }

    private IssuedCredentials madeWith(TurnRestSharedSecret key) {
        IssuedCredentials issued = new CredentialSnapshot(Map.of(), List.of(key), Map.of()).issue("erin", HOUR, start);
        assertNotNull(issued);
        return issued;
    }

    private void refused(String name, String password, String line) {
        assertEquals(
                401, sim.client().challenged().as(name, password).allocate().error());
        assertTrue(sim.lastRefusal().startsWith(line), sim.lastRefusal());
    }

    private void refused(IssuedCredentials issued, String cause) {
        int space = cause.indexOf(' ');
        refused(
                issued.username(),
                issued.password(),
                cause.substring(0, space) + " " + issued.username() + ":" + cause.substring(space));
    }

    @Test
    void retiredKeyIsReportedOnlyForItsOwnCredentials() {
        refused(madeWith(six), "RETIRED_KEY the credential was derived from the key of epoch 6, which is retired");
        refused(madeWith(five), "RETIRED_KEY the credential was derived from the key of epoch 5, which is retired");
        IssuedCredentials good = madeWith(seven);
        assertTrue(sim.client()
                .challenged()
                .as(good.username(), good.password())
                .allocate()
                .isSuccess());
        sim.tickAfter(3600 + 94);
        refused(madeWith(six), "RETIRED_KEY the credential was derived from the key of epoch 6, which is retired");
        refused(good, "CLOCK_OFF expired 94 s ago");
        sim.tickAfter(3 * 3600);
        refused(good, "EXPIRED expired 3 h ago");
    }

    @Test
    void revokedUserIsReportedAsRevoked() {
        IssuedCredentials good = madeWith(seven);
        snapshot = snapshot(Map.of("erin", new Revocation(2, 7)), six.retired(start), seven);
        refused(good, "REVOKED its user was revoked");
    }

    /** The allocation ends at its next refresh, when the client is refused, or otherwise when its lifetime expires. */
    @Test
    void withdrawnCredentialsEndTheCallAtItsNextRefresh() {
        Map<String, Revocation> revoked = Map.of("erin", new Revocation(2, 7));
        for (CredentialSnapshot after : List.of(
                snapshot(revoked, seven),
                snapshot(Map.of(), seven.retired(start)),
                new CredentialSnapshot(Map.of(), List.of(seven), Map.of(), false))) {
            snapshot = snapshot(Map.of(), seven);
            IssuedCredentials good = madeWith(seven);
            SimTurnClient client = sim.client().challenged().as(good.username(), good.password());
            SimTurnClient other = sim.client().challenged().as("bench", "secret");
            assertTrue(client.allocate().isSuccess());
            assertTrue(other.allocate().isSuccess());
            snapshot = after;
            assertEquals(2, sim.quotas.total());
            assertEquals(401, client.refresh(600).error());
            assertEquals(1, sim.quotas.total());
            assertEquals(401, client.as("bench", "guess").refresh(600).error());
            other.as(good.username(), good.password());
            assertEquals(401, other.refresh(600).error());
            assertEquals(1, sim.quotas.total(), "the allocation of another user is unaffected");
            snapshot = snapshot(Map.of(), seven);
            assertTrue(other.as("bench", "secret").refresh(0).isSuccess());
        }
    }

    /** A call may outlast its credentials. They cannot create allocations but can refresh existing ones. */
    @Test
    void expiredCredentialsRefreshButDoNotAllocate() {
        IssuedCredentials good = madeWith(seven);
        SimTurnClient client = sim.client().challenged().as(good.username(), good.password());
        sim.tickAfter(3600 - 1);
        StunResponse first = client.challenged().allocate(w -> w.value(AttributeType.MOBILITY_TICKET, new byte[0]));
        byte[] ticket = Objects.requireNonNull(first.message().value(AttributeType.MOBILITY_TICKET));
        for (int round = 0; round < 6; round++) {
            sim.tickAfter(590);
            assertTrue(client.challenged().refresh(3600).isSuccess());
            assertTrue(client.permit(PEER).isSuccess());
            assertTrue(client.bind(0x4000, PEER).isSuccess());
            sim.tickAfter(3000);
        }
        refused(good, "EXPIRED expired 5 h ago");
        SimTurnClient train = sim.client().challenged().as(good.username(), good.password());
        assertEquals(437, train.refresh(600).error(), "the client has no allocation to refresh");
        assertTrue(train.ask(StunMethod.REFRESH, w -> w.value(AttributeType.MOBILITY_TICKET, ticket))
                .isSuccess());
        assertEquals(441, train.as("bench", "secret").refresh(600).error());
        train.as(good.username(), "a guess");
        assertEquals(401, train.refresh(600).error());
        assertEquals(1, sim.quotas.total());
        assertTrue(train.as(good.username(), good.password()).refresh(0).isSuccess());
        sim.assertEmpty();
    }

    @Test
    void withdrawalAlsoEndsACallWithExpiredCredentials() {
        for (CredentialSnapshot after : List.of(
                snapshot(Map.of("erin", new Revocation(2, 7)), seven),
                snapshot(Map.of(), seven.retired(start)),
                new CredentialSnapshot(Map.of(), List.of(seven), Map.of(), false))) {
            snapshot = snapshot(Map.of(), seven);
            Instant now = Instant.ofEpochMilli(sim.clock.epochMillis());
            IssuedCredentials good = Objects.requireNonNull(snapshot.issue("erin", Duration.ofMinutes(1), now));
            SimTurnClient client = sim.client().challenged().as(good.username(), good.password());
            assertTrue(client.allocate().isSuccess());
            sim.tickAfter(90);
            assertTrue(client.refresh(600).isSuccess());
            snapshot = after;
            assertEquals(401, client.refresh(600).error());
            assertEquals(0, sim.quotas.total());
        }
    }

    @Test
    void disabledCredentialsAreReportedAsSwitchedOff() {
        IssuedCredentials good = madeWith(seven);
        snapshot = new CredentialSnapshot(snapshot.users(), snapshot.keys(), Map.of(), false);
        refused(good, "SWITCHED_OFF the credential is otherwise valid, but time-limited credentials are switched off");
        refused(madeWith(six), "RETIRED_KEY the credential was derived from the key of epoch 6, which is retired");
        assertNull(snapshot.issue("erin", HOUR, start));
        assertTrue(sim.client().challenged().as("bench", "secret").allocate().isSuccess());
    }

    @Test
    void unknownKeyIsReportedAsWrongPassword() {
        IssuedCredentials foreign = madeWith(new TurnRestSharedSecret(8, "a key of somebody else", start, null));
        String none = "WRONG_PASSWORD the username is time-limited, but the password was not derived from any known key"
                + " (epochs 7, 6 retired, 5 retired)";
        refused(foreign, none);
        snapshot = snapshot(Map.of("erin", new Revocation(2, 7)), five.retired(start), six.retired(start), seven);
        refused(foreign, none);
        sim.tickAfter(2 * 3600);
        refused(foreign, none + "; it also expired");
        snapshot = snapshot(Map.of(), five.retired(start));
        refused(foreign, "WRONG_PASSWORD the username is time-limited");
    }

    @Test
    void aGuessOverUdpWithoutItsOwnNonceHasAnUnverifiedAddress() {
        for (String name : List.of("bench", "bank")) {
            var forger = sim.client().challenged().as(name, "guess");
            forger.nonce = sim.client().challenged().nonce;
            assertEquals(401, forger.allocate().error());
            assertTrue(sim.lastRefusal().contains(name + ": the sender's address is unverified; "), sim.lastRefusal());
        }
    }

    @Test
    void staticUsers() {
        refused("bench", "guess", "WRONG_PASSWORD bench: the user is known, the password is wrong");
        refused(
                "bank",
                "guess",
                "UNKNOWN_USER bank: there is no such user, and the username is not of the form expiry:name");
    }
}
