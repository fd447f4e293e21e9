package org.trestle.xmpp.endpoint.duplicate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class DuplicateFilterTest {

    /** Numbers may arrive in any order within the window, and wrap around. */
    @Test
    void eachNumberIsNewOnce() {
        Random random = new Random(7);
        for (int start : new int[] {1, Integer.MAX_VALUE - 100, -100}) {
            DuplicateFilter filter = new DuplicateFilter();
            Set<Integer> seen = new HashSet<>();
            int highest = start;
            for (int i = 0; i < 5_000; i++) {
                int number = highest + random.nextInt(70) - 60;
                if (number - start < 0) {
                    continue;
                }
                boolean isOld = highest - number > 64;
                assertEquals(!isOld && seen.add(number), filter.isNew("s", number), () -> "number " + number);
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
            assertEquals(number == 36 || number == 99 || number == 100, filter.contains("sender", number));
        }
        assertFalse(filter.contains("other", 100));
        assertTrue(filter.isNew("sender", 98));
    }
}
