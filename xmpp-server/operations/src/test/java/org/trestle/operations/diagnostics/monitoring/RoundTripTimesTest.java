package org.trestle.operations.diagnostics.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class RoundTripTimesTest {
    private final RoundTripTimes delays = new RoundTripTimes();

    @Test
    void usesTheMinimumOfRecentSamples() {
        assertNull(delays.to("node2"));
        delays.add("node2", Duration.ofMillis(9));
        delays.add("node2", Duration.ofMillis(3));
        delays.add("node2", Duration.ofMillis(50));
        assertEquals(Duration.ofMillis(3), delays.to("node2"));
        assertNull(delays.to("node3"));
        for (int i = 0; i < 10; i++) {
            delays.add("node2", Duration.ofMillis(20)); // the latency has increased
        }
        assertEquals(Duration.ofMillis(20), delays.to("node2"));
    }
}
