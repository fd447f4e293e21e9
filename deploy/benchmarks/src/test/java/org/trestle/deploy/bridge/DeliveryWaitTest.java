package org.trestle.deploy.bridge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class DeliveryWaitTest {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private long millis;
    private final DeliveryWait wait =
            new DeliveryWait(pause -> millis += pause, new PrintStream(output, true, StandardCharsets.UTF_8));

    @Test
    void waitsForAsLongAsTheNumberFalls() {
        assertTrue(wait.untilNone(() -> 10 - millis / 50_000));
        assertEquals(500_000, millis);
        assertTrue(output.toString(StandardCharsets.UTF_8).contains("not yet delivered: 3"));
    }

    @Test
    void givesUpAMinuteAfterTheLastDelivery() {
        assertFalse(wait.untilNone(() -> millis < 20_000 ? 2 : 1));
        assertEquals(80, millis / 1000);
    }

    @Test
    void onlyAnEmptyQueueIsReportedAsNoLoss() {
        assertTrue(new NumberedStanzaFlow.Totals(5, 5, 0, 0, 0).describe().contains(", lost 0,"));
        assertEquals(
                "sent 5, delivered 3, bounced 0, not yet delivered 2, reordered or duplicated 0",
                new NumberedStanzaFlow.Totals(5, 3, 0, 2, 0).describe());
    }
}
