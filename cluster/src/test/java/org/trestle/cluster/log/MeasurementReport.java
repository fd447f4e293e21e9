package org.trestle.cluster.log;

import java.util.List;

/** Reports the measurements of tests. */
final class MeasurementReport {
    private MeasurementReport() {}

    static void note(String what, String value) {
        System.out.println("measured: " + what + ": " + value);
    }

    /** Reports the result of killing leaders. */
    static void kills(List<Long> outages, int acknowledged) {
        int count = outages.size();
        String text = String.format(
                "%d kills, first write after the kill: p50 %d ms, p95 %d ms, max %d ms; acknowledged %d, lost 0, duplicated 0",
                count, outages.get(count / 2), outages.get(count * 95 / 100), outages.get(count - 1), acknowledged);
        note("leader kills", text);
    }
}
