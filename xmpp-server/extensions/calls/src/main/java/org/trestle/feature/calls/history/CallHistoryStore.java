package org.trestle.feature.calls.history;

import java.io.DataInputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.calls.live.CallEvent;
import org.trestle.feature.calls.live.CallEventQueue;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.Store;
import org.trestle.store.StoreReader;
import org.trestle.store.StoreWrite;
import org.trestle.store.replica.StoreLimits;
import org.trestle.xmpp.policy.ClusterWideSetting;

/**
 * Keeps the records of calls and participants in archives of the store, and the events that the webhook has not received.
 * Stateless and thread-safe.
 */
public final class CallHistoryStore {
    static final String TOTALS_TABLE = CallEventQueue.TOTALS_TABLE;
    static final int DEFAULT_RETENTION_DAYS = 30;
    static final ClusterWideSetting<Integer> RETENTION_DAYS =
            new ClusterWideSetting<>("call_history.days", Integer::valueOf, days -> Integer.toString(days));

    /** No account or room can have this name, because it is not a JID. */
    private static final String OWNER = "call history";

    /** The ended calls. The peer of a record is the ID of its space. */
    static final ArchiveIdentifier CALLS = new ArchiveIdentifier(OWNER, "calls");

    /** The ended stays of participants. The peer of a record is the ID of its call. */
    static final ArchiveIdentifier PARTICIPANTS = new ArchiveIdentifier(OWNER, "participants");

    static final ArchiveIdentifier UNDELIVERED = new ArchiveIdentifier(OWNER, "webhook");

    /** Even with the longest names, this many events fit into one write. */
    private static final int EVENTS_PER_WRITE = 100;

    /** An event that is queued for longer is waiting for the store to recover. */
    private static final Duration STORING_TIME = Duration.ofSeconds(5);

    private static final String COMPLETED = "completed-connections";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;
    private final Store store;
    private final Timers timers;

    CallHistoryStore(Tables tables, Store store, Timers timers) {
        this.tables = tables;
        this.store = store;
        this.timers = timers;
    }

    /** Returns how many stays of participants have ended in this cluster, whatever the retention is. */
    public static long completedConnections(Tables tables) {
        return count(tables.get(TOTALS_TABLE, COMPLETED));
    }

    private static long count(@Nullable Row row) {
        return row == null ? 0 : FORMAT.read(row.value(), DataInputStream::readLong);
    }

    /** Completes with true if a write to the replicated tables shortens the retention while there are records. */
    public static CompletionStage<Boolean> endangersRecords(Change.Op write, Tables tables, StoreReader store) {
        if (!write.table().equals(ClusterWideSetting.TABLE) || !write.key().equals(RETENTION_DAYS.name())) {
            return CompletableFuture.completedFuture(false);
        }
        int days = write.delete()
                ? DEFAULT_RETENTION_DAYS
                : Integer.parseInt(new String(write.value(), StandardCharsets.UTF_8));
        return days >= retentionDays(tables)
                ? CompletableFuture.completedFuture(false)
                : store.query(ArchiveQuery.of(CALLS).max(1).build())
                        .thenApply(page -> !page.records().isEmpty());
    }

    int retentionDays() {
        return retentionDays(tables);
    }

    private static int retentionDays(Tables tables) {
        return Objects.requireNonNullElse(RETENTION_DAYS.get(tables), DEFAULT_RETENTION_DAYS);
    }

    /** Returns the time of the newest record that a retention would delete, in milliseconds since 1970. */
    long expiredThrough(int days) {
        return expiredThrough(days, timers.now());
    }

    private static long expiredThrough(int days, Instant now) {
        return days == 0
                ? Long.MAX_VALUE - 1
                : Math.max(0, now.minus(Duration.ofDays(days)).toEpochMilli());
    }

    /** Starts a query for the records from this time on, without those that have expired but are not deleted yet. */
    ArchiveQuery.Builder since(ArchiveIdentifier archive, long time) {
        return ArchiveQuery.of(archive).start(Math.max(time, expiredThrough(retentionDays()) + 1));
    }

    CompletionStage<ArchivePage> query(ArchiveQuery.Builder query) {
        return store.query(query.build());
    }

