package org.trestle.feature.muc.maintenance;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.StoreWrite;
import org.trestle.xmpp.feature.FeatureServices;

/**
 * Deletes the archives of rooms that no longer exist, regardless of how they ended. Every node performs the deletion,
 * so that the failure of one node cannot leave an archive behind. The deletion is delayed, so that it also removes
 * messages that were in flight when the room ended.
 */
public final class RoomArchiveCleaner {
    private static final Duration DELAY = Duration.ofSeconds(1);
    private static final int MAX_BATCH_ARCHIVES = 200;

    private final FeatureServices services;
    private final RoomStore rooms;
    private final BackgroundTaskHealth monitor;
    private final Set<ArchiveIdentifier> ended = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean closed;

    public RoomArchiveCleaner(FeatureServices services, RoomStore rooms) {
        this.services = services;
        this.rooms = rooms;
        this.monitor = new BackgroundTaskHealth("room-archive-cleanup", services.registry());
    }

    public ListenerRegistration start() {
        ListenerRegistration watch = services.cluster().tables().watch(RoomStore.ROOMS, this::onRoomChanged);
        return () -> {
            closed = true;
            watch.close();
        };
    }

    private void onRoomChanged(@Nullable Row before, @Nullable Row after) {
        if (before == null) {
            return;
        }
        BareJid address = BareJid.of(before.key());
        if (rooms.hasRules(address.domain())) {
            return;
        }
        Room previous = Room.decode(before);
        Room current = after == null ? null : rooms.at(address).room();
        // The room has ended if its row is gone or now has a different salt. The salt changes when a rollback to a
        // backup replaces the room with an earlier room at the same address.
        if (current == null || !current.salt().equals(previous.salt())) {
            rooms.archive().forgetImport(address);
            ended.add(RoomArchive.nameOf(before.key(), previous));
            schedule(DELAY);
        }
    }

    private void schedule(Duration delay) {
        if (!closed && !ended.isEmpty() && scheduled.compareAndSet(false, true)) {
            services.timers().after(delay, this::delete);
        }
    }

    private void delete() {
        // Postpone deleting archives while this node is out of service. The node may be replaying old log entries, so a
        // room that appears to have ended may be restored by a later entry.
        if (!services.cluster().serving()) {
            next(DELAY);
            return;
        }
        ended.removeIf(this::exists);
        List<ArchiveIdentifier> batch = ended.stream().limit(MAX_BATCH_ARCHIVES).toList();
        if (batch.isEmpty()) {
            next(DELAY);
            return;
        }
        StoreWrite write = services.store().write();
        batch.forEach(archive -> write.trim(archive, Long.MAX_VALUE));
        monitor.watch(write.commit()).whenComplete((outcome, failed) -> {
            if (failed == null) {
                batch.forEach(ended::remove);
            }
            next(failed == null && batch.size() == MAX_BATCH_ARCHIVES ? Duration.ZERO : DELAY);
        });
    }

    private void next(Duration delay) {
        scheduled.set(false);
        schedule(delay);
    }

    private boolean exists(ArchiveIdentifier archive) {
        Row row = services.cluster().tables().get(RoomStore.ROOMS, archive.owner());
        return row != null && RoomArchive.nameOf(row.key(), Room.decode(row)).equals(archive);
    }
}
