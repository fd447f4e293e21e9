package org.trestle.feature.muc.store;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.ReplicatedRoomEventBatch;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomListener;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * Reads and writes the replicated tables of rooms, occupants and room events, and maintains this node's in-memory view
 * of them.
 *
 * <p>The key of a room's row is the room JID. The key of an occupant or an event is the room JID, a slash, and the
 * nickname or the event's key suffix.
 */
public final class RoomStore {
    public static final String ROOMS = Room.TABLE;
    public static final String OCCUPANTS = Occupant.TABLE;
    public static final String EVENTS = "room-events";

    /** The name prefix of tables that hold additional data per room. Their rows are deleted together with the room. */
    public static final String TABLE_PREFIX = "of-room.";

    /** The key suffix of the row for transient events, which are not stored in the history. */
    public static final String TRANSIENT_SUFFIX = "-";

    private final Tables tables;
    private final RejectedMessages rejectedMessages;
    private final RecentDepartures departures = new RecentDepartures();
    private volatile @Nullable RoomLimits limits;
    private volatile @Nullable RoomArchive archive;
    /** Keeps the initial scan of the tables from running concurrently with the handling of changes from the log. */
    private final ReentrantLock readLock = new ReentrantLock();

    private final List<RoomListener> listeners = new CopyOnWriteArrayList<>();
    private volatile Function<String, @Nullable RoomRules> rules = domain -> null;
    private final Map<String, LiveRoom> rooms = new ConcurrentHashMap<>();
    private final Map<String, Set<LiveRoom>> bySession = new ConcurrentHashMap<>();

    public RoomStore(Tables tables, Timers timers, MeterRegistry registry) {
        this.tables = tables;
        this.rejectedMessages = new RejectedMessages(tables, timers, registry);
    }

    /**
     * Returns the {@link Occupant#session} of the sender of a stanza to a room or to an occupant. A decision must call this in
     * each attempt.
     */
    public String sessionOf(Stanza stanza, ConnectedPeer sender) {
        return sender.isComponent() && stanza.to() != null && stanza.to().bare() instanceof BareJid room
                ? sessionOf(room, stanza, sender)
                : sender.sessionId();
    }

    /**
     * Returns the {@link Occupant#session} that the sender of a stanza has or would get in a room. An address of a
     * component that has joined below feature level 10 has the ID of the peer's session itself, and keeps it until it leaves.
     */
    public String sessionOf(BareJid room, Stanza stanza, ConnectedPeer sender) {
        String peerSession = sender.sessionId();
        if (!sender.isComponent()) {
            return peerSession;
        }
        Jid from = Objects.requireNonNullElse(stanza.from(), sender.address());
        Occupant first = occupant(room.toString(), peerSession);
        boolean usesPeerSession = first != null && first.jid().equals(from);
        return usesPeerSession ? peerSession : Occupant.sessionOf(peerSession, from);
    }

    /** Returns the {@link AccountIdentity} of an address. */
    public long identityOf(Jid user) {
        return AccountIdentity.of(tables, user.bare().toString());
    }

    /**
     * Starts watching the replicated tables. For each log entry with room events, {@code onEvents} receives the row
     * that contains them. It is called on the thread that applies the log, after the in-memory room has been updated.
     */
    public ListenerRegistration follow(BiConsumer<LiveRoom, Row> onEvents) {
        List<ListenerRegistration> all = List.of(
                tables.watch(ROOMS, (before, after) -> reread(key(before, after))),
                tables.watch(OCCUPANTS, (before, after) -> occupant(key(before, after))),
                tables.watch(EVENTS, (before, after) -> {
                    historyChanged(key(before, after), after != null);
                    if (after != null) {
                        LiveRoom known = rooms.get(roomOf(after.key()));
                        onEvents.accept(
                                known == null // This log entry has destroyed the room, so use a placeholder.
                                        ? new LiveRoom(BareJid.of(roomOf(after.key())))
                                        : known,
                                after);
                    } else {
                        rejectedMessages.onDeleted(key(before, after));
                    }
                }));
        tables.rows(ROOMS).forEach(row -> reread(row.key()));
        tables.rows(OCCUPANTS).stream()
                .sorted(Comparator.comparingLong(Row::version))
                .forEach(row -> occupant(row.key()));
        readLock.lock();
        try {
            tables.rows(EVENTS).stream()
                    .sorted(Comparator.comparingLong(Row::version))
                    .forEach(row -> historyChanged(row.key(), true));
        } finally {
            readLock.unlock();
        }
        return () -> all.forEach(ListenerRegistration::close);
    }

