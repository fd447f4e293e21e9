package org.trestle.feature.muc.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.BareJid;

final class ConcurrentJoinLimiterTest {
    private static final int REQUEST_BYTES = 1000;

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private long now;

    /** Rooms whose names begin with "crowd" have 980 occupants, so that a join weighs about 1,000 stanzas. */
    private final ConcurrentJoinLimiter admission = new ConcurrentJoinLimiter(
            new ConcurrentJoinLimiter.Limits(4000, 20 * REQUEST_BYTES),
            room -> room.local().startsWith("crowd") ? 980 : 0,
            () -> now,
            registry);

    private record Join(CompletableFuture<Boolean> admitted, CompletableFuture<Void> finished) {
        String state() {
            return !admitted.isDone() ? "queued" : admitted.join() ? "admitted" : "refused";
        }

        void finish() {
            finished.complete(null);
        }
    }

    private Join join(String room, Priority priority) {
        CompletableFuture<Void> finished = new CompletableFuture<>();
        return new Join(
                admission
                        .request(BareJid.of(room, "rooms.test"), priority, REQUEST_BYTES - 512, finished)
                        .toCompletableFuture(),
                finished);
    }

    private List<Join> joins(String room, int count, Priority priority) {
        return Stream.generate(() -> join(room, priority)).limit(count).toList();
    }

    private static long count(List<Join> joins, String state) {
        return joins.stream().filter(join -> join.state().equals(state)).count();
    }

    @Test
    void joinsOfALargeRoomQueueAndAreRefusedWithoutDelayingOthers() {
        List<Join> crowd = joins("crowd", 12, Priority.ACCOUNT);
        assertEquals(
                List.of(2L, 8L, 2L),
                List.of(count(crowd, "admitted"), count(crowd, "queued"), count(crowd, "refused")));
        assertEquals(2, registry.get(ResourceBudget.REFUSED_METER).counter().count());
        assertEquals("admitted", join("small", Priority.ANONYMOUS).state());
        assertEquals("admitted", join("crowd", Priority.RESERVED).state());

        crowd.get(0).finish();
        assertEquals("admitted", crowd.get(2).state());
        assertEquals("queued", crowd.get(3).state());
    }

    @Test
    void roomsTakeTurnsWhenTheNodeIsFull() {
        List<Join> first = joins("crowd1", 6, Priority.ACCOUNT);
        joins("crowd2", 2, Priority.ACCOUNT);
        Join small = join("small", Priority.ACCOUNT);
        assertEquals("queued", small.state());

        first.get(0).finish();
        assertEquals("admitted", small.state());
    }

    @Test
    void anonymousJoinsLeaveRoomForAccounts() {
        joins("crowd1", 10, Priority.ANONYMOUS);
        assertEquals(6, count(joins("crowd2", 10, Priority.ANONYMOUS), "refused"));
        assertEquals("queued", join("small", Priority.ACCOUNT).state());
    }

    @Test
    void aJoinThatHasWaitedTooLongIsRefusedAndEverythingIsReleased() {
        List<Join> crowd = joins("crowd", 4, Priority.ACCOUNT);
        now += ConcurrentJoinLimiter.MAX_WAIT.toNanos() + 1;
        crowd.get(0).finish();
        assertEquals(2, count(crowd, "refused"));

        crowd.forEach(Join::finish);
        assertEquals(0, registry.get(ResourceBudget.USED_METER).gauge().value());
        assertEquals(2, count(joins("crowd", 3, Priority.ACCOUNT), "admitted"));
    }
}
