package org.trestle.turn.net;

/**
 * Decides for one socket whether the kernel should coalesce consecutive datagrams (UDP_GRO). A run is a sequence of
 * datagrams from one sender. Coalescing makes a run of 16 five times cheaper, but single datagrams a third more
 * expensive, because each run needs its own system call. It is therefore enabled when runs are observed, disabled when
 * the kernel does not coalesce them, and retried with increasing backoff.
 */
final class UdpGroPolicy {

    /** The average number of datagrams per run at which coalescing is enabled. */
    private static final int MIN_DATAGRAMS_PER_RUN = 4;

    /** The number of reads that are evaluated together. */
    private static final int WINDOW_READS = 32;

    private static final long MIN_BACKOFF_DATAGRAMS = 4_096;
    private static final long MAX_BACKOFF_DATAGRAMS = 1 << 20;

    private boolean on;
    private boolean unsupported;
    private int reads;
    private int datagrams;
    private int runs;
    private long pause;
    private long seen;

    boolean on() {
        return on;
    }

    /** Records a batch that was read without coalescing. Returns true if coalescing should be enabled. */
    boolean shouldEnable(int count, int runsInBatch) {
        seen += count;
        datagrams += count;
        runs += runsInBatch;
        if (++reads < WINDOW_READS) {
            return false;
        }
        boolean beneficial = datagrams >= MIN_DATAGRAMS_PER_RUN * runs;
        resetWindow();
        if (!beneficial || unsupported || seen < pause) {
            return false;
        }
        seen = 0;
        on = true;
        return true;
    }

    /**
     * Records a run of {@code count} datagrams that was read with coalescing. Returns true if coalescing should be
     * disabled.
     */
    boolean shouldDisable(int count) {
        datagrams += count;
        if (++reads < WINDOW_READS) {
            return false;
        }
        boolean beneficial = datagrams >= MIN_DATAGRAMS_PER_RUN * reads;
        resetWindow();
        if (beneficial) {
            pause = 0;
            return false;
        }
        on = false;
        seen = 0;
        pause = Math.min(MAX_BACKOFF_DATAGRAMS, Math.max(MIN_BACKOFF_DATAGRAMS, 2 * pause));
        return true;
    }

    /** Records that the kernel does not support UDP_GRO. */
    void markUnsupported() {
        on = false;
        unsupported = true;
    }

    private void resetWindow() {
        reads = 0;
        datagrams = 0;
        runs = 0;
    }
}
