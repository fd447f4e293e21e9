package org.trestle.feature.muc.maintenance;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.ReplicatedRoomEventBatch;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.store.BanReasonStore;
import org.trestle.feature.muc.store.BatchedRoomDeleter;
import org.trestle.feature.muc.store.QuotaCheckingRoomWriter;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomMemoryAccounting;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.muc.store.RoomUpdate;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * Removes room data that is no longer needed: empty temporary rooms, leftover rows of destroyed rooms, and the
 * affiliations and nicknames of anonymous users who have disconnected. It checks every room periodically, so it also
 * cleans up after earlier releases. Every node runs the cleanup, but the writes are conditional, so each takes effect
 * only once. Thread-safe.
 */
public final class RoomCleanup implements AutoCloseable {
    private static final int MAX_ROOMS_PER_STEP = 100;
    private static final int MAX_BYTES_PER_STEP = 512 << 10;
    private static final Duration CONFLICT_DELAY = Duration.ofMillis(200);
    private static final Duration FAILURE_DELAY = Duration.ofSeconds(2);
    private static final String PLAIN_NOTICE =
            BatchedRoomDeleter.notice(null, null).toString();

    private final Cluster cluster;
    private final Tables tables;
    private final RoomStore store;
    private final RoomMemoryAccounting ledger;
    private final QuotaCheckingRoomWriter writer;
    private final Accounts accounts;
    private final Timers timers;
    private final BackgroundTaskHealth monitor;

    /** Guards {@link #queue}, {@link #running} and {@link #failed}. */
    private final Object lock = new Object();

    /** The addresses of the rooms to check. */
    private final Set<String> queue = new LinkedHashSet<>();

    private boolean running;
    /**
     * The addresses of the rooms whose last cleanup attempt failed. The cleanup alarm stays raised until this set is
     * empty.
     */
    private final Set<String> failed = new HashSet<>();

    private volatile boolean closed;

    public RoomCleanup(
            FeatureServices services, RoomStore store, RoomMemoryAccounting ledger, QuotaCheckingRoomWriter writer) {
        this.cluster = services.cluster();
        this.tables = cluster.tables();
        this.store = store;
        this.ledger = ledger;
        this.writer = writer;
        this.accounts = services.accounts();
        this.timers = services.timers();
        this.monitor = new BackgroundTaskHealth("room-cleanup", services.registry());
    }

    /**
     * Schedules the deletion of a destroyed room's remaining rows, which are left if the room was too large to delete
     * in one commit. Runs on the thread that applies the log.
     */
    public void onEvents(LiveRoom live, Row events) {
        if (live.room() != null || tables.get(RoomStore.ROOMS, live.address().toString()) != null) {
            return;
        }
        if (!live.occupants().isEmpty()
                && ReplicatedRoomEventBatch.decode(events.value()).events().stream()
                                .findFirst()
                                .orElse(null)
                        instanceof RoomEvent.Left went
                && !went.extraXml().isEmpty()) {
            live.destroyNotice(went.extraXml());
        }
        // Delay the cleanup of the destroyed room. The node that destroyed it is about to delete its last row, and then
        // there is usually nothing left to clean up.
        enqueue(List.of(live.address().toString()), CONFLICT_DELAY);
    }

    public void check(BareJid room) {
        enqueue(List.of(room.toString()), Duration.ZERO);
    }

    void checkAll() {
        List<String> addresses = ledger.addresses();
        synchronized (lock) {
            // Also recheck the rooms whose cleanup failed here. Another node may have removed them since, and the alarm
            // must then be cleared.
            addresses.addAll(failed);
            enqueue(addresses, Duration.ZERO);
        }
    }

    private void enqueue(List<String> addresses, Duration delay) {
        synchronized (lock) {
            queue.addAll(addresses);
            if (!running && !queue.isEmpty()) {
                running = true;
                timers.after(delay, this::step);
            }
        }
    }

    private @Nullable String poll() {
        synchronized (lock) {
            Iterator<String> first = queue.iterator();
            if (!first.hasNext()) {
                return null;
            }
            String address = first.next();
            first.remove();
            return address;
        }
    }

    private void step() {
        if (closed || !cluster.serving()) {
            abandon(); // All rooms are checked again once the node is back in service.
            return;
        }
        List<CompletableFuture<Duration>> attempts = new ArrayList<>();
        tables.batch(() -> {
            long bytes = 0;
            for (int count = 0; count < MAX_ROOMS_PER_STEP && bytes < MAX_BYTES_PER_STEP; count++) {
                String address = poll();
                if (address == null) {
                    break;
                }
                bytes += attempt(address, attempts);
            }
        });
        CompletableFuture.allOf(attempts.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> resume(attempts.stream()
                        .map(CompletableFuture::join)
                        .max(Comparator.naturalOrder())
                        .orElse(Duration.ZERO)));
    }

