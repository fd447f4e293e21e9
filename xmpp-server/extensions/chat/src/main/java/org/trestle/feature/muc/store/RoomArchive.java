package org.trestle.feature.muc.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.Store;
import org.trestle.store.StoreException;
import org.trestle.store.StoreReader;
import org.trestle.store.StoreRequester;
import org.trestle.store.StoreWrite;
import org.trestle.xmpp.archive.ArchiveIds;
import org.trestle.xmpp.archive.ArchiveResults;
import org.trestle.xmpp.archive.ArchiveRules;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.PrincipalTaskQueue;
import org.trestle.xmpp.policy.ClusterWideSetting;

/**
 * Writes the archives of rooms (XEP-0313) to the persistent store. A message is archived by the same log command that
 * broadcasts it. The discussion history, which joining users receive, is kept separately in the replicated tables. If
 * the archive is not {@linkplain #isEnabled enabled} for a room, archive queries are answered from that history.
 * Thread-safe.
 */
public final class RoomArchive {
    /** The start of the name of every room's archive. */
    public static final String NAME_PREFIX = "room ";

    /**
     * The largest message that is broadcast and archived by a single log command. The command contains the message
     * twice, as a room event and as an archive record, so a larger message is archived by a separate command.
     */
    private static final int MAX_ATOMIC_CONTENT_BYTES = 224 * 1024;

    /**
     * Tracks the copying of a room's discussion history into its archive, so that this process does it only once per
     * room.
     */
    private record HistoryImport(String salt, CompletableFuture<?> done) {}

    private final Store store;
    private final Tables tables;
    private final Timers timers;

    private final RoomStore rooms;
    private final BackgroundTaskHealth monitor;
    private final PrincipalTaskQueue queries;
    private final Map<BareJid, HistoryImport> imports = new ConcurrentHashMap<>();

    public RoomArchive(FeatureServices services, RoomStore rooms) {
        this.store = services.store();
        this.tables = services.cluster().tables();
        this.timers = services.timers();

        this.rooms = rooms;
        this.queries = new PrincipalTaskQueue(
                new ResourceBudget(
                        RoomLimits.ROOM_ARCHIVE_QUERIES,
                        RoomLimits.ROOM_ARCHIVE_QUERIES.heapBytes(),
                        services.registry()),
                services.timers()::nanos);
        this.monitor = new BackgroundTaskHealth("room-archive", services.registry());
    }

    /**
     * Returns the name of a room's archive. The name includes the room's unique identity, so a later room at the same
     * address gets a separate archive.
     */
    public static ArchiveIdentifier nameOf(String address, Room room) {
        return new ArchiveIdentifier(address, NAME_PREFIX + room.identity());
    }

    /**
     * Returns the key under which a message is stored: the room's archive, and the sender's occupant JID, by which
     * queries can filter.
     */
    public static ArchiveEntry entryOf(String address, Room room, HistoryEntry message) {
        String nick = message.message().nick();
        return new ArchiveEntry(nameOf(address, room), nick.isEmpty() ? address : address + "/" + nick);
    }

    /** Runs the reads of a request in the sender's turn, and charges them to the sender. Called on the sender's event loop. */
    public <T> CompletionStage<T> read(
            ConnectedPeer sender, int requestBytes, Function<StoreReader, CompletionStage<T>> reads) {
        StoreRequester requester = new StoreRequester(sender.principal(), sender::isClosed);
        return queries.submit(requester, requestBytes, sender.loop(), () -> store.readFor(requester, reads));
    }

    /**
     * Returns whether the room can have a persistent archive. Jitsi rooms, such as meetings, lobbies and breakout
     * rooms, cannot.
     */
    public boolean isSupported(LiveRoom live) {
        return !rooms.hasRules(live.address().domain());
    }

    /** Returns whether the room's messages are archived in the store at present. */
    public boolean isEnabled(LiveRoom live) {
        Room room = live.room();
        return room != null
                && room.archived()
                && isSupported(live)
                && ClusterWideSetting.ARCHIVES_OFF.get(tables) == null;
    }

    /**
     * Returns whether the message is small enough for {@link #add} to archive it in the same commit that broadcasts it.
     */
    public static boolean isAtomic(HistoryEntry entry) {
        return entry.message().content().length <= MAX_ATOMIC_CONTENT_BYTES;
    }