    /** Records that a history row has been written or deleted. */
    private void historyChanged(String key, boolean exists) {
        String keySuffix = after(key);
        readLock.lock();
        try {
            LiveRoom room = rooms.get(roomOf(key));
            if (room != null && !keySuffix.equals(TRANSIENT_SUFFIX)) {
                if (exists) {
                    room.addHistoryKey(keySuffix);
                } else {
                    room.removeHistoryKey(keySuffix);
                }
            }
        } finally {
            readLock.unlock();
        }
    }

    private static String after(String key) {
        return key.substring(key.indexOf('/') + 1);
    }

    private static String key(@Nullable Row before, @Nullable Row after) {
        Row row = after == null ? before : after;
        return row == null ? "" : row.key();
    }

    public static boolean isRoomTable(String table) {
        return table.equals(EVENTS) || table.equals(OCCUPANTS) || table.equals(ROOMS) || table.startsWith(TABLE_PREFIX);
    }

    /**
     * Returns whether a key of the {@link #EVENTS} table identifies a room's row for transient events. These are the
     * events, such as presence changes, that are not stored in the history.
     */
    static boolean isTransient(String key) {
        return key.endsWith("/" + TRANSIENT_SUFFIX);
    }

    /** Returns the address of the room that a key belongs to. */
    public static String roomOf(String key) {
        int slash = key.indexOf('/');
        return slash < 0 ? key : key.substring(0, slash);
    }

    /**
     * Updates the in-memory view of a room from its current row. The row is read from the table again, because the
     * initial scan and change notifications may arrive in any order.
     */
    private void reread(String key) {
        readLock.lock();
        try {
            readRoom(key);
        } finally {
            readLock.unlock();
        }
    }

    private void readRoom(String key) {
        Row row = tables.get(ROOMS, key);
        LiveRoom live = live(key);
        live.room(row == null ? null : Room.decode(row));
        forget(live);
    }

    private void occupant(String key) {
        readLock.lock();
        try {
            readOccupant(key);
        } finally {
            readLock.unlock();
        }
    }

    private void readOccupant(String key) {
        Row row = tables.get(OCCUPANTS, key);
        LiveRoom live = live(roomOf(key));
        String keySuffix = after(key);
        Occupant before = live.byNickname(keySuffix);
        if (row == null) {
            live.remove(keySuffix);
        } else {
            Occupant now = Occupant.decode(keySuffix, row);
            live.put(now);
            bySession
                    .computeIfAbsent(now.peerSession(), session -> ConcurrentHashMap.newKeySet())
                    .add(live);
        }
        if (before != null
                && live.occupantsOfPeer(before.peerSession()).findAny().isEmpty()) {
            bySession.computeIfPresent(before.peerSession(), (session, all) -> {
                all.remove(live);
                return all.isEmpty() ? null : all;
            });
        }
        forget(live);
    }

    /** Returns the rooms in which the {@linkplain Occupant#peerSession session of a peer} has an occupant. */
    public Set<LiveRoom> roomsOf(String session) {
        return bySession.getOrDefault(session, Set.of());
    }

    private LiveRoom live(String address) {
        return rooms.computeIfAbsent(address, known -> new LiveRoom(BareJid.of(known)));
    }

    private void forget(LiveRoom live) {
        if (live.isGone()) {
            rooms.remove(live.address().toString());
        }
    }

