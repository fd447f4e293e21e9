package org.trestle.node.backup;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.CommandFileResult;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.ConsoleRequest;
import org.trestle.node.console.ReadBarrier;
import org.trestle.node.console.Subsystem;
import org.trestle.node.settings.LocalNodeSettingsManager;
import org.trestle.node.shell.AtomicFileOutputStream;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.TurnAdminOperations;
import org.trestle.node.xmpp.XmppAdminOperations;

/** The {@code backup} commands, which save the whole cluster in one encrypted file and restore it. */
public final class BackupCommands implements Subsystem {
    static final String FORCE = "--force";

    /** The minimum passphrase length. An attacker who obtains the file can guess without a rate limit. */
    private static final int MIN_PASSPHRASE_CHARS = 8;

    private final Dependencies dependencies;

    /**
     * The dependencies of the backup commands.
     *
     * @param own this node's local files
     * @param guests tests whether an account is a guest account, which expires automatically
     */
    public record Dependencies(
            Cluster cluster,
            Membership membership,
            BackupCreator snapshots,
            NodeSettingsAndKeyFiles own,
            XmppAdminOperations xmpp,
            TurnAdminOperations turn,
            LocalNodeSettingsManager changes,
            Predicate<String> guests) {}

    public BackupCommands(Dependencies dependencies) {
        this.dependencies = dependencies;
    }

    @Override
    public String name() {
        return "backup";
    }

    @Override
    public List<ConsoleCommand<?>> commands() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<BackupCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "backup snapshot",
                        "<name> [--password-file FILE] [--force]",
                        "writes a backup of the whole cluster to the encrypted file <name>.bak",
                        CommandFileResult.FIELDS,
                        BackupCommands::snapshot),
                checkDefinition(),
                CommandDefinition.change(
                        "backup rollback",
                        "<backup-file> [--password-file FILE] [--force]",
                        "rolls the running cluster back to a backup; without --force it only shows what would change",
                        CommandFileResult.FIELDS,
                        BackupCommands::rollback),
                CommandDefinition.change(
                        "backup restore",
                        "<backup-file> [<address>] [<token>] [--as NODE] [--password-file FILE] [--drop-data]",
                        "restores a backup as a new cluster; with an address and a token, this node joins that cluster",
                        RestoreResult.FIELDS,
                        BackupCommands::restore));
    }

    private CommandFileResult rollback(ConsoleRequest request) throws ConsoleException, IOException {
        return new RollbackProcedure(dependencies.cluster(), dependencies.snapshots(), dependencies.guests())
                .run(request);
    }

    private RestoreResult restore(ConsoleRequest request) throws ConsoleException, IOException {
        return new RestoreProcedure(
                        dependencies.cluster(),
                        dependencies.membership(),
                        dependencies.own(),
                        dependencies.snapshots().sections())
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
        return CommandDefinition.readOnly(
                "backup check",
                "<backup-file> [--password-file FILE]",
                "verifies a backup and shows its contents",
                BackupCheckResult.FIELDS,
                (commands, request) -> checkFile(request));
    }

    private static BackupCheckResult checkFile(ConsoleRequest request) throws ConsoleException, IOException {
        return new BackupCheckResult(
                BackupFile.open(request).summary(), Runtime.getRuntime().maxMemory());
    }

    private CommandFileResult snapshot(ConsoleRequest request) throws ConsoleException, IOException {
        String name = request.argument(0);
        AtomicFileOutputStream file = request.terminal()
                .create(name.endsWith(BackupFile.EXTENSION) ? name : name + BackupFile.EXTENSION, request.has(FORCE));
        String passphrase = request.secret(BackupFile.PASSPHRASE_OPTION, "passphrase for the backup", true);
        if (passphrase.codePointCount(0, passphrase.length()) < MIN_PASSPHRASE_CHARS) {
            throw new ConsoleException("the passphrase must have at least " + MIN_PASSPHRASE_CHARS
                    + " characters, because anyone who obtains the file can try unlimited guesses");
        }
        ReadBarrier.await(dependencies.cluster(), request);
        OutputStream out = new BufferedOutputStream(file, BackupCipher.BLOCK_BYTES);
        BackupSummary summary = dependencies
                .snapshots()
                .write(out, BackupCipher.of(passphrase, dependencies.snapshots().random()));
        out.flush();
        String place = file.finish();
        BackupManifest contents = summary.contents();
        int nodes = contents.members().size();
        List<String> lines = new ArrayList<>();
        lines.add(CommandFileResult.name(place) + " contains the whole cluster: "
                + (nodes == 1 ? "one node" : nodes + " nodes") + ", " + summary.describe());
        contents.members().stream()
                .filter(member -> member.files() == null)
                .forEach(member -> lines.add(
                        "it lacks the certificate and the settings of " + member.name() + ", which did not respond"));
        if (!contents.caution().isEmpty()) {
            lines.add("it was " + contents.caution());
        }
        lines.add("the file cannot be opened without the passphrase, so store that separately; verify "
                + "the file with \"backup check\"");
        return new CommandFileResult(lines, place);
    }
}
