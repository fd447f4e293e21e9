package org.trestle.deploy.bench.idle;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class MemoryReportTest {
    private static String page(int faster, int hours, LongUnaryOperator atMinute) {
        List<Long> minutes =
                LongStream.rangeClosed(1, hours * 60L).map(atMinute).boxed().toList();
        return new MemoryReport(faster, Duration.ofHours(hours), 0, List.of(minutes)).page();
    }

    @Test
    void aSlowLeakMissesTheTarget() {
        String page = page(16, 24, minute -> 160 + minute / 30);
        assertTrue(
                page.contains("| node 1 | 162 | 166 | 172 | 184 | 196 | 208 | **208** | 208 | 200: not met |"), page);
    }

    @Test
    void aLowLastMinuteDoesNotHideTheHourBeforeIt() {
        String page = page(16, 2, minute -> minute == 61 ? 201 : 160);
        assertTrue(page.contains("| node 1 | 160 | 160 | **201** | 201 | 200: not met |"), page);
    }

    @Test
    void startupPeakIsShownButNotJudged() {
        String page = page(16, 2, minute -> minute == 60 ? 230 : 160);
        assertTrue(page.contains("| node 1 | 230 | 160 | **160** | 230 | 200: met |"), page);
    }

    @Test
    void anAcceleratedClockIsDisclosed() {
        assertTrue(page(16, 1, minute -> 160).contains("not real"));
        assertFalse(page(1, 1, minute -> 160).contains("not real"));
    }
}
