package org.trestle.operations.backup;

import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.feature.turn.TurnAdminOperations;
import org.trestle.operations.xmpp.XmppAdminOperations;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code backup} commands, which save the whole cluster in one encrypted file and restore it. */
public final class BackupCommands {
    /** The option that adds the content of the files in an S3 bucket to a backup. */
    public static final String INCLUDE_BUCKET = "--include-bucket";

    private final Dependencies dependencies;
    private final Supplier<List<String>> contacts;

    /**
     * The dependencies of the backup commands.
     *
     * @param own this node's local files
     */
    public record Dependencies(
            Cluster cluster,
            Membership membership,
            BackupCreator snapshots,
            NodeSettingsAndKeyFiles own,
            XmppAdminOperations xmpp,
            TurnAdminOperations turn,
            LocalNodeSettingsManager changes,
            Accounts accounts,
            DeletedAccountTombstones deletedNames,
            LiveOriginalGuard original) {}

    /** @param contacts describes what this node contacts outside its cluster */
    public BackupCommands(Dependencies dependencies, Supplier<List<String>> contacts) {
        this.contacts = contacts;
        this.dependencies = dependencies;
    }

    public static List<CommandDefinition<BackupCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.needing(
                        "--password-file",
                        CommandDefinition.change(
                                "backup snapshot",
                                "<name> [--password-file FILE] [--include-bucket] [--force]",
                                "writes a backup of the whole cluster to the encrypted file <name>.bak",
                                BackupCommandResult.FIELDS,
                                BackupCommands::snapshot)),
                checkDefinition(),
                CommandDefinition.needing(
                        "--password-file",
                        CommandDefinition.change(
                                "backup rollback",
                                "<backup-file> [--password-file FILE] [--restore-access NAMES] [--force]",
                                "rolls the running cluster back to a backup; without --force it only shows what would change; lockouts remain except for NAMES (a,b or all)",
                                BackupCommandResult.FIELDS,
                                BackupCommands::rollback)),
                CommandDefinition.needing(
                        "--password-file",
                        CommandDefinition.change(
                                "backup restore",
                                "<backup-file> [<address>] [<token>] [--as NODE] [--trial] [--password-file FILE] [--drop-data] [--force]",
                                "restores a backup as a new cluster; with an address and a token, this node joins that cluster; with --trial, it contacts nothing outside itself",
                                RestoreResult.FIELDS,
                                BackupCommands::restore)));
    }

    private BackupCommandResult rollback(ConsoleRequest request) throws ConsoleException, IOException {
        return new RollbackProcedure(
                        dependencies.cluster(),
                        dependencies.snapshots(),
                        dependencies.accounts(),
                        dependencies.deletedNames())
                .run(request);
    }

    private RestoreResult restore(ConsoleRequest request) throws ConsoleException, IOException {
        return new RestoreProcedure(
                        dependencies.cluster(),
                        dependencies.membership(),
                        dependencies.own(),
                        dependencies.snapshots(),
                        dependencies.original(),
                        contacts)
                .run(
                        request,
                        new NodeFilesRestorer(
                                dependencies.own(), dependencies.xmpp(), dependencies.turn(), dependencies.changes()));
    }

    /** Returns {@code backup check}, the only backup command that works without a running node. */
    public static ConsoleCommand<?> check() {
        CommandDefinition<BackupCommands, BackupCheckResult> check = checkDefinition();
        return new ConsoleCommand<>(
                check.words(),
                check.usage(),
                check.summary(),
                check.permission(),
                check.result(),
                BackupCommands::checkFile);
    }

    private static CommandDefinition<BackupCommands, BackupCheckResult> checkDefinition() {
        return CommandDefinition.needing(
                "--password-file",
                CommandDefinition.readOnly(
                        "backup check",
                        "<backup-file> [--password-file FILE]",
                        "verifies a backup and shows its contents",
                        BackupCheckResult.FIELDS,
                        (commands, request) -> checkFile(request)));
    }

    private static BackupCheckResult checkFile(ConsoleRequest request) throws ConsoleException, IOException {
        return new BackupCheckResult(
                BackupFile.open(request).summary(), Runtime.getRuntime().maxMemory());
    }

    private BackupCommandResult snapshot(ConsoleRequest request) throws ConsoleException, IOException {
        String name = request.argument(0);
        AtomicFileOutputStream file = request.terminal()
                .create(
                        name.endsWith(BackupFile.EXTENSION) ? name : name + BackupFile.EXTENSION,
                        request.has(DataLossGuard.FORCE));
        String passphrase = BackupCreator.checkPassphrase(
                request.secret(BackupFile.PASSPHRASE_OPTION, "passphrase for the backup", true));
        ReadBarrier.await(dependencies.cluster(), request);
        BackupCreator.Written written = dependencies.snapshots().write(file, passphrase, request.has(INCLUDE_BUCKET));
        return written.result(
                file.finish(),
                "the file cannot be opened without the passphrase, so store that separately; verify the file with \"backup check\"");
    }
}
