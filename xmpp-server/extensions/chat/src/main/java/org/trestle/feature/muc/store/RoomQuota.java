package org.trestle.feature.muc.store;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.RoomMemoryAccounting.Usage;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator.Charge;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator.Kind;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator.Payer;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * Decides whether there is memory for a change of a room. The change must fit into the quota of each affected user and
 * room, and into the shared {@link RoomMemoryPool} of their class of users. The check looks only at the rows that the change
 * writes, so it covers every kind of request. A change that needs no more memory is always admitted; that includes
 * leaving a room and sending a message. Thread-safe.
 */
public final class RoomQuota {
    /**
     * When a {@link RoomMemoryPool} is fuller than this percentage, messages are no longer added to room histories.
     * Requests for more memory are also refused if the user already uses a lot.
     */
    public static final int OPTIONAL_PERCENT = 70;

    /**
     * New occupants and rooms are refused when their {@link RoomMemoryPool} is fuller than this percentage. The remaining
     * memory is kept for the presence updates of existing occupants.
     */
    private static final int NEWCOMER_PERCENT = 90;

    /**
     * The limit for changes that a call bridge or the Jitsi focus requests, as a percentage of the total memory for
     * rooms. Below this limit, such a change is admitted even if its own memory pool is full.
     */
    private static final int RESERVED_PERCENT = 95;

    // The following sizes define light memory usage. When memory is scarce, only users who stay within them may use
    // more memory.
    public static final int SMALL_ANONYMOUS_BYTES = 16 << 10;
    private static final int SMALL_ACCOUNT_BYTES = 128 << 10;
    private static final int SMALL_OCCUPANT_ROW_BYTES = 4 << 10;

    private static final int MAX_ANONYMOUS_BYTES = 320 << 10;
    private static final int MAX_MEETING_BYTES = 1 << 20;
    private static final int MAX_ANONYMOUS_HISTORY_MESSAGE_BYTES = 16 << 10;

    /**
     * The provisional total memory for rooms. It applies until every cluster node has recorded its heap size, because
     * the real limit is computed from these sizes.
     */
    private static final long DEFAULT_CAPACITY_BYTES = 20L << 20;

    private final Cluster cluster;
    private final RoomStore store;
    private final RoomMemoryQuotaCalculator costModel;
    private final RoomMemoryAccounting ledger;
    private final Map<RoomMemoryPool, Counter> refusals = new EnumMap<>(RoomMemoryPool.class);

    private volatile Consumer<RoomMemoryPool> pressure = pool -> {};

    public RoomQuota(
            Cluster cluster,
            RoomStore store,
            RoomMemoryQuotaCalculator costModel,
            RoomMemoryAccounting ledger,
            MeterRegistry registry) {
        this.cluster = cluster;
        this.store = store;
        this.costModel = costModel;
        this.ledger = ledger;
        for (RoomMemoryPool pool : RoomMemoryPool.values()) {
            refusals.put(
                    pool, ResourceBudget.observe(pool.resource, () -> ledger.used(pool), () -> limit(pool), registry));
        }
    }

    /**
     * Returns the total memory for rooms in bytes. It depends on the heap sizes of the cluster's nodes, and on the size
     * of the other replicated state.
     */
    private long capacity() {
        long share = cluster.tables().use(StateBudgets.STATE_ROOMS).limit();
        return share == 0 ? DEFAULT_CAPACITY_BYTES : share;
    }

    /**
     * Sets the listener that is called whenever a request finds a room memory pool fuller than
     * {@link #OPTIONAL_PERCENT}. The listener must not block.
     */
    public void onPressure(Consumer<RoomMemoryPool> listener) {
        pressure = listener;
    }

    /**
     * Returns the current size limit of a memory pool in bytes. This is the total memory for rooms minus the share of
     * each other pool, which is that pool's usage or its guaranteed minimum, whichever is larger. The result is kept
     * between this pool's own minimum and maximum.
     */
    public long limit(RoomMemoryPool pool) {
        long percent = capacity() / 100;
        long left = 100 * percent;
        for (RoomMemoryPool other : RoomMemoryPool.values()) {
            left -= other == pool ? 0 : Math.max(ledger.used(other), other.minPercent * percent);
        }
        return Math.max(pool.minPercent * percent, Math.min(pool.maxPercent * percent, left));
    }

    private long limit(Payer payer, String room) {
        return switch (payer.pool()) {
            case ANONYMOUS, MEETINGS -> payer.name().equals(room) ? MAX_MEETING_BYTES : MAX_ANONYMOUS_BYTES;
            case ACCOUNTS -> capacity() / 8;
            case RESERVED -> capacity() / 4;
        };
    }

