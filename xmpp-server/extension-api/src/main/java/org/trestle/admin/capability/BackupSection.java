package org.trestle.admin.capability;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Data in a backup that is too large for the replicated tables, such as archives. It is streamed as entries after the
 * tables. Register a section with {@link NodeHooks#addBackupSection}. All methods may block.
 */
public interface BackupSection {

    /**
     * One piece of a backup section's data. An entry must be smaller than 1 MiB, so larger items must be split into
     * several entries.
     *
     * @param owner the name of the data's owner, usually the bare JID of an account or room
     * @param items the number of items in this entry, for the totals that are shown to operators
     */
    record Entry(String owner, int items, byte[] content) {}

    /**
     * Selects the data that a backup contains.
     *
     * @param state the tables that the backup contains, and the writes that this node has not applied
     * @param isSaved whether the data of an owner, such as an account or a room, is included
     * @param includesS3 whether the backup also contains an owner's content that is in an S3 bucket
     */
    record Selection(StateOnDisk state, Predicate<String> isSaved, Predicate<String> includesS3) {

        public TablesSnapshot tables() {
            return state.tables();
        }
    }

    /** Writes an entry to the backup. */
    interface EntryWriter {
        void write(Entry entry) throws IOException;
    }

    /** Reads the entries of a section in the order in which they were written. */
    interface EntryReader {
        /** Returns the next entry of the section, or null after the last one. */
        @Nullable
        Entry next() throws IOException;
    }

    /**
     * Returns the name that identifies this section in the backup file, such as {@code storedRecords}. Command output
     * also uses it to label the section's item count, so it must be a plural noun that is suitable as a JSON field
     * name.
     */
    String name();

    /**
     * Returns whether this section has no data to save. Empty sections are omitted, because releases without support
     * for sections can read only a backup that has none.
     */
    boolean isEmpty() throws ConsoleException;

    /** Like {@link #isEmpty()}, for a state that may be ahead of the one that this node has applied. */
    default boolean isEmpty(StateOnDisk state) throws ConsoleException {
        return isEmpty();
    }

    /** Returns whether compressing this section's data is worth its time. */
    default boolean isCompressible() {
        return true;
    }

    /**
     * Writes the selected data to a backup. Returns a description of each item that could not be read, and that the
     * backup therefore lacks.
     */
    List<String> save(Selection selection, EntryWriter out) throws IOException, ConsoleException;

    /** Deletes all of this section's data on a standalone node, in preparation for restoring a backup. */
    void clear() throws ConsoleException;

    /**
     * Restores this section's data after the replicated tables have been restored, and verifies the result. Data that
     * is present already is left unchanged, so a call can continue an interrupted one.
     *
     * @param in the entries of {@code owners}; there may be none
     * @param owners the accounts and rooms whose data is restored
     * @return a description of each item that the cluster still lacks
     */
    List<String> restore(EntryReader in, Predicate<String> owners) throws IOException, ConsoleException;

    /** Prepares a cluster that was restored completely for new data, and returns the messages for the operator. */
    default List<String> finishRestore() throws ConsoleException {
        return List.of();
    }

    /** Returns whether the cluster lacks data that a joining node may be able to restore from the backup. */
    default boolean needsRestoreOnJoin() {
        return false;
    }

    /** Returns the amount of data of these owners, or of all owners if {@code owners} is null. */
    DataLoss dataOf(@Nullable Set<String> owners) throws ConsoleException;

    /** Returns the data that a write to a setting, such as a retention period, would delete. A rollback then skips the write. */
    default DataLoss lossFromSetting(Change.Op write) throws ConsoleException {
        return DataLoss.NONE;
    }

    /** Returns those of {@code accounts} that are known to have been deleted at some moment after {@code time}. */
    default Set<String> deletedSince(Instant time, Set<String> accounts) throws ConsoleException {
        return Set.of();
    }

    /** Sorts IDs of messages as the account's archive does. Returns none unless this section has all these messages. */
    default List<String> inArchiveOrder(String account, List<String> ids) throws ConsoleException {
        return List.of();
    }

    /**
     * Deletes this section's data for a room that a rollback has removed. Accounts need no such method, because the
     * normal cleanup after an account deletion removes their data.
     */
    default void deleteRoom(String room) throws ConsoleException {}
}
