package org.trestle.xmpp.handover;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.placement.CallPlacementStore;

/**
 * The table of {@link CallRecord}s. A call has one row, and one more for each {@link Seat} and {@link DirectSession}. A node applies its updates of a call in
 * their order, and combines those that arrive during a commit. Thread-safe.
 */
public final class CallRecordStore {
    public static final String TABLE = "bridge-calls";

    static final int MAX_ROWS = 100_000;
    private static final int MAX_QUEUED_UPDATES = 50_000;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private static final class Batch {
        final List<Consumer<CallRecord>> updates = new ArrayList<>();
        final CompletableFuture<Void> committed = new CompletableFuture<>();
        boolean hasOverflowed;
    }

    private final Cluster cluster;
    private final BridgeInstances instances;
    private final Timers timers;
    private final BackgroundTaskHealth health;
    /** The next batch of each call that has a commit in flight. The map guards the batches and their total size. */
    private final Map<Jid, Batch> queued = new HashMap<>();

    private int queuedUpdates;
    private volatile boolean closed;

    CallRecordStore(Cluster cluster, BridgeInstances instances, Timers timers, MeterRegistry registry) {
        this.cluster = cluster;
        this.instances = instances;
        this.timers = timers;
        this.health = new BackgroundTaskHealth("call-records", registry);
    }

    private static String keyOf(Jid call) {
        return CallPlacementStore.keyOf(call) + ' ';
    }

    /** Returns a call's own row for a backup. The copy will lack later changes, so it must not create a protected room away from its home. */
    public static Row rowToSave(Row row) {
        CallRecord record = decode(List.of(row), Instant.EPOCH).get(0);
        record.attachToHome(instance -> "");
        record.settings().isCreationSeen &= !record.settings().isProtected();
        record.settings().lacksOnlyMembers = false;
        return new Row(TABLE, row.key(), FORMAT.write(record::write), row.version());
    }

    /** Returns the records of a bridge's calls, or of all calls if the domain is empty. It omits the idle rooms, which can be many. */
    static List<CallRecord> read(Tables tables, String domain) {
        return decode(withoutIdleRooms(tables.rows(TABLE, domain.isEmpty() ? "" : domain + ' ')), Instant.EPOCH);
    }

    static List<CallRecord> readWithIdleRooms(Tables tables, String domain) {
        return decode(tables.rows(TABLE, domain + ' '), Instant.EPOCH);
    }

    List<Jid> addresses() {
        return cluster.tables().rows(TABLE).stream()
                .map(CallPlacementStore::addressOf)
                .distinct()
                .toList();
    }

    /** Begins a change that empties a room's record unless it changes first. The seats stay. */
    static Change.Builder erasureOf(Tables tables, Jid call) {
        Row row = tables.get(TABLE, keyOf(call));
        byte[] empty = FORMAT.write(new CallRecord(call, Instant.EPOCH)::write);
        return Change.of().put(TABLE, keyOf(call), empty, row == null ? Change.ABSENT : row.version());
    }

    /** Returns the rows of the calls that have more than their own row. */
    private static List<Row> withoutIdleRooms(List<Row> rows) {
        List<Row> selected = new ArrayList<>();
        int end;
        for (int start = 0; start < rows.size(); start = end) {
            end = start + 1;
            while (end < rows.size()
                    && rows.get(end).key().startsWith(rows.get(start).key())) {
                end++;
            }
            if (end > start + 1) {
                selected.addAll(rows.subList(start, end));
            }
        }
        return selected;
    }

    /** A call's own row precedes those of its seats, because its key is their prefix. */
    private static List<CallRecord> decode(List<Row> rows, Instant now) {
        List<CallRecord> calls = new ArrayList<>();
        String prefix = null;
        for (Row row : rows) {
            if (prefix != null && row.key().startsWith(prefix + DirectSession.KEY_PREFIX)) {
                DirectSession session = FORMAT.read(row.value(), DirectSession::read);
                calls.getLast().directSessions.put(session.key(), session);
            } else if (prefix != null && row.key().startsWith(prefix)) {
                calls.getLast().add(FORMAT.read(row.value(), Seat::read));
            } else {
                prefix = row.key();
                calls.add(FORMAT.read(row.value(), in -> CallRecord.read(in, CallPlacementStore.addressOf(row), now)));
            }
        }
        return calls;
    }

    List<CallRecord> all(String domain) {
        return read(cluster.tables(), domain);
    }

    @Nullable
    CallRecord find(Jid call) {
        List<Row> rows = cluster.tables().rows(TABLE, keyOf(call));
        return rows.isEmpty() ? null : decode(rows, timers.now()).get(0);
    }

    @Nullable
    CallRecord findWithoutSeats(Jid call) {
        Row row = cluster.tables().get(TABLE, keyOf(call));
        return row == null ? null : decode(List.of(row), Instant.EPOCH).get(0);
    }

    @Nullable
    Seat findSeat(Jid call, Jid user) {
        Row row = cluster.tables().get(TABLE, keyOf(call) + user);
        return row == null ? null : FORMAT.read(row.value(), Seat::read);
    }

