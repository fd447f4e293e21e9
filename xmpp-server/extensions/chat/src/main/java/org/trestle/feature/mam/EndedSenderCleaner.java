package org.trestle.feature.mam;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.xmpp.archive.ArchiveDeduplicationTable;

/** Deletes the rows of {@link ArchiveDeduplicationTable} whose session has ended or whose stream has long been idle. */
final class EndedSenderCleaner implements AutoCloseable {
    private static final String TABLE = ArchiveDeduplicationTable.TABLE;
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    /** Limits the time for which one run occupies the timers' thread. */
    private static final int MAX_SCANNED_ROWS = 2_000;

    private static final int MAX_DELETED_ROWS = 200;

    /** The number of passes for which the sequence number of an idle server-to-server stream is kept. */
    private static final int STREAM_RETENTION_PASSES = 20;

    private final Cluster cluster;
    private final ClusterTask task;

    // Only the task's runs use these fields, and they do not overlap.

    /** The index of the last applied log entry at the end of each recent pass over the table, oldest first. */
    private final Queue<Long> recentIndexes = new ArrayDeque<>();

    private long oldIndex;

    /** The number of rows that the current pass has checked and kept. */
    private int position;

    EndedSenderCleaner(Cluster cluster, Timers timers, BackgroundTaskHealth health) {
        this.cluster = cluster;
        this.task =
                new ClusterTask(cluster, timers, health, () -> cluster.tables().size(TABLE) > 0, this::clean);
        task.repeatEvery(INTERVAL);
    }

    /** Continues the pass over the table, and completes with true if rows remain to be checked. */
    private CompletionStage<Boolean> clean() {
        Change.Builder change = Change.of();
        int deleted = 0;
        Iterator<Row> rows = cluster.tables().rowsFrom(TABLE, position);
        for (int scanned = 0; rows.hasNext() && scanned < MAX_SCANNED_ROWS && deleted < MAX_DELETED_ROWS; scanned++) {
            Row row = rows.next();
            if (ArchiveDeduplicationTable.isObsolete(row, cluster.directory(), oldIndex)) {
                // The version protects a row that its sender has just used again. Rows that a conflict leaves
                // behind are deleted by the next pass.
                change.delete(TABLE, row.key(), row.version());
                deleted++;
            } else {
                position++;
            }
        }
        boolean more = rows.hasNext();
        if (!more) {
            endPass();
        }
        return deleted == 0
                ? CompletableFuture.completedFuture(more)
                : cluster.tables().commit(change.build()).thenApply(outcome -> more);
    }

    private void endPass() {
        position = 0;
        recentIndexes.add(cluster.directory().appliedIndex());
        if (recentIndexes.size() > STREAM_RETENTION_PASSES) {
            oldIndex = recentIndexes.remove();
        }
    }

    @Override
    public void close() {
        task.close();
    }
}
