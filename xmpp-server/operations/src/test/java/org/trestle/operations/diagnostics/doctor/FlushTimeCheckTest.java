package org.trestle.operations.diagnostics.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.cluster.api.FlushTimes;
import org.trestle.runtime.console.DiagnosticFinding;

final class FlushTimeCheckTest {
    private static DiagnosticFinding finding(String... row) {
        List<DiagnosticFinding> findings =
                FlushTimeCheck.findings(Map.of("node2", List.of(FlushTimeCheck.parse(List.of(row)))));
        assertEquals(1, findings.size());
        return findings.get(0);
    }

    @Test
    void oneSlowFlushIsShownWithoutAWarning() {
        DiagnosticFinding finding = finding("PT0.0004S", "PT0.3S", "PT0.0004S");
        assertFalse(finding.isProblem());
        assertEquals("node2 flushes its log in 0.4 ms (recently at most 300.0 ms)", finding.description());
    }

    @ParameterizedTest(name = "{1} of 16 flushes take {0} ms")
    @CsvSource({"50, 9", "100, 9", "150, 6", "250, 4", "400, 3", "750, 2", "2500, 2", "3900, 2", "60000, 2"})
    void theSlowerTheDiskTheFewerFlushesCauseAWarning(int millis, int needed) {
        for (int slow = 0; slow <= 16; slow++) {
            assertEquals(slow >= needed, warns(millis, slow), slow + " slow flushes");
        }
    }

    @Test
    void aDiskBelowTheThresholdIsNoWarning() {
        assertFalse(warns(49, 16));
    }

    private static boolean warns(int millis, int slowFlushes) {
        long[] nanos = new long[16];
        Arrays.fill(nanos, nanos.length - slowFlushes, nanos.length, millis * 1_000_000L);
        return finding(FlushTimeCheck.row(FlushTimes.ofSortedNanos(nanos)).toArray(String[]::new))
                .text()
                .startsWith("WARNING: a disk is slow");
    }

    @Test
    void aSlowDiskIsAWarningAndNoOutage() {
        String text = finding("PT0.06S", "PT0.07S", "PT0.06S").text();
        assertTrue(text.startsWith("WARNING: a disk is slow: node2 flushes its log in 60.0 ms"), text);
    }
}