    /**
     * Returns why records may be missing from a time on.
     *
     * @param since 0 for all records within the retention
     * @param oldest the first page of the whole archive
     */
    List<String> gaps(long since, ArchivePage oldest) {
        Instant now = timers.now();
        StoreLimits limits = StoreLimits.of(tables);
        long expired = expiredThrough(retentionDays());
        long start = since == 0 ? expired : since;
        List<String> gaps = new ArrayList<>();
        if (start < expired || retentionDays() == 0) {
            gaps.add("records are kept for only " + retentionDays() + " days (\"call history retention\")");
        }
        if (start < limits.retentionStart(now)) {
            gaps.add("the store keeps records for only " + limits.retentionDays() + " days (\"xmpp store limits\")");
        }
        // The store does not record what a quota has deleted, so the archive's size is estimated generously.
        int recordBytes = oldest.records().stream()
                .mapToInt(record -> record.payload().length)
                .max()
                .orElse(0);
        if (3L * recordBytes * oldest.total() > limits.archiveBytes()
                && start < oldest.records().get(0).time()) {
            gaps.add("the quota of an archive may have deleted the oldest records (\"xmpp store limits\")");
        }
        if (CallEventQueue.oldest(tables, 1).stream()
                .anyMatch(row ->
                        CallEvent.decode(row.value()).time().plus(STORING_TIME).isBefore(now))) {
            gaps.add(tables.size(CallEventQueue.TABLE) + " events are not stored yet (\"xmpp store status\")");
        }
        long dropped = CallEventQueue.lastDropMillis(tables);
        if (dropped >= start) {
            gaps.add("records were lost until " + Instant.ofEpochMilli(dropped) + ", because the store refused writes");
        }
        return gaps;
    }

    boolean hasQueuedEvents() {
        return tables.size(CallEventQueue.TABLE) > 0;
    }

    /**
     * Moves the oldest queued events to the archives, and completes with true if more are queued. The change is conditional on
     * their rows, so an event is stored once even if several nodes do this at the same time.
     */
    CompletionStage<Boolean> storeQueuedEvents() {
        Row total = tables.get(TOTALS_TABLE, COMPLETED);
        boolean keepsRecords = retentionDays() > 0;
        boolean hasWebhook = CallWebhook.of(tables) != null;
        Change.Builder change = Change.of();
        StoreWrite write = store.write();
        long completed = count(total);
        for (Row row : CallEventQueue.oldest(tables, EVENTS_PER_WRITE)) {
            CallEvent event = CallEvent.decode(row.value());
            List<ArchiveEntry> entries = new ArrayList<>();
            if (keepsRecords && event.isEnd()) {
                entries.add(
                        event.participant() == null
                                ? new ArchiveEntry(CALLS, event.space().id())
                                : new ArchiveEntry(PARTICIPANTS, event.call()));
            }
            if (hasWebhook) {
                entries.add(new ArchiveEntry(UNDELIVERED, ""));
            }
            if (!entries.isEmpty()) {
                write.append(entries, row.value());
            }
            completed += event.type() == CallEvent.Type.PARTICIPANT_LEFT ? 1 : 0;
            change.delete(CallEventQueue.TABLE, row.key(), row.version());
        }
        long sum = completed;
        change.put(
                TOTALS_TABLE,
                COMPLETED,
                FORMAT.write(out -> out.writeLong(sum)),
                total == null ? Change.ABSENT : total.version());
        write.addTo(change);
        return tables.commit(change.build()).thenApply(outcome -> hasQueuedEvents());
    }

    /** Deletes the records that are older than the retention. */
    CompletionStage<?> deleteExpired() {
        long through = expiredThrough(retentionDays(), timers.confirmedNow());
        return delete(CALLS, through).thenCompose(done -> delete(PARTICIPANTS, through));
    }

    /** Deletes the records of an archive up to a time. It commits nothing if there are none. */
    CompletionStage<?> delete(ArchiveIdentifier archive, long through) {
        return query(ArchiveQuery.of(archive).end(through).max(1))
                .thenCompose(page -> page.records().isEmpty()
                        ? CompletableFuture.<Void>completedFuture(null)
                        : store.write().trim(archive, through).commit().thenAccept(outcome -> {}));
    }

    CompletionStage<?> markDelivered(List<ArchiveRecord> events) {
        StoreWrite write = store.write();
        events.forEach(event -> write.remove(UNDELIVERED, event.id()));
        return write.commit();
    }
}
