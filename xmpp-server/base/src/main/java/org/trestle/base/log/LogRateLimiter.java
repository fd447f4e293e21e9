package org.trestle.base.log;

/** Limits the number of log lines per second and counts the suppressed lines. Not thread-safe. */
public final class LogRateLimiter {
    private final int maxLinesPerSecond;
    private long second;
    private int lines;
    private long suppressed;

    /** @param maxLinesPerSecond the maximum number of lines per second */
    public LogRateLimiter(int maxLinesPerSecond) {
        this.maxLinesPerSecond = maxLinesPerSecond;
    }

    /**
     * Returns whether a line may be written now.
     *
     * @param now the current time in milliseconds
     */
    public boolean tryAcquire(long now) {
        long thisSecond = now / 1000;
        if (thisSecond != second) {
            second = thisSecond;
            lines = 0;
        }
        if (lines < maxLinesPerSecond) {
            lines++;
            return true;
        }
        suppressed++;
        return false;
    }

    /** Counts a line as suppressed, regardless of the rate. */
    public void skip() {
        suppressed++;
    }

    /** Returns the number of lines suppressed since the previous call, for the next line to report. */
    public long suppressed() {
        long before = suppressed;
        suppressed = 0;
        return before;
    }
}
