package org.trestle.operations.backup;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.BackupRule;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandFileResult;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Rolls a running cluster back to a backup. The membership and the connections are preserved. Every step can be
 * repeated, so the same command continues an interrupted rollback. Its methods block.
 */
final class RollbackProcedure {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private static final int NAMES_PER_CLEANUP = 200;
    private static final Duration CLEANUP_TIMEOUT = Duration.ofMinutes(5);

    private final Cluster cluster;
    private final BackupCreator snapshots;
    private final Accounts accounts;
    private final DeletedAccountTombstones deletedNames;
    private final RestoreProgressStore progress;

    /** Whether this run may have changed the cluster. */
    private boolean hasChanged;

    /** The backup that undoes this run, or null if none was written. */
    private @Nullable String kept;

    RollbackProcedure(
            Cluster cluster, BackupCreator snapshots, Accounts accounts, DeletedAccountTombstones deletedNames) {
        this.cluster = cluster;
        this.snapshots = snapshots;
        this.accounts = accounts;
        this.deletedNames = deletedNames;
        this.progress = new RestoreProgressStore(cluster.tables());
    }

    BackupCommandResult run(ConsoleRequest request) throws ConsoleException, IOException {
        if (!cluster.serving()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY, "this node has no quorum, so nothing can be changed (\"xmpp cluster status\")");
        }
        BackupFile file = BackupFile.open(request);
        snapshots.sections().requireKnown(file, cluster.tables().catalog());
        try {
            return request.has(DataLossGuard.FORCE)
                    ? DestructiveOperationLock.run(cluster, "backup rollback", () -> rollBack(request, file))
                    : rollBack(request, file);
        } catch (ConsoleException failure) {
            throw hasChanged ? unfinished(failure) : failure;
        }
    }

    /** Names the backup of the previous state, because that of a repeated run contains the changes of this one. */
    private ConsoleException unfinished(ConsoleException cause) {
        ConsoleException failure = BackupFile.unfinished("rollback", cause);
        return kept == null
                ? failure
                : new ConsoleException(
                        failure.category(),
                        failure.getMessage() + ". Keep " + CommandFileResult.name(kept)
                                + ", which contains the state before this attempt",
                        cause);
    }

    private BackupCommandResult rollBack(ConsoleRequest request, BackupFile file) throws ConsoleException, IOException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        BackupManifest contents = file.summary().contents();
        String time = BackupCheckResult.time(contents.createdAt());
        RestoreProgressStore.Progress restore = progress.restore();
        if (restore != null
                && restore.backup().equals(contents.id())
                && restore.stage() != RestoreProgressStore.Stage.DONE) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the restore of this backup is unfinished, and a rollback would not load the missing data. Repeat \"backup restore\" first. Nothing was changed");
        }
        TablesSnapshot now = cluster.tables().image();
        RollbackPreview preview = preview(now, file);
        LockoutFilter lockouts = new LockoutFilter(
                snapshots.rules(),
                now,
                contents,
                snapshots.now(),
                request.option(LockoutFilter.OPTION),
                preview.replacedAccounts());
        RetainedLimits limits = RetainedLimits.among(preview.settings(), snapshots.sections());
        RollbackPreview writes = RollbackPreview.of(
                snapshots.rules(),
                now,
                file,
                true,
                this::isGuest,
                op -> limits.covers(op) ? List.of() : lockouts.apply(op));
        preview.replacedAccounts().stream()
                .filter(writes.unidentifiedAccounts()::contains)
                .forEach(writes::replace);
        int unfinished = progress.pendingOwners(contents.id()).size();
        // The names of an interrupted rollback have their access already.
        if (unfinished == 0 && !lockouts.unknownNames().isEmpty()) {
            throw new ConsoleException("this backup lifts no lockout of " + String.join(", ", lockouts.unknownNames())
                    + "; run the command without " + LockoutFilter.OPTION
                    + " and --force to see the names. Nothing was changed");
        }
        if (writes.isEmpty() && unfinished == 0) {
            UnfinishedRestoreAlarms restores = new UnfinishedRestoreAlarms(cluster);
            List<String> lacking = restores.missingItems().stream()
                    .filter(file.summary().missing()::contains)
                    .toList();
            if (!lacking.isEmpty()) {
                return acceptLoss(request, restores, lacking);
            }
            List<String> lines =
                    new ArrayList<>(List.of("the cluster already matches the backup; nothing was changed"));
            addAccess(lockouts, lines);
            lines.addAll(limits.describe());
            return new BackupCommandResult(lines, null, List.of());
        }
        String changes = describe(writes, unfinished);
        DataLoss loss = loss(preview);
        List<String> warnings = new ArrayList<>(limits.describe());
        warnings.addAll(PoolBackup.describeEnded(now, writes.settings()));
        warnings.addAll(file.summary().gaps().describeForRollback(now));
        if (!request.has(DataLossGuard.FORCE)) {
            throw ConsoleException.preview("nothing was changed yet. This backup was made at " + time
                    + "; a rollback would make these changes: "
                    + changes + (loss.isEmpty() ? "" : ". It would delete " + loss.describe())
                    + caution(preview) + accessPreview(lockouts)
                    + warnings.stream().map(line -> ". Also, " + line).collect(Collectors.joining())
                    + ". Repeat the command with --force to apply them");
        }
        List<String> lines = new ArrayList<>(List.of("all nodes are rolled back to " + time + ": " + changes));
        if (!loss.isEmpty()) {
            lines.add("the rollback has deleted " + loss.describe());
        }
        addAccess(lockouts, lines);
        lines.addAll(warnings);
        if (!writes.isEmpty()) {
            kept = saveCurrentState(request, file, preview.endedOwners(), lines);
            freeNames(preview);
            rollBackTables(file, request.option(LockoutFilter.OPTION), limits);
        }
        List<String> missing = restoreStoredData(request, file);
        Await.appliedEverywhere(cluster);
        return new BackupCommandResult(lines, kept, missing);
    }

    /** An operator who has lost the backup of an unfinished restore ends it with a rollback to a later, incomplete backup. */
    private BackupCommandResult acceptLoss(
            ConsoleRequest request, UnfinishedRestoreAlarms restores, List<String> lacking) throws ConsoleException {
        String loss = new DataLoss(lacking).describe();
        if (!request.has(DataLossGuard.FORCE)) {
            throw ConsoleException.preview(
                    "nothing was changed yet. The cluster matches this backup, so a rollback would only give up " + loss
                            + ". Repeat the command with --force to accept that loss");
        }
        restores.abandon(lacking);
        Await.appliedEverywhere(cluster);
        return new BackupCommandResult(List.of("the cluster has given up " + loss), null, List.of());
    }

    private static String accessPreview(LockoutFilter lockouts) {
        return (lockouts.returning().isEmpty()
                        ? ""
                        : ". Access would return for " + lockouts.returning().describe())
                + (lockouts.remaining().isEmpty() ? "" : ". Lockouts would remain for " + remaining(lockouts));
    }

    private static void addAccess(LockoutFilter lockouts, List<String> lines) {
        if (!lockouts.returning().isEmpty()) {
            lines.add("access has returned for " + lockouts.returning().describe());
        }
        if (!lockouts.remaining().isEmpty()) {
            lines.add("lockouts remain for " + remaining(lockouts));
        }
    }

    private static String remaining(LockoutFilter lockouts) {
        return lockouts.remaining().describe() + " (to lift them, add " + LockoutFilter.OPTION + " NAME,NAME or "
                + LockoutFilter.OPTION + " all)";
    }

    private boolean isGuest(String account) {
        return accounts.status(account).expiry() != null;
    }

    private RollbackPreview preview(TablesSnapshot now, BackupFile file) throws ConsoleException, IOException {
        RollbackPreview preview = RollbackPreview.of(snapshots.rules(), now, file, true, this::isGuest);
        if (!preview.unidentifiedAccounts().isEmpty()) {
            snapshots
                    .sections()
                    .deletedSince(file.summary().contents().createdAt(), Set.copyOf(preview.unidentifiedAccounts()))
                    .forEach(preview::replace);
        }
        return preview;
    }

    private static String describe(RollbackPreview preview, int unfinished) {
        if (unfinished == 0) {
            return preview.describe();
        }
        return (preview.isEmpty() ? "" : preview.describe() + "; ")
                + "accounts and rooms whose stored data an interrupted rollback left incomplete: " + unfinished
                + " completed";
    }

    private DataLoss loss(RollbackPreview preview) throws ConsoleException {
        Set<String> ended = preview.endedOwners();
        long offline = ended.stream()
                .mapToLong(owner -> cluster.tables()
                        .rows(BackupTables.OFFLINE_MESSAGES, owner + "/")
                        .size())
                .sum();
        return snapshots.sections().dataOf(ended).and(offline, "offline message", "offline messages");
    }

    private static String caution(RollbackPreview preview) {
        return preview.unidentifiedAccounts().isEmpty()
                ? ""
                : ". An earlier release created " + RollbackPreview.list(preview.unidentifiedAccounts())
                        + ", so the rollback cannot always tell whether such a name has passed to another person;"
                        + " if it has, delete that user first";
    }

    /** Writes the backup that undoes the rollback. It includes the files in S3 that the rollback deletes there. */
    private String saveCurrentState(ConsoleRequest request, BackupFile file, Set<String> ended, List<String> lines)
            throws ConsoleException, IOException {
        String name = "before-rollback-" + TIME.format(snapshots.now()) + BackupFile.EXTENSION;
        AtomicFileOutputStream out = request.terminal().create(name, false);
        int unreadable = snapshots
                .write(out, file.newCipher(snapshots.random()), ended::contains)
                .missing()
                .size();
        String saved = out.finish();
        lines.add("the previous state is in " + CommandFileResult.name(saved)
                + ", with the same passphrase; to undo the rollback, run \"backup rollback\" with that file and "
                + LockoutFilter.OPTION + " all");
        if (unreadable > 0) {
            lines.add("that file lacks "
                    + DataLoss.of(unreadable, "item", "items").describe()
                    + " that could not be read; \"backup check\" lists what is missing");
        }
        return saved;
    }

    /**
     * Ensures that the accounts which the rollback brings back inherit nothing from later accounts of the same names.
     * Those accounts are deleted like any other, which ends their sessions and removes their data and their rights.
     */
    private void freeNames(RollbackPreview preview) throws ConsoleException {
        List<String> names = new ArrayList<>(preview.restoredAccounts());
        for (String account : preview.replacedAccounts()) {
            hasChanged = true;
            deleteUploads(account);
            Await.done(accounts.del(account), Await.CHANGE_TIMEOUT);
            names.add(account);
        }
        for (List<String> batch : Lists.partition(names, NAMES_PER_CLEANUP)) {
            Await.done(deletedNames.prepare(batch), CLEANUP_TIMEOUT);
        }
    }

    /** The preview has named these files, which would otherwise outlast their account. */
    private void deleteUploads(String account) throws ConsoleException {
        BackupRule.Uploads uploads = snapshots.rules().uploads();
        if (uploads != null) {
            uploads.deleteOwned(cluster.tables(), account, CLEANUP_TIMEOUT);
        }
    }

    private void rollBackTables(BackupFile file, @Nullable String restoredAccess, RetainedLimits limits)
            throws ConsoleException, IOException {
        List<Row> rooms = cluster.tables().rows(BackupTables.ROOMS);
        TableRestorer.rollBack(
                snapshots.rules(),
                cluster.tables(),
                file,
                this::isGuest,
                this::requireAllMembers,
                snapshots.now(),
                restoredAccess,
                limits);
        hasChanged = true;
        for (Row room : rooms) {
            if (cluster.tables().get(BackupTables.ROOMS, room.key()) == null) {
                snapshots.sections().deleteRoom(room.key());
            }
        }
    }

    private List<String> restoreStoredData(ConsoleRequest request, BackupFile file)
            throws ConsoleException, IOException {
        String backup = file.summary().contents().id();
        Set<String> pending = progress.pendingOwners(backup);
        if (pending.isEmpty()) {
            return List.of();
        }
        hasChanged = true;
        request.progress("restoring archives, profiles and uploaded files");
        // An account that is deleted meanwhile loses its mark, so a new account of that name gets none of its data.
        Predicate<String> returning = owner -> pending.contains(owner) && progress.isPending(owner);
        List<String> missing = new ArrayList<>(snapshots.sections().restore(file, returning));
        BackupRule.Uploads uploads = snapshots.rules().uploads();
        if (uploads != null) {
            Set<String> uploaders = LinkedUploadRestorer.restoreRecords(uploads, cluster.tables(), file, returning);
            if (!uploaders.isEmpty()) {
                missing.addAll(snapshots.sections().restore(file, uploads.section(), uploaders::contains));
            }
        }
        progress.finishRollback(backup);
        return missing;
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
}
