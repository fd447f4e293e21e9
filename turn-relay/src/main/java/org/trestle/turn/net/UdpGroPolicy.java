package org.trestle.turn.net;

/**
 * Decides for one socket whether the kernel should coalesce received datagrams (UDP_GRO). A run is a sequence of
 * consecutive datagrams from one sender. With coalescing, each run needs its own system call: a run of 16 becomes five
 * times cheaper, but single datagrams become a third more expensive.
 *
 * <p>This class therefore enables coalescing when it observes runs, and disables it if the kernel then delivers few
 * datagrams per read. Further attempts use exponential backoff.
 */
final class UdpGroPolicy {

    /**
     * Coalescing (UDP_GRO) is enabled when runs of consecutive datagrams from one sender have at least this average
     * length.
     */
    private static final int MIN_DATAGRAMS_PER_RUN = 4;

    /**
     * The number of socket reads over which statistics are collected before each decision to enable or disable
     * coalescing.
     */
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

    /**
     * Updates the statistics after a read without UDP_GRO, and returns whether UDP_GRO should now be enabled.
     *
     * @param count the number of datagrams that were read
     * @param runsInBatch the number of sequences of consecutive datagrams from one sender among them
     */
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
