package org.trestle.operations.diagnostics.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ActivityRangeTest {
    private static ActivitySample oneStanza(long slot) {
        return new ActivitySample(slot, 1, 0, 0, 0);
    }

    private static List<Long> stanzas(ActivityRange range) {
        return range.samples().stream().map(ActivitySample::stanzas).toList();
    }

    /** A client computes the time of each value from its position. */
    @Test
    void anIntervalWithoutSamplesKeepsItsPosition() {
        Stream<ActivitySample> samples = LongStream.of(3, 96, 99, 99, 100).mapToObj(ActivityRangeTest::oneStanza);
        assertEquals(List.of(1L, 0L, 0L, 2L), stanzas(ActivityRange.of(samples, Duration.ofMinutes(1), 100)));
    }

    @Test
    void aDayHasLongerIntervalsThatAreAllComplete() {
        Stream<ActivitySample> samples = LongStream.range(0, 20_005).mapToObj(ActivityRangeTest::oneStanza);
        ActivityRange day = ActivityRange.of(samples, Duration.ofHours(24), 20_005);
        assertEquals(Duration.ofMinutes(4), day.interval());
        assertEquals(ActivityRange.MAX_POINTS, day.samples().size());
        assertEquals(List.of(24L), stanzas(day).stream().distinct().toList());
        // The queried node sums the sums of the other nodes again.
        assertEquals(day, ActivityRange.of(day.samples().stream(), Duration.ofHours(24), 20_005));
    }
}
