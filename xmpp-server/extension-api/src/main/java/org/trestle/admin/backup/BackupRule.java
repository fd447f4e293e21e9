package org.trestle.admin.backup;

import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.shell.ConsoleException;

/**
 * What backups and rollbacks must know about the rows of a capability, beyond the kinds of its tables. Most tables need no rule.
 * Rules keep no state.
 */
public sealed interface BackupRule {
    /** The tables of rooms, which are compared as a whole. Like an account, a room owns stored data. A node has at most one such rule. */
    non-sealed interface Rooms extends BackupRule {
        /** Returns whether each key of the table begins with the JID of a room. */
        boolean includes(String table);

        Iterator<Row> rowsToSave(TablesSnapshot tables, String table);

        /** Returns whether two rows describe the same room, and not two successive rooms at one address. */
        boolean isSameRoom(Row one, Row other);

        RoomComparison newComparison();
    }

    /** Compares the rooms of one backup with the current ones. */
    interface RoomComparison {
        /**
         * The writes that roll the rooms back to a backup.
         *
         * @param writes unconditional writes, in order
         * @param occupiedRooms the writes for rooms that currently have occupants; apply these with {@link #restoreOccupied}
         */
        record Plan(List<Change.Op> writes, List<Change.Op> occupiedRooms) {}

        void add(Row saved);

        Plan plan(TablesSnapshot now);

        CompletionStage<Void> restoreOccupied(Tables tables, String address);
    }

    /** The records of uploaded files, which outlast their account while messages link them. A node has at most one such rule. */
    non-sealed interface Uploads extends BackupRule {
        record StoredFile(String id, String uploader) {}

        /** Returns the name of the backup section that has the content of the files. */
        String section();

        /** Returns null if the record is unreadable, or if its file has not been uploaded. */
        @Nullable
        StoredFile storedFile(Row row);

        /** Returns the IDs of the files that an entry of another section links. */
        Stream<String> linksIn(byte[] content);

        /** Returns the row of a file whose account a rollback brings back. */
        Row withSavedOwner(Row current, Row saved);

        /** Deletes the files that belong to an account. Blocks. */
        void deleteOwned(Tables tables, String account, Duration timeout) throws ConsoleException;
    }

    /**
     * A table whose rows reach clients in the order of their versions, so that a backup saves the versions too. Each key is an owner,
     * a slash and a name.
     */
    non-sealed interface Order extends BackupRule {
        /** Sorts the IDs of an account's archived messages. It returns none if it does not know them all. */
        @FunctionalInterface
        interface ArchiveOrder {
            ArchiveOrder UNKNOWN = (account, ids) -> List.of();

            List<String> of(String account, List<String> ids) throws ConsoleException;
        }

        String table();

        default boolean isOrdered(Row row) {
            return true;
        }

        default Comparator<Row> order() {
            return Comparator.comparingLong(Row::version);
        }

        /** Sorts the rows of one owner from a backup of an earlier release, which lacks their versions. */
        default List<Row> inProbableOrder(String owner, List<Row> saved, ArchiveOrder archives)
                throws ConsoleException {
            return saved.stream().sorted(order()).toList();
        }

        /** Returns the value that a saved row has after a restore. */
        default byte[] restoredValue(Row saved) {
            return saved.value();
        }
    }

    /** A table whose rows grant access, which a rollback must report or withhold. */
    non-sealed interface Access extends BackupRule {
        record Grant(AccessKind kind, String name) {}

        /** @param valueWithout the saved value without this grant, which is written unless the operator lifts the lockout */
        record Lockout(Grant grant, byte[] valueWithout) {}

        String table();

        /** Returns the access that the saved row has, and that the current one lacks. */
        List<Grant> returning(@Nullable Row current, Row saved);

        /** Returns the access that must not return by itself, such as a replaced passcode, or null. */
        default @Nullable Lockout lockout(Row current, Row saved) {
            return null;
        }

        /** Returns the name under which the preview of a rollback lists a row. */
        default String displayName(Row row) {
            return row.key();
        }
    }
}
