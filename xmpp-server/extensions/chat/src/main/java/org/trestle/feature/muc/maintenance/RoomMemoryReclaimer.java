package org.trestle.feature.muc.maintenance;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.OccupantSnapshot;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.protocol.RoomPresenceHandler;
import org.trestle.feature.muc.store.BatchedRoomDeleter;
import org.trestle.feature.muc.store.QuotaCheckingRoomWriter;
import org.trestle.feature.muc.store.RoomMemoryAccounting;
import org.trestle.feature.muc.store.RoomMemoryAccounting.RowId;
import org.trestle.feature.muc.store.RoomMemoryPool;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator.Charge;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator.Kind;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator.Payer;
import org.trestle.feature.muc.store.RoomQuota;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * Frees memory when a {@link RoomMemoryPool}, the room memory for one class of users, is nearly full. It first drops the
 * oldest messages of the rooms with the largest history. If that is not enough, it removes from their rooms the
 * anonymous users and guests who use the most memory. It never removes registered users, meeting participants with
 * ordinary memory usage, or persistent rooms. Thread-safe.
 */
public final class RoomMemoryReclaimer {
    private static final Duration DELAY = Duration.ofMillis(200);
    /**
     * The delay after a pass that found nothing to free. It is longer than the normal delay, because each pass scans
     * all rows of the memory pool.
     */
    private static final Duration IDLE_DELAY = Duration.ofSeconds(2);

    private static final int HISTORY_TARGET_PERCENT = 60;
    private static final int EVICTION_PERCENT = 80;
    private static final int MIN_EVICTED_PARTICIPANT_BYTES = 32 << 10;
    private static final int MAX_EVICTIONS_PER_PASS = 500;

    /** The occupant is removed by the service for a technical reason (XEP-0045, status codes 307 and 333). */
    private static final List<Integer> REMOVED = List.of(307, 333);

    private final Cluster cluster;
    private final Timers timers;
    private final RoomStore store;
    private final RoomMemoryAccounting ledger;
    private final RoomQuota quota;
    private final RoomPresenceHandler presenceHandler;
    private final QuotaCheckingRoomWriter writer;
    private final BackgroundTaskHealth monitor;
    private final Set<RoomMemoryPool> scheduled = ConcurrentHashMap.newKeySet();
    private final Set<RoomMemoryPool> idle = ConcurrentHashMap.newKeySet();

    public RoomMemoryReclaimer(
            FeatureServices services,
            RoomStore store,
            RoomMemoryAccounting ledger,
            RoomQuota quota,
            RoomPresenceHandler presenceHandler,
            QuotaCheckingRoomWriter writer) {
        this.cluster = services.cluster();
        this.timers = services.timers();
        this.store = store;
        this.ledger = ledger;
        this.quota = quota;
        this.presenceHandler = presenceHandler;
        this.writer = writer;
        this.monitor = new BackgroundTaskHealth("room-shedding", services.registry());
    }

    public void reclaim(RoomMemoryPool pool) {
        if (scheduled.add(pool)) {
            timers.after(idle.contains(pool) ? IDLE_DELAY : DELAY, () -> pass(pool));
        }
    }

    private void pass(RoomMemoryPool pool) {
        List<CompletableFuture<?>> commits = new ArrayList<>();
        try {
            if (cluster.serving()) {
                changes(pool)
                        .forEach(change -> commits.add(writer.commit(change).toCompletableFuture()));
            }
        } catch (RuntimeException internalError) {
            monitor.failed(internalError);
            scheduled.remove(pool);
            return;
        }
        monitor.watch(CompletableFuture.allOf(commits.toArray(CompletableFuture<?>[]::new)))
                .whenComplete((done, failure) -> {
                    if (commits.isEmpty() || failure != null) {
                        idle.add(pool);
                    } else {
                        idle.remove(pool);
                    }
                    scheduled.remove(pool);
                    if (!commits.isEmpty()) {
                        reclaim(pool);
                    }
                });
    }

    private List<Change> changes(RoomMemoryPool pool) {
        long used = ledger.used(pool);
        long onePercent = quota.limit(pool) / 100;
        if (used <= onePercent * HISTORY_TARGET_PERCENT) {
            return List.of();
        }
        Map<RowId, Charge> charges = ledger.charges(pool);
        Change.Builder history = Change.of();
        if (BatchedRoomDeleter.deleteRows(history, historyToDrop(charges, used - onePercent * HISTORY_TARGET_PERCENT))
                > 0) {
            quota.recordRefusal(pool);
            return List.of(history.build());
        }
        return pool.isAnonymous() && used > onePercent * EVICTION_PERCENT
                ? evictions(pool, charges, used - onePercent * RoomQuota.OPTIONAL_PERCENT)
                : List.of();
    }

