package org.trestle.base.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BudgetSharesTest {
    private static final LimitedResource STATE = LimitedResource.bytes("state", "the state", "remove data");

    private static final long LIMIT = 100_000;

    private final ResourceBudget budget = new ResourceBudget(STATE, LIMIT, new SimpleMeterRegistry());
    private final BudgetShares shares = budget.perPrincipal();

    private long fill(Principal principal) {
        long taken = 0;
        while (shares.tryAcquire(principal, 10)) {
            taken += 10;
        }
        return taken;
    }

    @Test
    void oneAccountGetsLessThanHalf() {
        long taken = fill(Principal.account("a@x"));
        assertTrue(taken > LIMIT / 3 && taken < LIMIT / 2, "took " + taken);
        assertTrue(shares.tryAcquire(Principal.account("b@x"), LIMIT / 4));
    }

    @Test
    void manyIdentitiesOfOneNetworkGetOneShare() {
        long taken = IntStream.range(0, 500)
                .mapToLong(i -> fill(Principal.anonymous(i + "@x", "net")))
                .sum();
        assertTrue(taken < LIMIT / 4, "took " + taken);
        assertTrue(shares.tryAcquire(Principal.anonymous("a@x", "other"), LIMIT / 10));
    }

    @Test
    void oneMemberLeavesRoomForTheOthersOfItsGroup() {
        fill(Principal.remote("a@example.org", "example.org"));
        assertTrue(shares.tryAcquire(Principal.remote("b@example.org", "example.org"), LIMIT / 20));
    }

    @Test
    void noClassOfFreeIdentitiesExcludesAnotherClassOrTheAccounts() {
        IntStream.range(0, 500).forEach(i -> fill(Principal.anonymous(i + "@x", "net" + i)));
        assertEquals(LIMIT / 2, budget.used());
        assertTrue(fill(Principal.guest("g@x", "space", "home")) > 0);
        IntStream.range(0, 500).forEach(i -> fill(Principal.remote(i + ".org", i + ".org")));
        assertTrue(shares.tryAcquire(Principal.account("a@x"), LIMIT / 10));
    }

    @Test
    void largeConsumersLeaveRoomForSmallOnes() {
        IntStream.range(0, 15).forEach(i -> fill(Principal.account(i + "@x")));
        assertFalse(shares.admits(Principal.account("0@x"), 10));
        assertTrue(shares.tryAcquire(Principal.account("small@x"), 300));
    }

    @Test
    void releasingRestoresTheShare() {
        Principal guest = Principal.guest("g@x", "space", "home");
        long taken = fill(guest);
        shares.release(guest, taken);
        Runnable release = Objects.requireNonNull(shares.tryHold(guest, 10));
        release.run();
        release.run();
        assertEquals(0, budget.used());
        assertEquals(taken, fill(guest));
    }
}
