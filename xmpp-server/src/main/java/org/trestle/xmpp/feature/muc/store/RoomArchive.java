package org.trestle.xmpp.feature.muc.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.cluster.time.Timers;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveName;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.Store;
import org.trestle.store.StoreException;
import org.trestle.store.StoreWrite;
import org.trestle.xmpp.archive.ArchiveIds;
import org.trestle.xmpp.archive.ArchiveResults;
import org.trestle.xmpp.archive.ArchiveRules;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.muc.model.HistoryEntry;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomException;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.policy.Setting;
import org.trestle.xmpp.stanza.Payload;

/**
 * Writes the archives of rooms (XEP-0313) to the store. A message is archived by the same log command that broadcasts
 * it. The history that joining users receive stays in the replicated tables, and is the only archive of a room that does
 * not {@linkplain #isEnabled use the store}. Thread-safe.
 */
public final class RoomArchive {
    /** A larger message does not fit into one log command twice, as an event and as a record. */
    private static final int MAX_ATOMIC_CONTENT_BYTES = 224 * 1024;

    /** The copying of a room's history into its archive, which each process does once per room. */
    private record HistoryImport(String salt, CompletableFuture<?> done) {}

    private final Store store;
    private final Tables tables;
    private final Timers timers;
    private final RoomStore rooms;
    private final TaskMonitor monitor;
    private final Map<BareJid, HistoryImport> imports = new ConcurrentHashMap<>();

    public RoomArchive(FeatureServices services, RoomStore rooms) {
        this.store = services.store();
        this.tables = services.cluster().tables();
        this.timers = services.timers();
        this.rooms = rooms;
        this.monitor = new TaskMonitor("room-archive", services.registry());
    }

    /** Returns the name of a room's archive. It includes the room's identity, so a later room at the address has its own. */
    public static ArchiveName nameOf(String address, Room room) {
        return new ArchiveName(address, "room " + room.identity());
    }

    /** Returns the entry that places a message in a room's archive, where queries find it by its occupant JID. */
    public static ArchiveEntry entryOf(String address, Room room, HistoryEntry message) {
        String nick = message.message().nick();
        return new ArchiveEntry(nameOf(address, room), nick.isEmpty() ? address : address + "/" + nick);
    }

    public Store store() {
        return store;
    }

    /** Returns whether the room can have an archive in the store. Meetings and the rooms around them cannot. */
    public boolean isSupported(LiveRoom live) {
        return store.isAvailable() && !rooms.hasRules(live.address().domain());
    }

    /** Returns whether the room's messages are archived in the store at present. */
    public boolean isEnabled(LiveRoom live) {
        Room room = live.room();
        return room != null && room.archived() && isSupported(live) && Setting.ARCHIVES_OFF.get(tables) == null;
    }

    /** Returns whether {@link #add} puts a message into the change itself. */
    public static boolean isAtomic(HistoryEntry entry) {
        return entry.message().content().length <= MAX_ATOMIC_CONTENT_BYTES;
    }

    /**
     * Adds a message to the change that broadcasts it, if the room is archived.
     *
     * @return the entry with its archive ID, or the unchanged entry
     */
    public HistoryEntry add(Change.Builder change, LiveRoom live, HistoryEntry entry) throws RoomException {
        Room room = live.room();
        if (room == null || !isEnabled(live)) {
            return entry;
        }
        importHistory(live, room);
        String id = ArchiveIds.generate(timers.now().toEpochMilli());
        StoreWrite write = store.write()
                .importRecord(
                        entryOf(live.address().toString(), room, entry), id, Long.MAX_VALUE, entry.encodeRecord());
        try {
            if (isAtomic(entry)) {
                write.addTo(change);
            } else {
                monitor.watch(tables.commit(write.toChange())); // This precedes the change in the log.
            }
        } catch (StoreException refused) {
            throw new RoomException(ArchiveResults.error(refused));
        }
        return entry.withArchiveId(id);
    }

    /** Adds the replacement of an archived message with its tombstone. */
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

    /** Removes a message that was committed but not broadcast. Every node does so, on the thread that applies the log. */
    public void remove(LiveRoom live, String id) {
        Room room = live.room();
        if (room != null && !id.isEmpty() && store.isAvailable()) {
            monitor.watch(store.write()
                    .remove(nameOf(live.address().toString(), room), id)
                    .commit());
        }
    }

    /** Reads one archived message. The result is null if the store does not have it. */
    public CompletionStage<@Nullable HistoryEntry> find(LiveRoom live, String id) {
        Room room = live.room();
        if (room == null || !isSupported(live)) {
            return CompletableFuture.completedFuture(null);
        }
        ArchiveQuery query = ArchiveQuery.of(nameOf(live.address().toString(), room))
                .ids(List.of(id))
                .build();
        CompletableFuture<@Nullable HistoryEntry> found = new CompletableFuture<>();
        (isEnabled(live) ? importHistory(live, room) : CompletableFuture.completedFuture(null))
                .thenCompose(imported -> store.query(query))
                .thenApply(page -> page.records().stream().findFirst().map(each -> HistoryEntry.decode(each.payload())))
                .whenComplete((entry, failed) -> {
                    if (failed == null) {
                        found.complete(entry.orElse(null));
                    } else if (Failures.cause(failed) instanceof StoreException refused
                            && refused.reason() == StoreException.Reason.NOT_FOUND) {
                        found.complete(null);
                    } else {
                        found.completeExceptionally(failed);
                    }
                });
        return found;
    }

    /**
     * Copies the history messages that the archive lacks into it, with their IDs and times. They come from an earlier
     * release, or from a time when archiving was off. Copying a message again changes nothing.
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

    /** Forgets that a room's history has been copied, because the room has ended or has a new unarchived message. */
    public void forgetImport(BareJid room) {
        if (!imports.isEmpty()) {
            imports.remove(room);
        }
    }
}