    /** Returns the sessions of all resources of a peer. */
    List<DirectSession> findDirectSessions(Jid call, Jid peer) {
        return cluster.tables().rows(TABLE, keyOf(call) + DirectSession.keyOf(peer, "")).stream()
                .map(row -> FORMAT.read(row.value(), DirectSession::read))
                .toList();
    }

    int bytesWithoutSeats(Jid call) {
        Row row = cluster.tables().get(TABLE, keyOf(call));
        return row == null ? 0 : row.key().length() + row.value().length;
    }

    int size() {
        return cluster.tables().size(TABLE);
    }

    /** Reports the call of each changed row, on the thread that applies the log. */
    ListenerRegistration onChanged(Consumer<Jid> listener) {
        return cluster.tables().watch(TABLE, (before, after) -> {
            listener.accept(CallPlacementStore.addressOf(after == null ? Objects.requireNonNull(before) : after));
        });
    }

    /** Returns whether this node has updates of a call that the table may not show yet. */
    boolean isUpdating(Jid call) {
        synchronized (queued) {
            return queued.containsKey(call);
        }
    }

    /** Changes a record. The update is repeated after a conflict or a failure, so it must have no other effects. The result never fails. */
    CompletableFuture<Void> update(Jid call, Consumer<CallRecord> update) {
        boolean isIdle;
        Batch batch;
        synchronized (queued) {
            isIdle = !queued.containsKey(call);
            batch = queued.computeIfAbsent(call, first -> new Batch());
            if (queuedUpdates < MAX_QUEUED_UPDATES) {
                queuedUpdates++;
                batch.updates.add(update);
            } else {
                batch.hasOverflowed = true;
            }
        }
        if (isIdle) {
            commitNext(call);
        }
        return batch.committed;
    }

    private void commitNext(Jid call) {
        Batch batch;
        synchronized (queued) {
            batch = Objects.requireNonNull(queued.remove(call));
            if (batch.updates.isEmpty() && !batch.hasOverflowed) {
                return;
            }
            queued.put(call, new Batch());
        }
        List<Consumer<CallRecord>> updates = new ArrayList<>(batch.updates);
        if (batch.hasOverflowed) {
            updates.add(CallRecordStore::markGaps);
        }
        commit(call, batch, updates);
    }

    private void commit(Jid call, Batch batch, List<Consumer<CallRecord>> updates) {
        health.watch(OptimisticUpdate.commit(
                        cluster.tables()::commit,
                        () -> new OptimisticUpdate.Plan<>(plan(call, updates), true),
                        () -> new ClusterUnavailableException("the record of " + call + " keeps changing")))
                .whenComplete((done, failure) -> {
                    if (failure == null || closed) {
                        synchronized (queued) {
                            queuedUpdates -= batch.updates.size();
                        }
                        commitNext(call);
                        batch.committed.complete(null);
                        return;
                    }
                    Throwable cause = FailureCauses.cause(failure);
                    boolean isTemporary =
                            cause instanceof ClusterUnavailableException && !(cause instanceof StateFullException);
                    timers.after(
                            RETRY_DELAY,
                            () -> commit(call, batch, isTemporary ? updates : List.of(CallRecordStore::markGaps)));
                });
    }

    /** This replaces the updates that had to be discarded, so that the call is never continued with outdated settings. */
    private static void markGaps(CallRecord call) {
        call.settings().hasGaps = true;
    }

    private @Nullable Change plan(Jid call, List<Consumer<CallRecord>> updates) {
        String prefix = keyOf(call);
        Instant now = timers.now();
        List<Row> rows = cluster.tables().rows(TABLE, prefix);
        CallRecord record =
                rows.isEmpty() ? new CallRecord(call, now) : decode(rows, now).get(0);
        Map<String, byte[]> before = new HashMap<>();
        rows.forEach(row -> before.put(row.key(), row.value()));
        if (ReadSet.untracked(() -> instances.pools().isPool(call.domain()))) {
            record.attachToHome(instance -> instances.nameOf(call.domain(), instance));
        }
        updates.forEach(each -> each.accept(record));

        Change.Builder change = Change.of();
        Lease lease = null;
        for (Seat seat : record.seats()) {
            byte[] earlier = before.remove(prefix + seat.user);
            if (!Arrays.equals(earlier, FORMAT.write(seat::write))) {
                boolean hadLeft = earlier != null && FORMAT.read(earlier, Seat::read).state == Seat.State.LEFT;
                if (!hadLeft || seat.state != Seat.State.LEFT) {
                    lease = lease == null ? instances.leaseOf(call) : lease;
                    seat.touch(lease, now);
                }
                change.put(TABLE, prefix + seat.user, FORMAT.write(seat::write));
            }
        }
        record.directSessions.forEach((key, session) -> {
            byte[] value = FORMAT.write(session::write);
            if (!Arrays.equals(before.remove(prefix + key), value)) {
                change.put(TABLE, prefix + key, value);
            }
        });
        if (record.isNeeded()) {
            byte[] value = FORMAT.write(record::write);
            if (!Arrays.equals(before.remove(prefix), value)) {
                change.put(TABLE, prefix, value);
            }
        }
        before.keySet().forEach(key -> change.delete(TABLE, key));
        Change built = change.build();
        return built.ops().isEmpty() ? null : built;
    }

    void close() {
        closed = true;
    }
}
