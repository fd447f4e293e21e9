package org.trestle.xmpp.endpoint.duplicate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.transport.TransportLimits;

final class DuplicateFilterTest {

    /** Numbers may arrive in any order, and wrap around. */
    @Test
    void eachNumberIsNewOnce() {
        Random random = new Random(7);
        for (int start : new int[] {1, Integer.MAX_VALUE - 100, -100}) {
            DuplicateFilter filter = new DuplicateFilter();
            Set<Integer> seen = new HashSet<>();
            int highest = start;
            for (int i = 0; i < 5_000; i++) {
                int number = highest + random.nextInt(700) - 600;
                if (number - start < 0) {
                    continue;
                }
                assertEquals(seen.add(number), filter.isNew("s", number), () -> "number " + number);
                highest = number - highest > 0 ? number : highest;
            }
        }
    }

    @Test
    void sendersAreTrackedSeparatelyAcrossSerialization() {
        DuplicateFilter filter = new DuplicateFilter();
        assertTrue(filter.isNew("a", 7));
        assertTrue(filter.isNew("b", 7));
        assertTrue(filter.isNew("a", 9));
        ByteBuf out = Unpooled.buffer();
        filter.write(out);
        DuplicateFilter next = DuplicateFilter.read(out);
        assertFalse(out.isReadable());
        assertFalse(next.isNew("a", 7));
        assertTrue(next.isNew("a", 8));
        assertFalse(next.isNew("a", 9));
        assertFalse(next.isNew("b", 7));
        assertTrue(next.isNew("c", 7));
    }

    @Test
    void containsReportsOnlyWhatIsKnownAndRecordsNothing() {
        DuplicateFilter filter = new DuplicateFilter();
        for (int number : new int[] {1, 36, 99, 100}) {
            filter.isNew("sender", number);
        }

        for (int number = 1; number <= 101; number++) {
            assertEquals(
                    number == 1 || number == 36 || number == 99 || number == 100, filter.contains("sender", number));
        }
        assertFalse(filter.contains("other", 100));
        assertTrue(filter.isNew("sender", 98));
    }

    @Test
    void aStanzaIsNewHoweverManyItsSenderHasSentToOthers() {
        for (int others : new int[] {65, 100_000, 100_000_000}) {
            DuplicateFilter filter = new DuplicateFilter();
            assertTrue(filter.isNew("bridge", 1));
            assertTrue(filter.isNew("bridge", 3 + others));
            filter = copyOf(filter);
            assertFalse(filter.hasForgotten("bridge", 2));
            assertTrue(filter.isNew("bridge", 2));
            assertFalse(filter.isNew("bridge", 2));
            assertFalse(filter.isNew("bridge", 1));
        }
    }

    /** The largest step makes the numbers wrap around several times. */
    @Test
    void theFilterIsRightOrKnowsThatItHasForgotten() {
        for (int step : new int[] {2, 67, 100_003}) {
            DuplicateFilter filter = new DuplicateFilter();
            int count = 200_000;
            for (int i = 1; i <= count; i++) {
                assertFalse(filter.hasForgotten("s", i * step));
                assertTrue(filter.isNew("s", i * step));
            }
            assertTrue(filter.footprint() < 100_000);
            filter = copyOf(filter);
            for (int age = 0; age < Math.min(count, 500_000_000 / step); age++) {
                int number = (count - age) * step;
                assertTrue(filter.contains("s", number)
                        || (age * step > ReceivedNumbers.RETAINED_DISTANCE && filter.hasForgotten("s", number)));
                assertFalse(filter.contains("s", number + 1));
            }
        }
    }

    @Test
    void arbitraryNumbersOfManySendersTakeLimitedMemory() {
        Random random = new Random(7);
        DuplicateFilter filter = new DuplicateFilter();
        for (int i = 0; i < 300_000; i++) {
            filter.isNew("steady" + i % 40, i);
            filter.isNew("erratic", random.nextInt());
            filter.isNew("falling", -50_000_000 * i);
            assertTrue(filter.footprint() < DuplicateFilter.MAX_NUMBER_BYTES + 20_000);
        }
        assertTrue(filter.hasForgotten("steady0", 40));
    }

