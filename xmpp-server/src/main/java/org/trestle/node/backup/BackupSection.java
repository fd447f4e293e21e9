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
     * A piece of a section. Keep it below a mebibyte, and split larger items.
     *
     * @param owner the bare JID of the account or room that the data belongs to, or another name
     * @param items how many items this entry adds to the count that operators see
     */
    record Entry(String owner, int items, byte[] content) {}

    /** Writes an entry to the backup. */
    interface EntryWriter {
        void write(Entry entry) throws IOException;
    }

    /** Reads the entries of a section in the order in which they were written. */
    interface EntryReader {
        /** Returns null after the last entry. */
        @Nullable
        Entry next() throws IOException;
    }

    /** Returns the name in the file, which is also the plural noun and JSON name of the count, such as {@code storedRecords}. */
    String name();

    /**
     * Returns whether this section has no data to save. Empty sections are omitted, because releases without support
     * for sections can read only a backup that has none.
     */
    boolean isEmpty() throws ConsoleException;

    /** Writes the data of the owners for which {@code isSaved} holds. */
    void save(Predicate<String> isSaved, EntryWriter out) throws IOException, ConsoleException;

    /** Deletes all data, before a backup is restored onto this standalone node. */
    void clear() throws ConsoleException;

    /**
     * Adds the data in these entries, after the tables have been restored. A rollback passes only the entries of the
     * accounts and rooms that it has brought back.
     */
    void restore(EntryReader in) throws IOException, ConsoleException;

    /**
     * Deletes this section's data for a room that a rollback has removed. Accounts need no such method, because the
     * normal cleanup after an account deletion removes their data.
     */
    default void deleteRoom(String room) throws ConsoleException {}
}
