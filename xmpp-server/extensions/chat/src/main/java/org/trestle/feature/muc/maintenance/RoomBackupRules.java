package org.trestle.feature.muc.maintenance;

import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.AccessKind;
import org.trestle.admin.backup.BackupRule;
import org.trestle.admin.backup.DependentData;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.BatchedRoomDeleter;
import org.trestle.feature.muc.store.RoomStore;

/** What backups and the store's commands must know about rooms. */
public final class RoomBackupRules {
    private RoomBackupRules() {}

    /** Only persistent rooms are saved. */
    public static final class PersistentRooms implements BackupRule.Rooms {
        @Override
        public boolean includes(String table) {
            return RoomBackup.isRoomTable(table);
        }

        @Override
        public Iterator<Row> rowsToSave(TablesSnapshot tables, String table) {
            return RoomBackup.rowsToSave(tables, table);
        }

        @Override
        public boolean isSameRoom(Row one, Row other) {
            return Room.decode(one).salt().equals(Room.decode(other).salt());
        }

        @Override
        public BackupRule.RoomComparison newComparison() {
            return new RoomBackup();
        }
    }

    /** The messages that a room sends on joining. */
    public static final class History implements BackupRule.Order, DependentData {
        @Override
        public String table() {
            return RoomStore.EVENTS;
        }

        @Override
        public boolean isOrdered(Row row) {
            return !RoomBackup.isTransient(row);
        }

        @Override
        public Comparator<Row> order() {
            return Comparator.comparingLong(Row::version)
                    .thenComparingLong(
                            row -> HistoryEntry.decode(row.value()).message().at());
        }

        @Override
        public byte[] restoredValue(Row saved) {
            return RoomBackup.withoutSession(saved.value());
        }

        @Override
        public List<Change> eraseWithArchives(Tables tables, String owner) {
            return BatchedRoomDeleter.history(tables, owner);
        }
    }

    /** A rollback reports whose affiliation it raises in a room that still exists. */
    public static final class Affiliations implements BackupRule.Access {
        @Override
        public String table() {
            return RoomStore.ROOMS;
        }

        @Override
        public List<Grant> returning(@Nullable Row current, Row saved) {
            return current == null
                    ? List.of()
                    : promoted(current, saved).stream()
                            .map(user -> new Grant(AccessKind.ROOM_AFFILIATION, user + " in " + saved.key()))
                            .toList();
        }

        /** Returns the JIDs that have a higher affiliation in the saved row of a room than in its current one. */
        private static List<String> promoted(Row current, Row saved) {
            List<Affiliation> ranks = List.of(
                    Affiliation.OUTCAST, Affiliation.NONE, Affiliation.MEMBER, Affiliation.ADMIN, Affiliation.OWNER);
            Map<String, Affiliation> now = Room.decode(current).affiliations();
            Map<String, Affiliation> before = Room.decode(saved).affiliations();
            return Stream.concat(now.keySet().stream(), before.keySet().stream())
                    .distinct()
                    .filter(jid -> ranks.indexOf(before.getOrDefault(jid, Affiliation.NONE))
                            > ranks.indexOf(now.getOrDefault(jid, Affiliation.NONE)))
                    .toList();
        }
    }
}
