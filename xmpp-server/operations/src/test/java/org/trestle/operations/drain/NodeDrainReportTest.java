package org.trestle.operations.drain;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.server.DrainProgress;
import org.trestle.xmpp.component.UnmovedComponent;

final class NodeDrainReportTest {
    @ParameterizedTest
    @CsvSource({
        "AWAITED,     0, 0, false, false",
        "ABSENT,      0, 0, true,  false",
        "STAYING,     1, 1, true,  true",
        "STAYING,     1, 2, false, true",
        "CALLS_ENDED, 0, 0, true,  true"
    })
    void aBridgeThatHasNotMovedIsNamed(
            UnmovedComponent.State state, int own, int connections, boolean isFinished, boolean fails) {
        UnmovedComponent bridge = new UnmovedComponent("cb1.example.com", state, 1, own);
        DrainProgress streams = new DrainProgress(0, connections, null, false, List.of(bridge));
        NodeDrainReport report = new NodeDrainReport("a", "", true, null, null, false, streams, List.of());

        String text = NodeDrainReport.FIELDS.text(report);
        assertTrue(
                text.contains("Not moved: cb1.example.com ") && report.summary().contains("cb1.example.com"), text);
        assertFalse(text.contains("stop it now"), text);
        assertEquals(isFinished, report.isFinished());
        assertEquals(fails, String.valueOf(report.failure()).contains("cb1.example.com"));
    }
}
