package org.trestle.node.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.feature.muc.maintenance.RoomBackup;

/** Saves and restores the registered {@link BackupSection}s. Its methods block. */
final class BackupSections {
    private final List<BackupSection> sections = new CopyOnWriteArrayList<>();

    void add(BackupSection section) {
        sections.add(section);
    }

    List<BackupSection> withData() throws ConsoleException {
        List<BackupSection> found = new ArrayList<>();
        for (BackupSection section : sections) {
            if (!section.isEmpty()) {
                found.add(section);
            }
        }
        return found;
    }

    /**
     * Returns a filter that selects the accounts and rooms whose bulk data is saved in a backup.
     *
     * <p>The filter excludes temporary rooms, as well as accounts and rooms that were created after the snapshot of the
     * tables. A restore does not recreate them, so their data could pass to a user who later takes the same name.
     */
    static Predicate<String> savedOwners(TablesSnapshot saved, Tables current) {
        Set<String> rooms = new HashSet<>();
        RoomBackup.rowsToSave(saved, RoomBackup.ROOMS).forEachRemaining(row -> rooms.add(row.key()));
        return owner -> rooms.contains(owner)
                || saved.get(BackupTables.ACCOUNTS, owner) != null
                || !(exists(saved, owner) || exists(current.image(), owner));
    }

    private static boolean exists(TablesSnapshot tables, String owner) {
        return tables.get(BackupTables.ACCOUNTS, owner) != null || tables.get(RoomBackup.ROOMS, owner) != null;
    }

    /** Rejects a backup that contains a section for which no {@link BackupSection} is registered on this node. */
    void requireKnown(BackupFile file) throws ConsoleException {
        for (String name : file.summary().sections().keySet()) {
            if (sections.stream().noneMatch(section -> section.name().equals(name))) {
                throw new ConsoleException("the backup contains data of the kind \"" + name
                        + "\", which this version cannot restore; use the version that wrote it. Nothing was changed");
            }
        }
    }

    void clear() throws ConsoleException {
        for (BackupSection section : withData()) {
            section.clear();
        }
    }

    /**
     * Updates the bulk data, such as archives, after a rollback has changed the tables from {@code before} to
     * {@code after}. It deletes the data of removed rooms, and restores the data of the accounts and rooms that the
     * rollback has recreated.
     */
    void rollBack(BackupFile file, TablesSnapshot before, TablesSnapshot after) throws ConsoleException, IOException {
        for (Iterator<Row> rooms = before.rows(RoomBackup.ROOMS); rooms.hasNext(); ) {
            String room = rooms.next().key();
            if (!exists(after, room)) {
                for (BackupSection section : sections) {
                    section.deleteRoom(room);
                }
            }
        }
        restore(file, owner -> isBroughtBack(owner, before, after));
    }

    private static boolean isBroughtBack(String owner, TablesSnapshot before, TablesSnapshot after) {
        Row former = before.get(RoomBackup.ROOMS, owner);
        Row room = after.get(RoomBackup.ROOMS, owner);
        return (former != null && room != null)
                ? !RoomBackup.isSameRoom(former, room)
                : !exists(before, owner) && exists(after, owner);
    }

    void restore(BackupFile file, Predicate<String> owners) throws ConsoleException, IOException {
        if (file.summary().sections().isEmpty()) {
            return;
        }
        file.read(backup -> {
            for (String name = backup.nextSection(); !name.isEmpty(); name = backup.nextSection()) {
                for (BackupSection section : sections) {
                    if (section.name().equals(name)) {
                        section.restore(() -> {
                            BackupSection.Entry entry = backup.nextEntry();
                            while (entry != null && !owners.test(entry.owner())) {
                                entry = backup.nextEntry();
                            }
                            return entry;
                        });
                    }
                }
            }
            return true;
        });
    }
}
