package org.trestle.operations.diagnostics.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.query.ClusterQuery;

final class FlushTimeCheckTest {
    private static DiagnosticFinding finding(String median, String longest) {
        List<DiagnosticFinding> findings = FlushTimeCheck.findings(
                new ClusterQuery.Replies(Map.of("node2", List.of(List.of(median, longest))), List.of("node3")));
        assertEquals(1, findings.size(), "nothing is claimed for the silent node");
        return findings.get(0);
    }

    @Test
    void oneSlowFlushIsShownWithoutAWarning() {
        DiagnosticFinding finding = finding("PT0.0004S", "PT0.3S");
        assertFalse(finding.isProblem());
        assertEquals("node2 flushes its log in 0.4 ms (recently at most 300.0 ms)", finding.description());
    }

    @Test
    void aSlowDiskIsAWarningAndNoOutage() {
        String text = finding("PT0.06S", "PT0.07S").text();
        assertTrue(text.startsWith("WARNING: a disk is slow: node2 flushes its log in 60.0 ms"), text);
    }
}
