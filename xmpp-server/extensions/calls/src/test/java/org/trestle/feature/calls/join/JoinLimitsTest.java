package org.trestle.feature.calls.join;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.feature.calls.SpaceFixture;
import org.trestle.feature.calls.live.CallAdmission.JoinCredentials;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore.Generate;
import org.trestle.net.peer.ConnectionPeer;

final class JoinLimitsTest {
    private final SpaceFixture cluster = new SpaceFixture();
    private final JoinLimits limits = new JoinLimits(cluster.admission::passcodeTarget, () -> 0);

    private static ConnectionPeer client(String edge, int number) {
        return ConnectionPeer.throughEdge(
                edge, new InetSocketAddress("10.0." + number / 256 + "." + number % 256, 4000), ConnectionPeer.UNKNOWN);
    }

    @Test
    void anEdgeCannotCreateUnlimitedGuestsByReportingFalseAddresses() {
        for (int i = 0; i < CallRates.GUESTS_PER_EDGE.limit().burst(); i++) {
            assertTrue(limits.admitsGuest(client("stolen", i), "call"));
        }

        assertFalse(limits.admitsGuest(client("stolen", 9999), "call"));
        assertTrue(limits.admitsGuest(client("other", 1), "call"));
        assertTrue(limits.admitsGuest(ConnectionPeer.direct(client("stolen", 1).client()), "call"));
    }

    @Test
    void guessesInFlightCountAgainstTheirNetwork() {
        for (int i = 0; i < CallRates.WRONG_CALL_CREDENTIALS.limit().burst(); i++) {
            assertNotNull(limits.reserveGuess(client("edge", 1), new JoinCredentials("10" + i, "", "")));
        }
        assertNull(limits.reserveGuess(client("edge", 1), new JoinCredentials("1", "", "")));
        assertNotNull(limits.reserveGuess(client("edge", 2), new JoinCredentials("1", "", "")));
    }

    @Test
    void manyNetworksShareTheLimitForThePasscodeOfOneCall() {
        for (int i = 0; i < CallRates.WRONG_PASSCODES.limit().burst(); i++) {
            assertNotNull(limits.reserveGuess(client("edge", i), new JoinCredentials("Board", "x" + i, "")));
        }
        for (int i = 0; i < 100; i++) {
            assertNull(limits.reserveGuess(client("edge", 999), new JoinCredentials("board", "2468", "")));
        }
        assertNotNull(limits.reserveGuess(client("edge", 999), new JoinCredentials("board", "", "link-secret")));
        assertNotNull(limits.reserveGuess(client("edge", 999), new JoinCredentials("other", "2468", "")));
    }

    @Test
    void anOfficeJoinsAtOnceAndOneLinkCannotUseUpItsGuests() {
        assertEquals(
                1500,
                IntStream.range(0, 5000)
                        .filter(i -> limits.admitsGuest(
                                ConnectionPeer.direct(client("edge", 1).client()), "public"))
                        .count());
        for (int i = 0; i < 1000; i++) {
            assertTrue(limits.admitsRequest("/api/join", client("edge", 1)));
            assertNotNull(limits.reserveGuess(client("edge", 1), new JoinCredentials("all-hands", "2468", "")));
            assertTrue(
                    limits.admitsGuest(ConnectionPeer.direct(client("edge", 1).client()), "all-hands"));
        }
    }

    @Test
    void refundingARepetitionReturnsNoGuess() {
        for (int i = 0; i < 19; i++) {
            JoinCredentials wrong = new JoinCredentials("10" + i, "", "");
            assertNotNull(limits.reserveGuess(client("edge", 1), wrong));
            Objects.requireNonNull(limits.reserveGuess(client("edge", 1), wrong))
                    .refund();
        }
        assertNotNull(limits.reserveGuess(client("edge", 1), new JoinCredentials("last", "", "")));
        assertNull(limits.reserveGuess(client("edge", 1), new JoinCredentials("last", "", "")));
    }

    @Test
    void paddingDoesNotExemptAShortSecret() {
        assertFalse(new JoinCredentials("1", "", "Secret" + " ".repeat(30)).hasUnguessableSecret());
    }

    @Test
    void aNewPasscodeWorksAtOnce() {
        String id = cluster.add(Map.of(
                        MeetingSpaceField.NAME,
                        "Board",
                        MeetingSpaceField.CALL_ID,
                        "1000",
                        MeetingSpaceField.PASSCODE,
                        "2468"))
                .id();
        for (int i = 0; i < CallRates.WRONG_PASSCODES.limit().burst(); i++) {
            assertNotNull(limits.reserveGuess(client("edge", i), new JoinCredentials("1000", "x" + i, "")));
        }
        SpaceFixture.await(cluster.spaces.change(id, Map.of(MeetingSpaceField.NAME, "Renamed"), Generate.NOTHING));
        assertNull(limits.reserveGuess(client("edge", 999), new JoinCredentials("1000", "2468", "")));
        SpaceFixture.await(cluster.spaces.change(id, Map.of(MeetingSpaceField.PASSCODE, "1357"), Generate.NOTHING));
        assertNotNull(limits.reserveGuess(client("edge", 999), new JoinCredentials("1000", "1357", "")));
    }
}
