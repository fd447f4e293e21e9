package org.trestle.node.backup;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.trestle.auth.ErrorCategory;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandFileResult;
import org.trestle.node.console.ConsoleRequest;
import org.trestle.node.shell.AtomicFileOutputStream;
import org.trestle.node.shell.ConsoleException;

/** Rolls a running cluster back to a backup. The membership and the connections are preserved. Its methods block. */
final class RollbackProcedure {
    /**
     * The maximum number of times that the tables are compared with the backup and corrected. Changes that other
     * writers make after the last pass are kept.
     */
    private static final int MAX_PASSES = 3;

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final Cluster cluster;
    private final BackupCreator snapshots;
    private final Predicate<String> guests;

    RollbackProcedure(Cluster cluster, BackupCreator snapshots, Predicate<String> guests) {
        this.cluster = cluster;
        this.snapshots = snapshots;
        this.guests = guests;
    }

    CommandFileResult run(ConsoleRequest request) throws ConsoleException, IOException {
        if (!cluster.serving()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY, "this node has no quorum, so nothing can be changed (\"xmpp cluster status\")");
        }
        BackupFile file = BackupFile.open(request);
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        RollbackPreview summarize = summarize(cluster.tables().image(), file, true, guests);
        if (summarize.isEmpty()) {
            return new CommandFileResult(List.of("the cluster already matches the backup; nothing was changed"), null);
        }
        if (!request.has(BackupCommands.FORCE)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "nothing was changed yet. This backup was made at "
                            + BackupCheckResult.time(file.summary().contents().createdAt())
                            + "; a rollback would make these changes: "
                            + summarize.describe() + ". Repeat the command with --force to apply them");
        }
        snapshots.sections().requireKnown(file);
        String kept = saveCurrentState(request, file);
        TablesSnapshot before = cluster.tables().image();
        apply(cluster, file, true, guests, this::requireAllMembers);
        snapshots.sections().rollBack(file, before, cluster.tables().image());
        Await.appliedEverywhere(cluster);
        return new CommandFileResult(
                List.of(
                        "all nodes are rolled back to "
                                + BackupCheckResult.time(
                                        file.summary().contents().createdAt()) + ": " + summarize.describe(),
                        "the previous state is in " + CommandFileResult.name(kept)
                                + ", with the same passphrase; to undo the rollback, run \"backup rollback\" with that file"),
                kept);
    }

    private String saveCurrentState(ConsoleRequest request, BackupFile file) throws ConsoleException, IOException {
        String name = "before-rollback-" + TIME.format(snapshots.now()) + ".bak";
        AtomicFileOutputStream kept = request.terminal().create(name, false);
        OutputStream out = new BufferedOutputStream(kept, BackupCipher.BLOCK_BYTES);
        snapshots.write(out, file.newCipher(snapshots.random()));
        out.flush();
        return kept.finish();
    }

    private void requireAllMembers() throws ConsoleException {
        List<String> unavailable = snapshots.unavailableNodes();
        if (!unavailable.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "a rollback of this size requires all members to be up and to run this version; "
                            + String.join(", ", unavailable) + " did not respond. Nothing was changed");
        }
    }

    static RollbackPreview summarize(TablesSnapshot now, BackupFile file, boolean running, Predicate<String> guests)
            throws ConsoleException, IOException {
        RollbackPreview summarize = new RollbackPreview(now);
        return file.read(backup -> {
            BackupDiff differences = new BackupDiff(now, running, guests, summarize::count);
            differences.find(backup);
            differences.occupiedRooms().forEach(summarize::count);
            return summarize;
        });
    }

    /**
     * Makes the replicated tables match the backup. Other writers may change the tables meanwhile, so the comparison is
     * repeated until no differences remain, up to {@link #MAX_PASSES} times.
     */
    static void apply(
            Cluster cluster,
            BackupFile file,
            boolean running,
            Predicate<String> guests,
            ChunkedTableChange.Precondition precondition)
            throws ConsoleException, IOException {
        Tables tables = cluster.tables();
        boolean tracksDeletions = true;
        for (int round = 0; round < MAX_PASSES; round++) {
            ChunkedTableChange change = new ChunkedTableChange(tables, running, precondition);
            BackupDiff differences = new BackupDiff(tables.image(), running, guests, change::add);
            int total = file.read(backup -> {
                differences.find(backup);
                return change.total();
            });
            tracksDeletions = differences.tracksDeletions();
            if (total > 0) {
                change.commit();
            } else if (differences.occupiedRooms().isEmpty()) {
                break;
            }
            differences.restoreOccupiedRooms(tables);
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
}
