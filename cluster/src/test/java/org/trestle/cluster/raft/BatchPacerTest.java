package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class BatchPacerTest {
    private static final long MILLISECOND = 1_000_000;

    private long spanMillis;
    private long flushMillis = 30;

    /** Returns a pacer that has measured these commit times, and has sent a batch at time 0. */
    private BatchPacer pacer(int bytesInFlight, int... commitMillis) {
        BatchPacer pacer = new BatchPacer(() -> spanMillis * MILLISECOND, () -> flushMillis * MILLISECOND);
        for (int millis : commitMillis) {
            pacer.committed(millis * MILLISECOND, 0);
        }
        pacer.sent(0, bytesInFlight);
        return pacer;
    }

    @Test
    void batchesAreSpreadOverASlowCommit() {
        assertEquals(5 * MILLISECOND, pacer(100, 40, 60, 80).waitNanos(0, 0, false));
    }

    @Test
    void fastDisksGetOneBatchPerCommitEvenOnABusyHost() {
        flushMillis = 1;
        assertEquals(BatchPacer.UNTIL_COMMIT, pacer(100, 1, 1, 1).waitNanos(0, 0, false));
        assertEquals(30 * MILLISECOND, pacer(100, 20, 30, 40).waitNanos(0, 0, false));
    }

    @Test
    void nothingFollowsAnOverdueBatch() {
        assertEquals(BatchPacer.UNTIL_COMMIT, pacer(100, 40).waitNanos(80 * MILLISECOND, 0, false));
    }

    @Test
    void onlyUrgentCommandsFollowAFullBatchWithinASite() {
        BatchPacer pacer = pacer(CommandBatcher.BATCH_BYTES, 40);
        assertEquals(BatchPacer.UNTIL_COMMIT, pacer.waitNanos(0, 0, false));
        assertEquals(0, pacer.waitNanos(0, 0, true));
        spanMillis = 20;
        assertEquals(5 * MILLISECOND, pacer.waitNanos(0, 0, false));
    }
}