    private void abandon() {
        synchronized (lock) {
            queue.clear();
            running = false;
        }
    }

    private void resume(Duration delay) {
        synchronized (lock) {
            running = false;
            enqueue(List.of(), delay);
        }
    }

    /**
     * Submits the next cleanup change for a room, and returns the change's size in bytes. Adds a future to
     * {@code attempts} that completes with the time to wait before the next cleanup step.
     */
    private long attempt(String address, List<CompletableFuture<Duration>> attempts) {
        try {
            Change change = new ReadSet().decide(() -> nextChange(address));
            if (change == null) {
                succeeded(address);
                return 0;
            }
            attempts.add(writer.commit(change)
                    .handle((outcome, failure) -> {
                        enqueue(List.of(address), Duration.ZERO);
                        if (failure != null) {
                            failed(address, failure);
                            return FAILURE_DELAY;
                        }
                        return outcome.applied() ? Duration.ZERO : CONFLICT_DELAY;
                    })
                    .toCompletableFuture());
            return change.ops().stream()
                    .mapToLong(op -> (long) op.key().length() + op.value().length)
                    .sum();
        } catch (RuntimeException internalError) {
            failed(address, internalError); // Continue with the other rooms. The next periodic pass retries this one.
            return 0;
        }
    }

    private void failed(String address, Throwable failure) {
        synchronized (lock) {
            failed.add(address);
            monitor.failed(failure);
        }
    }

    private void succeeded(String address) {
        synchronized (lock) {
            if (failed.remove(address) && failed.isEmpty()) {
                monitor.succeeded();
            }
        }
    }

    private @Nullable Change nextChange(String address) {
        LiveRoom live = store.find(address);
        if (tables.get(RoomStore.ROOMS, address) == null) {
            String notice = live == null ? null : live.destroyNotice();
            return BatchedRoomDeleter.remains(tables, address, notice == null ? PLAIN_NOTICE : notice);
        }
        Room room = live == null ? null : live.room();
        if (live == null || room == null) {
            return null; // The room has just been created, and this node has not decoded it yet.
        }
        ReadSet.untracked(() -> {
            ledger.review(address); // The accounting does not influence the change.
            return address;
        });
        Change.Builder change = Change.of();
        if (store.isAbandoned(live)) {
            change.require(Precondition.Count.atMost(RoomStore.OCCUPANTS, address + "/", 0));
            store.delete(change, live, room);
            store.publish(change, live, List.of());
            return change.build();
        }
        Room cleaned = withoutAnonymousLeftovers(address, room);
        if (!cleaned.equals(room)) {
            store.put(change, live, cleaned);
            return change.build();
        }
        List<Row> names = new ArrayList<>(tables.rows(ReservedNicknames.TABLE, address + "/"));
        names.removeIf(row -> !isEndedAnonymous(row.key().substring(address.length() + 1)));
        names.addAll(BanReasonStore.obsoleteRows(tables, address, room));
        if (BatchedRoomDeleter.deleteRows(change, names) > 0) {
            return change.build();
        }
        Row events = tables.get(RoomStore.EVENTS, address + "/" + RoomStore.TRANSIENT_SUFFIX);
        return events == null || events.value().length <= RoomMemoryQuotaCalculator.MAX_STORED_EVENT_BYTES
                ? null
                : change.put(events.table(), events.key(), QuotaCheckingRoomWriter.NO_EVENTS)
                        .build();
    }

    /**
     * Returns the room without the affiliations of anonymous users whose sessions have ended. A persistent room that
     * belongs only to anonymous users is also made temporary.
     */
    private Room withoutAnonymousLeftovers(String address, Room room) {
        List<String> ended = room.affiliations().keySet().stream()
                .filter(this::isEndedAnonymous)
                .toList();
        Room cleaned = ended.isEmpty() ? room : room.with(ended, Affiliation.NONE);
        return room.config().persistent() && !belongsToAnAccount(address, room)
                ? RoomUpdate.temporary(cleaned)
                : cleaned;
    }

    private boolean belongsToAnAccount(String address, Room room) {
        String creator = RoomMemoryQuotaCalculator.creator(tables, address, null);
        return (creator != null && !accounts.isAnonymous(creator))
                || room.affiliations().entrySet().stream()
                        .anyMatch(each -> each.getValue() == Affiliation.OWNER
                                ? !accounts.isAnonymous(each.getKey())
                                : each.getValue().atLeast(Affiliation.MEMBER) && accounts.exists(each.getKey()));
    }

    private boolean isEndedAnonymous(String jid) {
        return accounts.isAnonymous(jid) && cluster.directory().bindings(jid).isEmpty();
    }

    @Override
    public void close() {
        closed = true;
    }
}
