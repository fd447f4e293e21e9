package org.trestle.node.backup;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesImage;
import org.trestle.node.shell.ConsoleException;

/**
 * What has to be written so that tables are as in a backup. Both are read once, in the same order; in memory are only accounts that
 * go, and guests.
 */
final class Differences {
    private final TablesImage now;
    private final boolean running;
    private final Predicate<String> guests;
    private final Taker taker;

    /** Accounts that the backup does not have, and that go. */
    private final Set<String> gone = new HashSet<>();

    /** Those that stay all the same. */
    private final Set<String> stay = new HashSet<>();

    /** Takes what is different. */
    @FunctionalInterface
    interface Taker {
        void take(Change.Op op) throws ConsoleException, IOException;
    }

    /**
     * @param running whether people are connected: then messages that wait stay, and so do guests, who end by themselves
     * @param guests whether an account is a guest's
     */
    Differences(TablesImage now, boolean running, Predicate<String> guests, Taker taker) {
        this.now = now;
        this.running = running;
        this.guests = guests;
        this.taker = taker;
    }

    void find(BackupReader backup) throws ConsoleException, IOException {
        Set<String> left = new TreeSet<>(now.names());
        left.removeIf(table -> !Kinds.isSaved(table));
        while (!backup.table().isEmpty()) {
            left.remove(backup.table());
            if (Kinds.isSaved(backup.table())) {
                table(backup, now.rows(backup.table()));
            } else {
                skipTable(backup);
            }
        }
        for (String table : left) {
            for (Iterator<Row> rows = now.rows(table); rows.hasNext(); ) {
                missing(rows.next());
            }
        }
    }

    /** Backups of earlier releases contain live state, such as the occupants of rooms. */
    private static void skipTable(BackupReader backup) throws IOException {
        Row row = backup.next();
        while (row != null) {
            row = backup.next();
        }
    }

    private void table(BackupReader backup, Iterator<Row> rows) throws ConsoleException, IOException {
        Row here = next(rows);
        for (Row saved = backup.next(); saved != null; saved = backup.next()) {
            while (here != null && here.key().compareTo(saved.key()) < 0) {
                missing(here);
                here = next(rows);
            }
            if (here == null || !here.key().equals(saved.key())) {
                added(saved);
                continue;
            }
            if (!Arrays.equals(here.value(), saved.value()) && !isLeft(saved.table())) {
                put(saved);
            }
            here = next(rows);
        }
        for (; here != null; here = next(rows)) {
            missing(here);
        }
    }

    private static @Nullable Row next(Iterator<Row> rows) {
        return rows.hasNext() ? rows.next() : null;
    }

    private boolean isLeft(String table) {
        return running && Kinds.isRunning(table);
    }

    /** The backup does not have it. */
    private void missing(Row row) throws ConsoleException, IOException {
        String owner = Kinds.owner(row.table(), row.key());
        if (row.table().equals(Kinds.ACCOUNTS)) {
            (running && guests.test(owner) ? stay : gone).add(owner);
        }
        if (!stay.contains(owner) && (!isLeft(row.table()) || gone.contains(owner))) {
            taker.take(new Change.Op(row.table(), row.key(), new byte[0], true, Change.ANY));
        }
    }

    /** Only the backup has it. */
    private void added(Row saved) throws ConsoleException, IOException {
        String owner = Kinds.owner(saved.table(), saved.key());
        if (!isLeft(saved.table()) || (!owner.isEmpty() && now.get(Kinds.ACCOUNTS, owner) == null)) {
            put(saved);
        }
    }

    private void put(Row saved) throws ConsoleException, IOException {
        taker.take(new Change.Op(saved.table(), saved.key(), saved.value(), false, Change.ANY));
    }
}