    public void recordRefusal(RoomMemoryPool pool) {
        Objects.requireNonNull(refusals.get(pool)).increment();
    }

    /**
     * If {@code exceeded} is true, throws a {@code resource-constraint} error and counts the refusal for the user's
     * memory pool, which raises that pool's alarm.
     */
    void refuseIf(boolean exceeded, LiveRoom live, Jid user, String reason) throws RoomException {
        if (exceeded) {
            throw refusal(costModel.ofUser(live.address().toString(), user).pool(), reason);
        }
    }

    private RoomException refusal(RoomMemoryPool pool, String reason) {
        recordRefusal(pool);
        return new RoomException(Condition.RESOURCE_CONSTRAINT, reason);
    }

    public boolean isTemporary(Jid user) {
        return costModel.isTemporary(user);
    }

    /**
     * Returns whether the user's data counts against the reserved memory pool. This applies to call bridges, and to
     * Jitsi Meet's service accounts in Jitsi rooms.
     */
    boolean isReserved(LiveRoom live, Jid user) {
        return costModel.ofUser(live.address().toString(), user).pool() == RoomMemoryPool.RESERVED;
    }

    Usage usage(LiveRoom live, Jid user) {
        return ledger.usage(costModel.ofUser(live.address().toString(), user));
    }

    /**
     * Returns whether the room itself is charged to an anonymous user, a guest or a Jitsi meeting, and not to a
     * registered user.
     */
    boolean isChargedToAnonymous(LiveRoom live) {
        return ledger.payer(live.address().toString()).pool().isAnonymous();
    }

    long historyBytes(LiveRoom live) {
        return ledger.historyBytes(live.address().toString());
    }

    /**
     * Returns whether there is enough memory to add a message to the room's history. If there is not, the message is
     * still delivered.
     */
    boolean keepsHistory(LiveRoom live, Occupant sender, int bytes) {
        String room = live.address().toString();
        Payer payer = payerOf(room, sender);
        if (payer.pool().isAnonymous() && bytes > MAX_ANONYMOUS_HISTORY_MESSAGE_BYTES) {
            return false;
        }
        synchronized (ledger.lock) {
            return ledger.usage(payer).historyBytes() + bytes <= limit(payer, room) / 2
                    && fits(payer.pool(), bytes, OPTIONAL_PERCENT);
        }
    }

    private Payer payerOf(String room, Occupant occupant) {
        Charge occupantCharge = ledger.charge(RoomStore.OCCUPANTS, room + "/" + occupant.keySuffix());
        return occupantCharge == null ? costModel.ofUser(room, occupant.jid()) : occupantCharge.payer();
    }

    private boolean fits(RoomMemoryPool pool, long growth, int percent) {
        long used = ledger.used(pool) + growth;
        long onePercent = limit(pool) / 100;
        if (used > onePercent * OPTIONAL_PERCENT) {
            pressure.accept(pool);
        }
        return used <= onePercent * percent;
    }

    /** The additional memory that one change of a room would charge to one user's or room's quota. */
    private static final class Growth {
        final String room;
        long bytes;
        long historyBytes;
        /** Whether the change only updates the presence of existing occupants, and each new presence is small. */
        boolean smallUpdate = true;

        Growth(String room) {
            this.room = room;
        }
    }

    /**
     * Reserves the memory for a change.
     *
     * @param session the session that asked for the change, or null if a service makes it
     * @return a task that releases the reservation; it must run once, when the commit has succeeded or failed
     */
    Runnable reserve(Change change, Priority priority, @Nullable String session) throws RoomException {
        synchronized (ledger.lock) {
            Map<Payer, Growth> growths = new HashMap<>(4);
            boolean joins = measure(change, session, growths);
            List<Charge> reserved = new ArrayList<>(2);
            for (Map.Entry<Payer, Growth> each : growths.entrySet()) {
                Growth growth = each.getValue();
                if (growth.bytes > 0) {
                    check(each.getKey(), growth, priority, joins);
                    reserved.add(new Charge(each.getKey(), Kind.OTHER, growth.bytes));
                }
                if (growth.historyBytes > 0) {
                    reserved.add(new Charge(each.getKey(), Kind.HISTORY, growth.historyBytes));
                }
            }
            if (reserved.isEmpty()) {
                return () -> {};
            }
            store(reserved, 1);
            return () -> store(reserved, -1);
        }
    }

