package org.trestle.node.backup;

import java.io.IOException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.node.shell.ConsoleException;

/**
 * Data in a backup that is too large for the replicated tables, such as archives. It is streamed as entries after the
 * tables. Register a section with {@link BackupCreator#add}. All methods may block.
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

    /**
     * Writes this section's data to a backup. Data is included only if {@code isSaved} accepts the name of its owner,
     * such as an account or a room.
     */
    void save(Predicate<String> isSaved, EntryWriter out) throws IOException, ConsoleException;

    /** Deletes all of this section's data on a standalone node, in preparation for restoring a backup. */
    void clear() throws ConsoleException;

    /**
     * Restores this section's data from the entries of a backup. Called after the replicated tables have been restored.
     * During a rollback, it receives only the entries of the accounts and rooms that the rollback has recreated.
     */
    void restore(EntryReader in) throws IOException, ConsoleException;

    /**
     * Deletes this section's data for a room that a rollback has removed. Accounts need no such method, because the
     * normal cleanup after an account deletion removes their data.
     */
    default void deleteRoom(String room) throws ConsoleException {}
}
