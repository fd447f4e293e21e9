package org.trestle.xmpp.endpoint;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ComponentTrafficProblemsTest {
    private final ComponentTraffic traffic =
            new ComponentTraffic("cb1.example.com", List.of(), new SimpleMeterRegistry());

    private List<String> tick(int seconds) {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < seconds; i++) {
            traffic.reportProblems(false, (kind, text) -> lines.add(kind.label() + ": " + text));
        }
        return lines;
    }

    @Test
    void aQuickBridgeLeavesNoLine() {
        traffic.onAnswered(Duration.ofMillis(900).toNanos());
        traffic.onBacklog(new Backlog(5, 1000, Duration.ofMillis(900)));
        assertEquals(List.of(), tick(120));
    }

    @Test
    void theFirstDelayIsReportedAtOnceAndFurtherOnesEachMinute() {
        traffic.onAnswered(Duration.ofMillis(3029).toNanos());
        assertEquals(List.of("slow: within the last minute, 1 IQ took more than 1 s, the slowest 3029 ms"), tick(1));

        traffic.onUnanswered();
        traffic.onBacklog(new Backlog(9, 2048, Duration.ofSeconds(4)));
        traffic.onBacklog(new Backlog(2, 1024, Duration.ofSeconds(1)));
        assertEquals(List.of(), tick(59));
        assertEquals(
                List.of(
                        "slow: within the last minute, 1 IQ got no answer; its backlog reached 9 stanzas (2 KiB, up to 4 s old)"),
                tick(1));
        assertEquals(List.of(), tick(120));
    }
}