    /**
     * Selects history messages to delete until they add up to {@code excess} bytes. Each step selects the oldest
     * message of the room that has the largest remaining history.
     */
    private List<Row> historyToDrop(Map<RowId, Charge> charges, long excess) {
        // Messages are deleted in descending order of rank. The rank of a message is its own size plus the size of all
        // newer messages in its room.
        record Ranked(Row row, long bytes, long rank) {}
        List<Ranked> messages = new ArrayList<>();
        charges.forEach((id, charge) -> {
            Row row = charge.kind() == Kind.HISTORY ? cluster.tables().get(id.table(), id.key()) : null;
            if (row != null) {
                messages.add(new Ranked(row, charge.bytes(), 0));
            }
        });
        messages.sort(Comparator.comparingLong(message -> -message.row().version()));
        Map<String, Long> sizes = new HashMap<>();
        messages.replaceAll(each -> new Ranked(
                each.row(),
                each.bytes(),
                sizes.merge(RoomStore.roomOf(each.row().key()), each.bytes(), Long::sum)));
        messages.sort(Comparator.<Ranked>comparingLong(message -> -message.rank())
                .thenComparingLong(message -> message.row().version()));
        List<Row> rows = new ArrayList<>();
        long freed = 0;
        for (Iterator<Ranked> all = messages.iterator(); all.hasNext() && freed < excess; ) {
            Ranked message = all.next();
            rows.add(message.row());
            freed += message.bytes();
        }
        return rows;
    }

    private List<Change> evictions(RoomMemoryPool pool, Map<RowId, Charge> charges, long excess) {
        Map<Payer, List<RowId>> rows = new HashMap<>();
        Map<Payer, Long> sizes = new HashMap<>();
        charges.forEach((id, charge) -> {
            sizes.merge(charge.payer(), charge.bytes(), Long::sum);
            if (charge.kind() == Kind.OCCUPANT
                    || (pool == RoomMemoryPool.ANONYMOUS && charge.kind() == Kind.TEMPORARY_ROOM)) {
                rows.computeIfAbsent(charge.payer(), payer -> new ArrayList<>()).add(id);
            }
        });
        long floor = pool == RoomMemoryPool.MEETINGS ? MIN_EVICTED_PARTICIPANT_BYTES : RoomQuota.SMALL_ANONYMOUS_BYTES;
        List<Map.Entry<Payer, Long>> largest = sizes.entrySet().stream()
                .filter(each -> each.getValue() > floor)
                .sorted(Map.Entry.<Payer, Long>comparingByValue()
                        .reversed()
                        .thenComparing(each -> each.getKey().name()))
                .toList();
        List<Change> changes = new ArrayList<>();
        long freed = 0;
        for (Map.Entry<Payer, Long> payer : largest) {
            if (freed >= excess || changes.size() >= MAX_EVICTIONS_PER_PASS) {
                break;
            }
            List<Change> own = evict(rows.getOrDefault(payer.getKey(), List.of()));
            if (changes.addAll(own)) {
                quota.recordRefusal(pool);
                freed += payer.getValue();
            }
        }
        return changes;
    }

    /**
     * Returns the changes that free the room memory of one user. {@code rows} are the rows that count against the
     * user's quota. Normally the changes remove the user from all rooms. If the user is in no room, they destroy the
     * temporary rooms that the user created. A room in which a registered user is present is never destroyed.
     */
    private List<Change> evict(List<RowId> rows) {
        List<Change> leaves = new ArrayList<>();
        List<Change> destructions = new ArrayList<>();
        for (RowId id : rows) {
            String address = RoomStore.roomOf(id.key());
            LiveRoom live = store.find(address);
            Room room = live == null ? null : live.room();
            if (live == null || room == null) {
                continue;
            }
            if (id.table().equals(RoomStore.OCCUPANTS)) {
                Occupant occupant = live.byNickname(id.key().substring(address.length() + 1));
                Change leave = occupant == null
                        ? null
                        : new ReadSet()
                                .decide(() -> presenceHandler.leave(
                                        live, occupant.session(), new byte[0], REMOVED, RoomEventSourceStanza.NONE));
                if (leave != null) {
                    leaves.add(leave);
                }
            } else {
                Change destruction = new ReadSet().decide(() -> destroyIfAnonymous(live, room));
                if (destruction != null) {
                    destructions.add(destruction);
                }
            }
        }
        return leaves.isEmpty() ? destructions : leaves;
    }

    private @Nullable Change destroyIfAnonymous(LiveRoom live, Room room) {
        OccupantSnapshot occupants = live.snapshot();
        occupants.requireUnchanged();
        return !room.config().persistent() && occupants.all().stream().allMatch(each -> quota.isTemporary(each.jid()))
                ? presenceHandler.destroy(live, room, BatchedRoomDeleter.notice("The server is short of memory.", null))
                : null;
    }
}