    /**
     * If the room is archived, adds the write that archives a message to the change that broadcasts the message.
     *
     * @param sender the principal of the occupant who sent the message, or null for a message from the room itself
     * @return the entry with its archive ID, or the unchanged entry if the room is not archived
     */
    public HistoryEntry add(Change.Builder change, LiveRoom live, HistoryEntry entry, @Nullable Principal sender)
            throws RoomException {
        Room room = live.room();
        if (room == null || !isEnabled(live)) {
            return entry;
        }
        importHistory(live, room);
        String id = ArchiveIds.generate(timers.now().toEpochMilli());
        StoreWrite write = store.write()
                .importRecord(
                        entryOf(live.address().toString(), room, entry), id, Long.MAX_VALUE, entry.encodeRecord());
        if (sender != null) {
            write.sentBy(sender);
        }
        try {
            if (isAtomic(entry)) {
                write.addTo(change);
            } else {
                // A large message is archived by a separate commit, which precedes the broadcast in the log.
                monitor.watch(tables.commit(write.toChange()));
            }
        } catch (StoreException refused) {
            throw new RoomException(ArchiveResults.error(refused));
        }
        return entry.withArchiveId(id);
    }

    /** Adds a write to {@code change} that replaces an archived message with its tombstone. */
    void replace(Change.Builder change, LiveRoom live, Room room, String id, HistoryEntry tombstone)
            throws RoomException {
        try {
            store.write()
                    .replace(nameOf(live.address().toString(), room), id, tombstone.encodeRecord())
                    .addTo(change);
        } catch (StoreException refused) {
            throw new RoomException(ArchiveResults.error(refused));
        }
    }

    /**
     * Removes a message from the room's archive. Used for a message that was committed but then not broadcast, such as
     * a duplicate. Every node calls this, on the thread that applies the log.
     */
    public void remove(LiveRoom live, String id) {
        Room room = live.room();
        if (room != null && !id.isEmpty()) {
            monitor.watch(store.write()
                    .remove(nameOf(live.address().toString(), room), id)
                    .commit());
        }
    }

    /** Reads one archived message. The result is null if the store does not have it. */
    public CompletionStage<@Nullable HistoryEntry> find(Principal requester, LiveRoom live, String id) {
        Room room = live.room();
        if (room == null || !isSupported(live)) {
            return CompletableFuture.completedFuture(null);
        }
        ArchiveQuery query = ArchiveQuery.of(nameOf(live.address().toString(), room))
                .ids(List.of(id))
                .build();
        CompletableFuture<@Nullable HistoryEntry> found = new CompletableFuture<>();
        (isEnabled(live) ? importHistory(live, room) : CompletableFuture.completedFuture(null))
                .thenCompose(imported -> store.readFor(StoreRequester.of(requester), reader -> reader.query(query)))
                .thenApply(page -> page.records().stream().findFirst().map(each -> HistoryEntry.decode(each.payload())))
                .whenComplete((entry, failed) -> {
                    if (failed == null) {
                        found.complete(entry.orElse(null));
                    } else if (FailureCauses.cause(failed) instanceof StoreException refused
                            && refused.reason() == StoreException.Reason.NOT_FOUND) {
                        found.complete(null);
                    } else {
                        found.completeExceptionally(failed);
                    }
                });
        return found;
    }

    /**
     * Copies messages from the room's discussion history into its archive, keeping their IDs and times. This covers
     * messages that were sent under an earlier release or while archiving was off. The operation is idempotent.
     */
    public CompletionStage<?> importHistory(LiveRoom live, Room room) {
        HistoryImport known = imports.get(live.address());
        if (known != null && known.salt.equals(room.salt()) && !known.done.isCompletedExceptionally()) {
            return known.done;
        }
        List<CompletableFuture<?>> commits = new ArrayList<>();
        tables.batch(() -> new RoomHistory(rooms).unarchived(live).forEach((id, entry) -> {
            if (!ArchiveRules.forbidsArchiving(Payload.of(entry.message().content()))) {
                ArchiveEntry place = entryOf(live.address().toString(), room, entry);
                commits.add(store.write()
                        .importRecord(place, id, entry.message().at(), entry.encodeRecord())
                        .commit()
                        .toCompletableFuture());
            }
        }));
        CompletableFuture<?> done = CompletableFuture.allOf(commits.toArray(CompletableFuture<?>[]::new));
        imports.put(live.address(), new HistoryImport(room.salt(), done));
        return done;
    }

    /**
     * Makes the next {@link #importHistory} copy the room's history into its archive again. Called when the room has
     * ended, or when a message was added to its history without being archived.
     */
    public void forgetImport(BareJid room) {
        if (!imports.isEmpty()) {
            imports.remove(room);
        }
    }
}
