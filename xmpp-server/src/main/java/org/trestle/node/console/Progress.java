package org.trestle.node.console;

import java.time.Duration;

/** Reports the progress of a long command every few seconds, and detects when the operator has disconnected. */
public final class Progress {
    private static final long SECONDS_BETWEEN = 5;

    private final Request request;
    private final String what;
    private final long start = System.nanoTime();
    private long told = start;

    /** Creates a reporter; {@code what} names the items that are counted, such as "users". */
    public Progress(Request request, String what) {
        this.request = request;
        this.what = what;
    }

    /** Reports progress if a report is due. Returns false if the operator has disconnected. */
    public boolean at(int done, int total) {
        long now = System.nanoTime();
        if (done == 0 || done == total || Duration.ofNanos(now - told).toSeconds() < SECONDS_BETWEEN) {
            return true;
        }
        told = now;
        Duration left = Duration.ofNanos((now - start) / done * (total - done));
        return request.progress(
                done + " of " + total + " " + what + ", " + Ages.words(left.plusSeconds(1)) + " remaining");
    }
}
