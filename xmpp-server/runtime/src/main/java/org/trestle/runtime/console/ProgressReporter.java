package org.trestle.runtime.console;

import java.time.Duration;

/** Reports the progress of a long command every few seconds, and detects when the operator has disconnected. */
public final class ProgressReporter {
    private static final long INTERVAL_SECONDS = 5;

    private final ConsoleRequest request;
    private final String unit;
    private final long start = System.nanoTime();
    private long lastReportNanos = start;

    /** Creates a reporter; {@code unit} names the items that are counted, such as "users". */
    public ProgressReporter(ConsoleRequest request, String unit) {
        this.request = request;
        this.unit = unit;
    }

    /** Reports progress if a report is due. Returns false if the operator has disconnected. */
    public boolean report(int done, int total) {
        long now = System.nanoTime();
        if (done == 0
                || done == total
                || Duration.ofNanos(now - lastReportNanos).toSeconds() < INTERVAL_SECONDS) {
            return true;
        }
        lastReportNanos = now;
        Duration left = Duration.ofNanos((now - start) / done * (total - done));
        return request.progress(
                done + " of " + total + " " + unit + ", " + DurationText.format(left.plusSeconds(1)) + " remaining");
    }
}
