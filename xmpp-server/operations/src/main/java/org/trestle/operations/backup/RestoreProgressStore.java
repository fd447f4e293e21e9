package org.trestle.operations.backup;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Records in the replicated state what a restore or a rollback has yet to do, so that the same command can continue after
 * an interruption. Each row names its backup by {@link BackupManifest#id}. Thread-safe; the methods that write block.
 */
final class RestoreProgressStore {
    /** The tables of the accounts and rooms whose stored data is pending. A row is deleted with its account or room. */
    private static final String PENDING_ACCOUNTS = Accounts.DATA_TABLE_PREFIX + "restoring";

    private static final String PENDING_ROOMS = "of-room.restoring";
    private static final List<String> PENDING = List.of(PENDING_ACCOUNTS, PENDING_ROOMS);

    private static final String RESTORE = ".restore";
    private static final String STAGE_KEY = "stage";
    private static final String TRIAL_KEY = "trial";
    private static final String NODE_PREFIX = "node/";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The steps of a restore. Their names are part of the row format. */
    enum Stage {
        TABLES,
        STORED_DATA,
        DONE
    }

    /** The step that a command has reached with a backup, and when it did. */
    record Progress(String backup, Stage stage, Instant time) {
        /** Returns the time of the backup for display. */
        String backupTime() {
            return backup.substring(0, backup.indexOf('/'));
        }

        private byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(backup);
                out.writeUTF(stage.name());
                out.writeLong(time.toEpochMilli());
            });
        }

        private static Progress decode(Row row) {
            return FORMAT.read(
                    row.value(),
                    in -> new Progress(in.readUTF(), Stage.valueOf(in.readUTF()), Instant.ofEpochMilli(in.readLong())));
        }
    }

    private final Tables tables;

    RestoreProgressStore(Tables tables) {
        this.tables = tables;
    }

    private static String pendingTable(Change.Op owner) {
        return owner.table().equals(BackupTables.ACCOUNTS) ? PENDING_ACCOUNTS : PENDING_ROOMS;
    }

    /** Returns the write that marks stored data as pending. It is committed with the write that restores its owner. */
    static Change.Op markPending(Change.Op owner, String backup, Instant now) {
        return new Change.Op(
                pendingTable(owner),
                owner.key(),
                new Progress(backup, Stage.STORED_DATA, now).encode(),
                false,
                Change.ANY);
    }

    /** Returns the deletion of the mark of an account or room, or null if it has no mark. */
    Change.@Nullable Op unmark(Change.Op owner) {
        return tables.get(pendingTable(owner), owner.key()) == null
                ? null
                : new Change.Op(pendingTable(owner), owner.key(), new byte[0], true, Change.ANY);
    }

    private Stream<Row> marks(String backup) {
        return PENDING.stream()
                .flatMap(table -> tables.rows(table).stream())
                .filter(row -> Progress.decode(row).backup().equals(backup));
    }

    /** Returns the accounts and rooms whose stored data has yet to be restored from a backup. */
    Set<String> pendingOwners(String backup) {
        return marks(backup).map(Row::key).collect(Collectors.toSet());
    }

    boolean isPending(String owner) {
        return tables.get(PENDING_ACCOUNTS, owner) != null || tables.get(PENDING_ROOMS, owner) != null;
    }

    /** Returns the progress of each unfinished rollback. */
    List<Progress> unfinishedRollbacks() {
        Map<String, Progress> byBackup = new TreeMap<>();
        for (String table : PENDING) {
            tables.rowsFrom(table, 0).forEachRemaining(row -> {
                Progress progress = Progress.decode(row);
                byBackup.put(progress.backup(), progress);
            });
        }
        return List.copyOf(byBackup.values());
    }

    void finishRollback(String backup) throws ConsoleException {
        delete(marks(backup).toList());
    }

    private void delete(List<Row> rows) throws ConsoleException {
        ChunkedTableChange change = new ChunkedTableChange(tables, false, () -> {});
        for (Row row : rows) {
            change.add(new Change.Op(row.table(), row.key(), new byte[0], true, Change.ANY));
        }
        if (change.total() > 0) {
            change.commit();
        }
    }

    /** Returns the progress of the restore that created this cluster, or null if there was none. */
    @Nullable
    Progress restore() {
        Row row = tables.get(RESTORE, STAGE_KEY);
        return row == null ? null : Progress.decode(row);
    }

    /** Forgets the progress of all earlier restores and rollbacks. The cluster remains a trial if it is one. */
    void reset() throws ConsoleException {
        delete(Stream.concat(Stream.of(RESTORE), PENDING.stream())
                .flatMap(table -> tables.rows(table).stream())
                .filter(row -> !isTrialMark(row))
                .toList());
    }

    private static boolean isTrialMark(@Nullable Row row) {
        return row != null && row.table().equals(RESTORE) && row.key().equals(TRIAL_KEY);
    }

    /** Returns whether this cluster is the trial of a restore; see {@link TrialIsolation}. */
    boolean isTrial() {
        return tables.get(RESTORE, TRIAL_KEY) != null;
    }

    void markTrial() throws ConsoleException {
        put(TRIAL_KEY, new byte[0]);
    }

    ListenerRegistration onTrialChanged(Runnable listener) {
        return tables.watch(RESTORE, (before, after) -> {
            if (isTrialMark(before) || isTrialMark(after)) {
                listener.run();
            }
        });
    }

    void recordRestore(Progress progress) throws ConsoleException {
        put(STAGE_KEY, progress.encode());
    }

    /** Returns whether a node has received the certificate and the settings of a former member. */
    boolean hasLocalFiles(NodeId node) {
        return tables.get(RESTORE, NODE_PREFIX + node) != null;
    }

    void recordLocalFiles(NodeId node) throws ConsoleException {
        put(NODE_PREFIX + node, new byte[0]);
    }

    private void put(String key, byte[] value) throws ConsoleException {
        Await.done(tables.commit(Change.of().put(RESTORE, key, value).build()), Await.CHANGE_TIMEOUT);
    }
}
