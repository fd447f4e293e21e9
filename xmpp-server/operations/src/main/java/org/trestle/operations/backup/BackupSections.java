package org.trestle.operations.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.BackupSection;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.shell.ConsoleException;

/** Saves and restores the registered {@link BackupSection}s. Its methods block. */
final class BackupSections {
    private final List<BackupSection> sections = new CopyOnWriteArrayList<>();

    void add(BackupSection section) {
        sections.add(section);
    }

    List<BackupSection> withData(StateOnDisk state) throws ConsoleException {
        List<BackupSection> found = new ArrayList<>();
        for (BackupSection section : sections) {
            if (!section.isEmpty(state)) {
                found.add(section);
            }
        }
        return found;
    }

    /**
     * Returns a filter that selects the accounts and rooms whose bulk data is saved in a backup.
     *
     * <p>The filter excludes temporary rooms, as well as accounts and rooms that were created after the snapshot of the
     * tables, even if the snapshot has an earlier account of the same name. A restore does not recreate them, so their
     * data could pass to another user.
     */
    static Predicate<String> savedOwners(BackupRules rules, TablesSnapshot saved, Tables current) {
        Set<String> rooms = new HashSet<>();
        rules.rowsToSave(saved, BackupTables.ROOMS).forEachRemaining(row -> rooms.add(row.key()));
        return owner -> {
            Row account = saved.get(BackupTables.ACCOUNTS, owner);
            if (account != null) {
                Row now = current.get(BackupTables.ACCOUNTS, owner);
                return now == null || !AccountIdentity.hasEnded(account, now);
            }
            return rooms.contains(owner) || !(exists(saved, owner) || exists(current.image(), owner));
        };
    }

    private static boolean exists(TablesSnapshot tables, String owner) {
        return tables.get(BackupTables.ACCOUNTS, owner) != null || tables.get(BackupTables.ROOMS, owner) != null;
    }

    /** Rejects a backup that contains a table or a section that no capability of this node owns. */
    void requireKnown(BackupFile file, TableCatalog catalog) throws ConsoleException {
        List<String> unknown = new ArrayList<>(
                BackupTables.withoutOwner(catalog, file.summary().tables()));
        for (String name : file.summary().sections().keySet()) {
            if (sections.stream().noneMatch(section -> section.name().equals(name))) {
                unknown.add(name);
            }
        }
        if (!unknown.isEmpty()) {
            throw new ConsoleException("the backup contains data of the kind \"" + unknown.getFirst()
                    + "\", which this version cannot restore; use the version that wrote it. Nothing was changed");
        }
    }

    void clear() throws ConsoleException {
        for (BackupSection section : sections) {
            if (!section.isEmpty()) {
                section.clear();
            }
        }
    }

    /** Returns the amount of data of these owners, or of all owners if {@code owners} is null. */
    DataLoss dataOf(@Nullable Set<String> owners) throws ConsoleException {
        DataLoss data = DataLoss.NONE;
        for (BackupSection section : sections) {
            data = data.and(section.dataOf(owners));
        }
        return data;
    }

    DataLoss lossFromSetting(Change.Op write) throws ConsoleException {
        DataLoss loss = DataLoss.NONE;
        for (BackupSection section : sections) {
            loss = loss.and(section.lossFromSetting(write));
        }
        return loss;
    }

    Set<String> deletedSince(Instant time, Set<String> accounts) throws ConsoleException {
        Set<String> deleted = new TreeSet<>();
        for (BackupSection section : sections) {
            deleted.addAll(section.deletedSince(time, accounts));
        }
        return deleted;
    }

    List<String> inArchiveOrder(String account, List<String> ids) throws ConsoleException {
        List<String> sorted = new ArrayList<>();
        for (BackupSection section : sections) {
            sorted.addAll(section.inArchiveOrder(account, ids));
        }
        return sorted;
    }

    void deleteRoom(String room) throws ConsoleException {
        for (BackupSection section : sections) {
            section.deleteRoom(room);
        }
    }

    /** Restores and verifies the data of the given owners, and returns the items that the cluster still lacks. */
    List<String> restore(BackupFile file, Predicate<String> owners) throws ConsoleException, IOException {
        return restore(file, sections, owners);
    }

    /** Like {@link #restore(BackupFile, Predicate)}, for one section. */
    List<String> restore(BackupFile file, String name, Predicate<String> owners) throws ConsoleException, IOException {
        return restore(
                file,
                sections.stream().filter(section -> section.name().equals(name)).toList(),
                owners);
    }

    /** Restores the data that the nodes which were restored before this one had no space for. */
    List<String> restoreOnJoin(BackupFile file) throws ConsoleException, IOException {
        return restore(
                file,
                sections.stream().filter(BackupSection::needsRestoreOnJoin).toList(),
                owner -> true);
    }

    private static List<String> restore(BackupFile file, List<BackupSection> wanted, Predicate<String> owners)
            throws ConsoleException, IOException {
        List<String> missing = new ArrayList<>();
        List<BackupSection> left = new ArrayList<>(wanted);
        if (wanted.stream().anyMatch(section -> file.summary().sections().containsKey(section.name()))) {
            file.read(backup -> {
                for (String name = backup.nextSection(); !name.isEmpty(); name = backup.nextSection()) {
                    for (BackupSection section : wanted) {
                        if (section.name().equals(name)) {
                            left.remove(section);
                            missing.addAll(section.restore(() -> nextEntry(backup, owners), owners));
                        }
                    }
                }
                return true;
            });
        }
        // The tables may refer to data that the backup has no entries for, such as files in S3.
        for (BackupSection section : left) {
            missing.addAll(section.restore(() -> null, owners));
        }
        return missing;
    }

    private static BackupSection.@Nullable Entry nextEntry(BackupReader backup, Predicate<String> owners)
            throws IOException {
        BackupSection.Entry entry = backup.nextEntry();
        while (entry != null && !owners.test(entry.owner())) {
            entry = backup.nextEntry();
        }
        return entry;
    }

    List<String> finishRestore() throws ConsoleException {
        List<String> messages = new ArrayList<>();
        for (BackupSection section : sections) {
            messages.addAll(section.finishRestore());
        }
        return messages;
    }
}
