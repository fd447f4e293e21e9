package org.trestle.turn.credentials;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.Principal;
import org.trestle.turn.policy.AccountQuotas;
import org.trestle.turn.relay.RelayCredentials;

/** Issues credentials, and allocates with them at a relay that has the default quotas and knows only the key. */
final class RelayShareTest {
    private static final CredentialSnapshot KEYS = new CredentialSnapshot(
            Map.of(), List.of(new TurnRestSharedSecret(1, "a shared secret for tests", Instant.EPOCH, null)), Map.of());

    private final SnapshotCredentialLookup lookup =
            new SnapshotCredentialLookup(() -> KEYS, RevokedLogins.NONE, "trestle", () -> 0);
    private final AccountQuotas quotas =
            new AccountQuotas(new AccountQuotas.Limits(6000, 100, AccountQuotas.Limits.DEFAULT_PER_ADDRESS, 0, 0));

    @Test
    void eachClassLeavesRoomForTheMoreTrustedOnes() {
        int oneLink = allocate(1, 60, 100, i -> Principal.guest("guest" + i, "public", "network" + i));
        assertTrue(oneLink > 1000 && oneLink < 1500, "one space holds " + oneLink);
        assertEquals(300, allocate(1, 50, 6, i -> Principal.guest("customer" + i, "sales", "office")));
        allocate(1, 500, 10, i -> Principal.guest("other" + i, "space" + i, "office"));
        assertEquals(3000, quotas.total());
        assertEquals(1200, allocate(2, 500, 10, i -> Principal.anonymous("anonymous" + i, "office")));
        assertEquals(1200, allocate(3, 500, 10, i -> Principal.account("user" + i)));
        assertEquals(600, allocate(4, 10, 100, i -> Principal.component("bridge" + i)));
    }

    @Test
    void theParticipantsOfABridgeShareItsCredentialsWithoutSharingAUsersQuota() {
        Principal bridge = Principal.component("cb1.example.com");
        assertEquals(900, allocate(1, 300, 3, i -> bridge), "an office");
        for (int address = 2; address < 1002; address++) {
            assertEquals(3, allocate(address, 1, 3, i -> bridge), "a participant at home");
        }
    }

    @Test
    void aBridgesCredentialsAreLimitedAtEachAddressAndForTheWholeBridge() {
        Principal bridge = Principal.component("cb1.example.com");
        assertEquals(1000, allocate(1, 1, 2000, i -> bridge));
        for (int call = 0; call < 10; call++) {
            String username = Objects.requireNonNull(KEYS.issue(
                            call + "@cb1.example.com", "", KEYS.shareOf(bridge), Duration.ofHours(1), Instant.EPOCH))
                    .username();
            allocate(2 + call, username, 2000);
        }
        assertEquals(5400, quotas.total());
        assertEquals(600, allocate(20, 1, 2000, i -> Principal.component("cb2.example.com")));
    }

    @Test
    void theServersOwnCredentialsHaveTheQuotaOfOneUser() {
        assertEquals("", KEYS.shareOf(Principal.SERVER));
    }

    @Test
    void anOfficeOfAnonymousParticipantsFits() {
        assertEquals(3000, allocate(1, 1000, 3, i -> Principal.anonymous("anonymous" + i, "office")));
    }

    @Test
    void theShareChangesNeitherTheNameNorTheLogin() {
        for (String login : List.of("", "1f:reference")) {
            TimeLimitedUsername username = new TimeLimitedUsername(Instant.EPOCH, 2, "alice@example.com", login, "u");
            assertEquals(username, TimeLimitedUsername.parse(username.username()));
        }
    }

    @Test
    void usersWithoutANameShareNoQuota() {
        for (int i = 0; i < 150; i++) {
            assertEquals(2, allocate(1, Integer.toString(1800000000 + i), 2), "one office");
            assertEquals(2, allocate(2 + i, "1900000000", 2), "one second");
        }
        assertEquals(98, allocate(1, "1800000000", 200), "one client is still limited");
    }

    @Test
    void aNamedUserHasOneQuotaInAllFormsAndNetworks() {
        assertEquals(60, allocate(1, "1800000000:alice", 60));
        assertEquals(40, allocate(2, "alice:1800000001", 60));
    }

    /** Returns how many allocations the users at one address get. */
    private int allocate(int address, int users, int each, IntFunction<Principal> numbered) {
        int granted = 0;
        for (int i = 0; i < users; i++) {
            Principal user = numbered.apply(i);
            String username = Objects.requireNonNull(
                            KEYS.issue(user.name(), "", KEYS.shareOf(user), Duration.ofHours(1), Instant.EPOCH))
                    .username();
            granted += allocate(address, username, each);
        }
        return granted;
    }

    private int allocate(int address, String username, int times) {
        TransportAddress client = new TransportAddress(address, 0, 1);
        Principal payer = assertInstanceOf(
                        RelayCredentials.KnownUser.class, lookup.byName(username.getBytes(StandardCharsets.UTF_8)))
                .payerAt(client);
        int granted = 0;
        for (int n = 0; n < times; n++) {
            granted += quotas.acquire(payer, client) == null ? 1 : 0;
        }
        return granted;
    }
}