    /** A snapshot is one frame, and also carries the session's queue. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void aFullFilterTakesLessThanHalfOfAFrame() {
        DuplicateFilter filter = new DuplicateFilter();
        for (int sender = 0; sender < EvictedSenders.MAX_SENDERS; sender++) {
            filter.isNew("evicted" + sender, 1);
        }
        for (int block = 0; block < 45; block++) {
            for (int sender = 0; sender < DuplicateFilter.MAX_SENDERS; sender++) {
                filter.isNew("0123456789abcdef.0123456789ab" + sender, block * Integer.SIZE);
            }
            if (block % 5 == 0) {
                ByteBuf out = Unpooled.buffer();
                filter.write(out);
                assertTrue(out.readableBytes() < TransportLimits.defaults().frameBytes() / 2);
            }
        }
    }

    @Test
    void theResentStanzasOfAnEvictedSenderAreNotTakenForNewOnes() {
        DuplicateFilter filter = new DuplicateFilter();
        for (int sender = 0; sender <= DuplicateFilter.MAX_SENDERS; sender++) {
            filter.isNew("s" + sender, 1);
            filter.isNew("s" + sender, 2);
        }
        filter.trim(64);
        filter = copyOf(filter);

        for (String sender : new String[] {"s0", "s5000"}) {
            assertEquals(Arrival.UNKNOWN, filter.record(sender, 1));
            assertEquals(Arrival.DUPLICATE, filter.record(sender, 2));
            assertEquals(Arrival.IN_ORDER, filter.record(sender, 3));
        }
        assertEquals(Arrival.IN_ORDER, filter.record("new", 1));
    }

    @Test
    void stanzasUpToAPredecessorsHighestNumberAreLate() {
        DuplicateFilter filter = new DuplicateFilter();
        assertTrue(filter.inherit(Map.of("s", 5)));
        assertFalse(filter.inherit(Map.of("s", 4)));
        filter = copyOf(filter);

        assertEquals(Arrival.LATE, filter.record("s", 4));
        assertEquals(Map.of("s", 5), filter.highestNumbers());
        assertEquals(Arrival.LATE, filter.record("s", 5));
        assertEquals(Arrival.IN_ORDER, filter.record("s", 6));
    }

    private static DuplicateFilter copyOf(DuplicateFilter filter) {
        ByteBuf out = Unpooled.buffer();
        filter.write(out);
        return DuplicateFilter.read(out);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void unknownSendersAreInDoubtWhileADiscardedOneMayResend() {
        DuplicateFilter filter = filterAfterManySenders(0);

        assertTrue(filter.mayHaveForgottenSender("s0", 0));
        assertFalse(filter.mayHaveForgottenSender("s20000", 0));
        assertFalse(
                filter.mayHaveForgottenSender("s0", TimeUnit.SECONDS.toNanos(EvictedSenders.RESEND_WINDOW_SECONDS)));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void sendersThatComeAndGoOverHoursCauseNoDoubt() {
        DuplicateFilter filter = filterAfterManySenders(TimeUnit.MILLISECONDS.toNanos(100));

        assertFalse(filter.mayHaveForgottenSender("new", TimeUnit.MINUTES.toNanos(72)));
    }

    private static DuplicateFilter filterAfterManySenders(long intervalNanos) {
        DuplicateFilter filter = new DuplicateFilter();
        for (int i = 0; i <= DuplicateFilter.MAX_SENDERS + EvictedSenders.MAX_SENDERS; i++) {
            assertFalse(filter.mayHaveForgottenSender("s" + i, i * intervalNanos));
            filter.record("s" + i, 1);
        }
        return filter;
    }
}