    /** Returns the room at this address, or an empty placeholder if it does not exist. */
    public LiveRoom at(BareJid address) {
        LiveRoom known = rooms.get(address.toString());
        return known == null ? new LiveRoom(address) : known;
    }

    public @Nullable LiveRoom find(String address) {
        return rooms.get(address);
    }

    @Nullable
    Room room(String address) {
        LiveRoom live = rooms.get(address);
        return live == null ? null : live.room();
    }

    @Nullable
    Occupant occupant(String address, String session) {
        LiveRoom live = rooms.get(address);
        return live == null ? null : live.occupantOf(session);
    }

    public void rules(Function<String, @Nullable RoomRules> byDomain) {
        rules = byDomain;
    }

    /**
     * Returns whether the room should be deleted: it is temporary and empty, and its {@link RoomRules} do not ask to
     * keep it.
     */
    public boolean isAbandoned(LiveRoom live) {
        return live.isAbandoned() && !rules(live).keepsEmptyRoom(live.address());
    }

    /**
     * Returns whether another feature, such as Jitsi Meet, provides the rooms on this domain under its own
     * {@link RoomRules}.
     */
    public boolean hasRules(String domain) {
        return rules.apply(domain) != null;
    }

    public RoomRules rules(LiveRoom live) {
        return rules(live.address().domain());
    }

    public RoomRules rules(String domain) {
        RoomRules own = rules.apply(domain);
        return own == null ? RoomRules.DEFAULT : own;
    }

    public void listen(RoomListener listener) {
        listeners.add(listener);
    }

    public void listeners(Consumer<RoomListener> event) {
        listeners.forEach(event);
    }

    public RecentDepartures departures() {
        return departures;
    }

    public RejectedMessages rejectedMessages() {
        return rejectedMessages;
    }

    /** Sets the room limits. They depend on this store, so they are set after it has been created. */
    public void limits(RoomLimits own) {
        limits = own;
    }

    public RoomLimits limits() {
        return Objects.requireNonNull(limits, "the room limits must be set before any request arrives");
    }

    /** Sets the archive. It depends on this store, so it is set after the store has been created. */
    public void archive(RoomArchive own) {
        archive = own;
    }

    public RoomArchive archive() {
        return Objects.requireNonNull(archive, "the room archive must be set before any request arrives");
    }

    public Collection<LiveRoom> all() {
        return rooms.values();
    }

    // The following methods only add writes to a Change.Builder, which the caller commits.

    public void put(Change.Builder change, LiveRoom live, Room room) {
        change.put(ROOMS, live.address().toString(), room.encode(), room.version());
    }

    /**
     * Adds the deletion of a room to {@code change}. If not all of the room's rows fit into this change,
     * {@code RoomCleanup} deletes the rest later.
     */
    public void delete(Change.Builder change, LiveRoom live, Room room) {
        String address = live.address().toString();
        change.delete(ROOMS, address, room.version());
        BatchedRoomDeleter.deleteRows(change, BatchedRoomDeleter.dependentRows(tables, address));
    }

    /**
     * Adds the writes that create a room to {@code change}. {@code more} contains the new room's initial rows. Rows
     * that are left over from a previous room at the same address are deleted in the same change.
     */
    public void create(Change.Builder change, LiveRoom live, Change more) throws RoomException {
        List<Row> remains =
                BatchedRoomDeleter.dependentRows(tables, live.address().toString());
        remains.removeIf(row -> more.ops().stream()
                .anyMatch(op -> op.table().equals(row.table()) && op.key().equals(row.key())));
        RoomException.when(
                BatchedRoomDeleter.deleteRows(change, remains) < remains.size() || live.destroyNotice() != null,
                Condition.RESOURCE_CONSTRAINT,
                "the previous room at this address is still being removed; try again");
        change.add(more);
    }

    /**
     * Writes an occupant. {@code version} is the version of the row to replace, or {@link Change#ABSENT} for a new
     * occupant.
     */
    public void put(Change.Builder change, LiveRoom live, Occupant occupant, long version) {
        change.put(OCCUPANTS, live.address() + "/" + occupant.keySuffix(), occupant.encode(), version);
    }

