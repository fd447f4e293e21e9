package org.trestle.deploy.bench.xmpp;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EdgeBenchTest {
    private static List<EdgeBench.Round> rounds(double... proxyMicros) {
        return Arrays.stream(proxyMicros)
                .mapToObj(micros -> new EdgeBench.Round(1_000, micros, 5))
                .toList();
    }

    private static EdgeBench.Result result(double edgeMicros, long kibPerConnection) {
        return new EdgeBench.Result(
                List.of(new EdgeBench.Comparison(1, rounds(0, 0, 0), rounds(9, 2, 1), rounds(99, 1, edgeMicros))),
                new EdgeBench.Memory(1_024, 50 << 20, (50 + kibPerConnection) << 20));
    }

    @Test
    void comparesTheMediansWithTheTargets() {
        assertTrue(result(3, 16).meetsTargets());
        assertFalse(result(3.2, 16).meetsTargets());
        assertFalse(result(3, 17).meetsTargets());
    }

    @Test
    void pageMarksAMissedTarget() {
        String page = EdgeBench.page(result(3.2, 16), "");

        assertTrue(
                page.contains("| 1 | Edge | 1,000 | 3.20 | 5.00 | 1.60 times HAProxy; at most 1.5: **missed** |"),
                page);
        assertTrue(page.contains("| 1,024 | 50 | 66 | 16.00 KiB; at most 16.0: met |"), page);
    }
}
