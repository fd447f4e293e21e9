package org.trestle.node.backup;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.trestle.auth.Obstacle;
import org.trestle.auth.accounts.DeletedNames;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesImage;
import org.trestle.node.console.Await;
import org.trestle.node.console.Request;
import org.trestle.node.console.Saved;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.shell.NewFile;

/** Rolls a running cluster back to a backup. The membership and the connections are preserved. Its methods block. */
final class Rollback {
    /** The maximum number of passes. Concurrent changes that follow the last pass are kept. */
    private static final int ROUNDS = 3;

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final Cluster cluster;
    private final Snapshots snapshots;
    private final Predicate<String> guests;

    Rollback(Cluster cluster, Snapshots snapshots, Predicate<String> guests) {
        this.cluster = cluster;
        this.snapshots = snapshots;
        this.guests = guests;
    }

    Saved run(Request request) throws ConsoleException, IOException {
        if (!cluster.serving()) {
            throw new ConsoleException(
                    Obstacle.BUSY, "this node has no quorum, so nothing can be changed (\"xmpp cluster status\")");
        }
        BackupFile file = BackupFile.open(request);
        Await.done(cluster.tables().barrier(), Await.CHANGE);
        Tally tally = tally(cluster.tables().image(), file, true, guests);
        if (tally.isEmpty()) {
            return new Saved(List.of("the cluster already matches the backup; nothing was changed"), null);
        }
        if (!request.has(BackupCommands.FORCE)) {
            throw new ConsoleException(
                    Obstacle.CONFLICT,
                    "nothing was changed yet. This backup was made at "
                            + Checked.time(file.summary().contents().made()) + "; a rollback would make these changes: "
                            + tally.words() + ". Repeat the command with --force to apply them");
        }
        String kept = keep(request, file);
        apply(cluster, file, true, guests, this::ready);
        Await.everywhere(cluster);
        return new Saved(
                List.of(
                        "all nodes are rolled back to "
                                + Checked.time(file.summary().contents().made()) + ": " + tally.words(),
                        "the previous state is in " + Saved.name(kept)
                                + ", with the same passphrase; to undo the rollback, run \"backup rollback\" with that file"),
                kept);
    }

    private String keep(Request request, BackupFile file) throws ConsoleException, IOException {
        String name = "before-rollback-" + TIME.format(snapshots.now()) + ".bak";
        NewFile kept = request.terminal().create(name, false);
        OutputStream out = new BufferedOutputStream(kept, Seal.BLOCK);
        snapshots.write(out, file.another(snapshots.random()));
        out.flush();
        return kept.finish();
    }

    private void ready() throws ConsoleException {
        List<String> unable = snapshots.unable();
        if (!unable.isEmpty()) {
            throw new ConsoleException(
                    Obstacle.BUSY,
                    "a rollback of this size requires all members to be up and to run this version; "
                            + String.join(", ", unable) + " did not respond. Nothing was changed");
        }
    }

    static Tally tally(TablesImage now, BackupFile file, boolean running, Predicate<String> guests)
            throws ConsoleException, IOException {
        Tally tally = new Tally(now);
        return file.read(backup -> {
            Differences differences = new Differences(now, running, guests, tally::take);
            differences.find(backup);
            differences.occupiedRooms().forEach(tally::take);
            return tally;
        });
    }

    /** Writes the differences repeatedly, until none remains or {@link #ROUNDS} passes are done. */
    static void apply(
            Cluster cluster, BackupFile file, boolean running, Predicate<String> guests, LargeChange.Ready ready)
            throws ConsoleException, IOException {
        Tables tables = cluster.tables();
        boolean tracksDeletions = true;
        for (int round = 0; round < ROUNDS; round++) {
            LargeChange change = new LargeChange(tables, running, ready);
            Differences differences = new Differences(tables.image(), running, guests, change::add);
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
            // The rooms of an older backup may name accounts that had been deleted; this starts the search for them.
            Await.done(
                    tables.commit(Change.of()
                            .delete(DeletedNames.MIGRATIONS, DeletedNames.TRACKED)
                            .build()),
                    Await.CHANGE);
        }
    }
}