    public void delete(Change.Builder change, LiveRoom live, Occupant occupant) {
        change.delete(OCCUPANTS, live.address() + "/" + occupant.keySuffix(), occupant.version());
    }

    public void publish(Change.Builder change, LiveRoom live, List<RoomEvent> events) {
        publish(change, live, events, RoomEventSourceStanza.NONE);
    }

    public void publish(Change.Builder change, LiveRoom live, List<RoomEvent> events, RoomEventSourceStanza origin) {
        change.put(
                EVENTS, live.address() + "/" + TRANSIENT_SUFFIX, new ReplicatedRoomEventBatch(events, origin).encode());
    }

    /**
     * Adds a write to {@code change} that broadcasts a message which is stored in the archive but not in the room's
     * history.
     */
    public void publishArchived(
            Change.Builder change, LiveRoom live, HistoryEntry entry, RoomEventSourceStanza origin) {
        change.put(
                EVENTS,
                live.address() + "/" + TRANSIENT_SUFFIX,
                new ReplicatedRoomEventBatch(List.of(entry.message()), origin, entry.archiveId()).encode());
    }

    /**
     * Adds writes to {@code change} that broadcast a message. If there is memory for it, the message is also added to
     * the history, where it replaces the oldest message once the history is full.
     */
    public void publishMessage(Change.Builder change, LiveRoom live, HistoryEntry entry, RoomEventSourceStanza origin) {
        Room room = live.room();
        byte[] row = entry.encode(origin);
        Occupant sender = live.occupantOf(entry.message().session());
        int length = room == null ? 0 : room.config().historyLength();
        boolean oversized = limits().isHistoryFull(live);
        boolean keeps = length > 0 && (sender == null || limits().keepsHistory(live, sender, row.length));
        change.put(EVENTS, live.address() + "/" + (keeps ? keySuffix() : TRANSIENT_SUFFIX), row);
        if (oversized) {
            live.oldest(2).forEach(old -> change.delete(EVENTS, live.address() + "/" + old));
        } else if (keeps || length == 0) {
            live.surplus(length).forEach(old -> change.delete(EVENTS, live.address() + "/" + old));
        }
    }

    private static String keySuffix() {
        return Long.toString(ThreadLocalRandom.current().nextLong(Long.MAX_VALUE), Character.MAX_RADIX);
    }

    /**
     * Adds writes to {@code change} that broadcast a message and add it to the history. The message replaces the
     * history row with the given key, so the oldest message is not evicted.
     */
    void replaceMessage(Change.Builder change, LiveRoom live, HistoryEntry entry, String key) {
        change.require(new Precondition.Exists(EVENTS, key))
                .delete(EVENTS, key)
                .put(EVENTS, live.address() + "/" + keySuffix(), entry.encode());
    }

    /** No decision depends on the whole history, to which a busy room adds messages faster than it could be repeated. */
    private List<Row> eventRows(LiveRoom live) {
        return ReadSet.untracked(() -> tables.rows(EVENTS, live.address() + "/"));
    }

    /** Returns the log index of the room's most recent event. */
    long latest(LiveRoom live) {
        return eventRows(live).stream().mapToLong(Row::version).max().orElse(0);
    }

    /**
     * Returns the history rows in no particular order. There may temporarily be more than the configured history
     * length.
     */
    List<Row> history(LiveRoom live) {
        // Read the keys of rejected messages first, and the history rows second. A key leaves the rejected set when its
        // row is deleted. In the opposite order, a row deleted between the two reads would be returned as a valid
        // message.
        Set<String> hidden = rejectedMessages.keys();
        List<Row> rows = new ArrayList<>(eventRows(live));
        rows.removeIf(row -> row.key().endsWith("/" + TRANSIENT_SUFFIX) || hidden.contains(row.key()));
        return rows;
    }
}
