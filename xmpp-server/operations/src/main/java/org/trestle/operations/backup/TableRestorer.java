package org.trestle.operations.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.BackupRule.Order.ArchiveOrder;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.SavedAccountRows;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Makes the replicated tables match a backup. Its methods block. */
final class TableRestorer {
    /**
     * The maximum number of times that the tables are compared with the backup and corrected. Changes that other
     * writers make after the last pass are kept.
     */
    private static final int MAX_PASSES = 3;

    private final BackupRules rules;
    private final Tables tables;
    private final BackupFile file;
    private final Predicate<String> guests;
    private final ChunkedTableChange.Precondition precondition;

    /** The time at which the rollback started; null for a restore onto a node without clients. */
    private final @Nullable Instant rollbackTime;

    /** The names whose lockouts a rollback lifts, as the operator has typed them, or null. */
    private final @Nullable String restoredAccess;

    private final RetainedLimits limits;

    private TableRestorer(
            BackupRules rules,
            Tables tables,
            BackupFile file,
            Predicate<String> guests,
            ChunkedTableChange.Precondition precondition,
            @Nullable Instant rollbackTime,
            @Nullable String restoredAccess,
            RetainedLimits limits) {
        this.rules = rules;
        this.limits = limits;
        this.restoredAccess = restoredAccess;
        this.tables = tables;
        this.file = file;
        this.guests = guests;
        this.precondition = precondition;
        this.rollbackTime = rollbackTime;
    }

    /** Replaces the tables of a new node. */
    static void restore(BackupRules rules, Tables tables, BackupFile file) throws ConsoleException, IOException {
        new TableRestorer(rules, tables, file, account -> false, () -> {}, null, null, RetainedLimits.NONE).apply();
    }

    /**
     * Rolls back the tables of a running cluster. The change that brings back an account or a room also marks its stored
     * data as pending in the {@link RestoreProgressStore}.
     */
    static void rollBack(
            BackupRules rules,
            Tables tables,
            BackupFile file,
            Predicate<String> guests,
            ChunkedTableChange.Precondition precondition,
            Instant now,
            @Nullable String restoredAccess,
            RetainedLimits limits)
            throws ConsoleException, IOException {
        new TableRestorer(rules, tables, file, guests, precondition, now, restoredAccess, limits).apply();
    }

    /** Other writers may change the tables meanwhile, so the comparison is repeated until no differences remain. */
    private void apply() throws ConsoleException, IOException {
        boolean running = rollbackTime != null;
        boolean tracksDeletions = true;
        long earlierIndex = tables.image().index();
        for (int round = 0; round < MAX_PASSES; round++) {
            TablesSnapshot now = tables.image();
            ChunkedTableChange change = new ChunkedTableChange(tables, running, precondition);
            LockoutFilter lockouts = rollbackTime == null
                    ? null
                    : new LockoutFilter(rules, now, file.summary().contents(), rollbackTime, restoredAccess, Set.of());
            BackupDiff differences = new BackupDiff(rules, now, running, guests, difference -> {
                if (limits.covers(difference)) {
                    return;
                }
                for (Change.Op op : lockouts == null ? List.of(difference) : lockouts.apply(difference)) {
                    change.add(running ? guarded(now, op) : op);
                    track(now, op, change);
                }
            });
            file.read(backup -> {
                differences.find(backup);
                return true;
            });
            for (Change.Op room : differences.occupiedRooms()) {
                track(now, room, change);
            }
            for (String account : lockouts == null ? Set.<String>of() : lockouts.loggedOut()) {
                for (Change.Op revocation : SavedAccountRows.logout(tables, account)) {
                    change.add(revocation);
                }
            }
            tracksDeletions = differences.tracksDeletions();
            if (change.total() > 0) {
                change.commit();
            } else if (differences.occupiedRooms().isEmpty()) {
                break;
            }
            differences.restoreOccupiedRooms(tables);
        }
        if (running) {
            restoreOrder(rules, tables, file, earlierIndex, ArchiveOrder.UNKNOWN);
        }
        if (!tracksDeletions) {
            // Make the one-time cleanup of references to deleted accounts run again, by deleting the marker that
            // records its completion. The backup comes from an earlier release, so its rooms may contain such
            // references.
            Await.done(
                    tables.commit(Change.of()
                            .delete(DeletedAccountTombstones.MIGRATIONS, DeletedAccountTombstones.TRACKED)
                            .build()),
                    Await.CHANGE_TIMEOUT);
        }
    }

    /** Restores the order of the rows that were written after {@code earlierIndex}. A restore does this after the archives. */
    static void restoreOrder(
            BackupRules rules, Tables tables, BackupFile file, long earlierIndex, ArchiveOrder archives)
            throws ConsoleException, IOException {
        file.read(backup -> {
            new RowOrderRestorer(rules, tables, earlierIndex, archives).restore(backup);
            return true;
        });
    }

    /** Keeps a saved account from overwriting another account of the same name, whose data it would inherit. */
    private static Change.Op guarded(TablesSnapshot now, Change.Op op) throws ConsoleException {
        if (op.delete() || !op.table().equals(BackupTables.ACCOUNTS)) {
            return op;
        }
        Row current = now.get(op.table(), op.key());
        if (AccountIdentity.hasEnded(current, new Row(op.table(), op.key(), op.value(), 0))) {
            throw new ConsoleException(
                    ErrorCategory.BUSY, "the user " + op.key() + " was added while the rollback was running");
        }
        // The value may contain the current keys, which must not replace a password that was set meanwhile.
        return new Change.Op(
                op.table(), op.key(), op.value(), false, current == null ? Change.ABSENT : current.version());
    }

    /** Updates the mark of pending data if the write removes or brings back an account or a room. */
    private void track(TablesSnapshot now, Change.Op op, ChunkedTableChange change) throws ConsoleException {
        boolean isRoom = op.table().equals(BackupTables.ROOMS);
        if (rollbackTime == null || !(isRoom || op.table().equals(BackupTables.ACCOUNTS))) {
            return;
        }
        Row current = now.get(op.table(), op.key());
        if (!op.delete()
                && current != null
                && (!isRoom || rules.isSameRoom(current, new Row(op.table(), op.key(), op.value(), 0)))) {
            return;
        }
        Change.Op mark = !op.delete() && file.summary().owners().contains(op.key())
                ? RestoreProgressStore.markPending(op, file.summary().contents().id(), rollbackTime)
                : new RestoreProgressStore(tables).unmark(op);
        if (mark != null) {
            change.add(mark);
        }
    }
}