    private void store(List<Charge> charges, int sign) {
        synchronized (ledger.lock) {
            charges.forEach(charge -> ledger.add(charge, sign));
        }
    }

    /**
     * Computes how much additional memory the change charges to each quota, and adds these amounts to {@code growths}.
     * Returns whether {@code session} joins a room with this change.
     */
    private boolean measure(Change change, @Nullable String session, Map<Payer, Growth> growths) {
        boolean joins = false;
        for (Change.Op op : change.ops()) {
            if (!RoomStore.isRoomTable(op.table())
                    || (op.table().equals(RoomStore.EVENTS) && RoomStore.isTransient(op.key()))) {
                continue;
            }
            String room = RoomStore.roomOf(op.key());
            Charge before = ledger.charge(op.table(), op.key());
            Charge after = op.delete() ? null : price(change, op, room, session);
            if (before != null) {
                count(growths, room, before, -1);
            }
            if (after != null) {
                Growth growth = count(growths, room, after, 1);
                boolean occupant = after.kind() == Kind.OCCUPANT;
                growth.smallUpdate &= occupant && before != null && op.value().length <= SMALL_OCCUPANT_ROW_BYTES;
                if (occupant && before == null && session != null && store.occupant(room, session) == null) {
                    joins = true;
                }
            }
        }
        return joins;
    }

    private static Growth count(Map<Payer, Growth> growths, String room, Charge charge, int sign) {
        Growth growth = growths.computeIfAbsent(charge.payer(), payer -> new Growth(room));
        if (charge.kind() == Kind.HISTORY) {
            growth.historyBytes += sign * charge.bytes();
        } else {
            growth.bytes += sign * charge.bytes();
        }
        return growth;
    }

    private Charge price(Change change, Change.Op op, String room, @Nullable String session) {
        return switch (op.table()) {
            case RoomStore.OCCUPANTS -> {
                Jid user = Occupant.decodeJid(op.value());
                yield costModel.occupant(op.key(), op.value(), costModel.ofUser(room, user));
            }
            case RoomStore.EVENTS -> {
                Occupant sender = session == null ? null : store.occupant(room, session);
                yield RoomMemoryQuotaCalculator.history(
                        op.key(), op.value().length, sender == null ? ledger.payer(room) : payerOf(room, sender));
            }
            case RoomStore.ROOMS ->
                RoomMemoryQuotaCalculator.room(op.key(), op.value(), false, payerAfter(change, room));
            default -> RoomMemoryQuotaCalculator.other(op.key(), op.value(), payerAfter(change, room));
        };
    }

    private Payer payerAfter(Change change, String room) {
        for (Change.Op op : change.ops()) {
            if (!op.delete()
                    && op.table().equals(RoomMemoryQuotaCalculator.CREATORS)
                    && op.key().equals(room)) {
                return costModel.ofUser(room, Jid.of(new String(op.value(), StandardCharsets.UTF_8)));
            }
        }
        return ledger.payer(room);
    }

    private void check(Payer payer, Growth growth, Priority priority, boolean joins) throws RoomException {
        RoomMemoryPool pool = payer.pool();
        long bytes = ledger.usage(payer).bytes() + growth.bytes;
        boolean ofRoom = payer.name().equals(growth.room);
        // Exempt joins from the meeting's own quota. A join adds an affiliation to the meeting's row, and must succeed
        // even if polls and shared files have used up that quota.
        boolean forNewcomer = ofRoom && joins;
        if (bytes > limit(payer, growth.room) && !forNewcomer) {
            throw refusal(
                    pool,
                    "this would exceed the " + (limit(payer, growth.room) >> 10) + " KiB that one "
                            + (ofRoom ? "room may use" : "user may use in rooms")
                            + "; leave or destroy rooms, or send less data");
        }
        boolean small = forNewcomer || bytes <= (pool.isAnonymous() ? SMALL_ANONYMOUS_BYTES : SMALL_ACCOUNT_BYTES);
        boolean inProgress = growth.smallUpdate || (small && ofRoom && !joins);
        int percent = inProgress || pool == RoomMemoryPool.RESERVED ? 100 : small ? NEWCOMER_PERCENT : OPTIONAL_PERCENT;
        if (!fits(pool, growth.bytes, percent)
                && (priority != Priority.RESERVED || used() + growth.bytes > capacity() / 100 * RESERVED_PERCENT)) {
            throw refusal(pool, "the server has no memory left for rooms; try again later");
        }
    }

    private long used() {
        long used = 0;
        for (RoomMemoryPool pool : RoomMemoryPool.values()) {
            used += ledger.used(pool);
        }
        return used;
    }
}
