package org.trestle.turn.journal;

/** Limits the number of log lines per second and counts the suppressed lines. Not thread-safe. */
public final class LineRate {
    private final int most;
    private long second;
    private int lines;
    private long unsaid;

    /** @param most the maximum number of lines per second */
    public LineRate(int most) {
        this.most = most;
    }

    /**
     * Returns whether a line may be written now.
     *
     * @param now the current time in milliseconds
     */
    public boolean take(long now) {
        long thisSecond = now / 1000;
        if (thisSecond != second) {
            second = thisSecond;
            lines = 0;
        }
        if (lines < most) {
            lines++;
            return true;
        }
        unsaid++;
        return false;
    }

    /** Counts a line as suppressed, regardless of the rate. */
    public void skip() {
        unsaid++;
    }

    /** Returns the number of lines suppressed since the previous call, for the next line to report. */
    public long unsaid() {
        long before = unsaid;
        unsaid = 0;
        return before;
    }
}
