package org.trestle.operations.settings;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.settings.SettingsFileReader.DeclaredSection;
import org.trestle.runtime.config.HoconValue;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code settings} commands, with which the settings of a cluster are kept in one file. */
public final class SettingsCommands {
    private static final Duration MAX_WAIT_FOR_OTHERS = Duration.ofMinutes(5);

    private record Report(
            List<SettingChange> changes,
            List<String> kept,
            List<String> notCompared,
            List<String> lockouts,
            List<String> remainingAccess) {
        static Report of(List<SettingChange> changes, Reconciler file) throws ConsoleException {
            return new Report(changes, file.kept(), file.notCompared(), file.lockouts(), file.remainingAccess());
        }

        String text(String summary) {
            StringBuilder text = new StringBuilder();
            changes.forEach(change -> text.append(change.text()));
            kept.forEach(
                    setting -> text.append("kept, although not in the file: " + TerminalEscaper.of(setting) + "\n"));
            notCompared.forEach(setting -> text.append("not compared: " + TerminalEscaper.of(setting) + "\n"));
            lockouts.forEach(setting -> text.append(
                    "WARNING: not applied, because it may undo a revocation: " + TerminalEscaper.of(setting) + "\n"));
            remainingAccess.forEach(setting -> text.append(
                    "WARNING: access remains, although not in the file: " + TerminalEscaper.of(setting) + "\n"));
            return text + summary + changes.size() + "\n";
        }
    }

    private final NodeContext node;
    private final List<Capability<?>> capabilities;

    SettingsCommands(NodeContext node, List<Capability<?>> capabilities) {
        this.node = node;
        this.capabilities = capabilities;
    }

    static List<CommandDefinition<SettingsCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "settings export",
                        "",
                        "prints the settings of the cluster as one HOCON file, with references in place of secrets",
                        OutputFields.<String>of(fields -> fields.with("settings", OutputSchema.TEXT, text -> text)
                                .withText(printed -> "")),
                        SettingsCommands::export),
                // This command requires write permission although it changes nothing, because it compares secrets.
                CommandDefinition.changing(
                        ChangeScope.Fixed.NOTHING,
                        CommandDefinition.change(
                                "settings diff",
                                ApplyOptions.USAGE,
                                "checks a settings file, and shows what applying it would change",
                                report("differs", "Settings that differ: "),
                                SettingsCommands::diff)),
                CommandDefinition.change(
                        "settings apply",
                        ApplyOptions.USAGE,
                        "makes the cluster match a settings file; --prune-managed: also removes what was deleted from the file; --prune: all that its sections lack; lockouts remain except for NAMES (a,b or all)",
                        report("changed", "SUCCESS: settings changed: "),
                        SettingsCommands::apply));
    }

    private static OutputFields<Report> report(String flag, String summary) {
        return OutputFields.<Report>of(fields -> fields.with("success", OutputSchema.FLAG, report -> true)
                .with(flag, OutputSchema.FLAG, report -> !report.changes().isEmpty())
                .with("changes", OutputSchema.list(SettingChange.FIELDS), Report::changes)
                .with("kept", OutputSchema.list(OutputSchema.TEXT), Report::kept)
                .with("notCompared", OutputSchema.list(OutputSchema.TEXT), Report::notCompared)
                .with("lockouts", OutputSchema.list(OutputSchema.TEXT), Report::lockouts)
                .with("remainingAccess", OutputSchema.list(OutputSchema.TEXT), Report::remainingAccess)
                .withText(report -> report.text(summary)));
    }

    private String export(ConsoleRequest request) throws ConsoleException, IOException {
        // Without a quorum, the node might export an outdated or empty state, which --prune would later restore.
        ReadBarrier.require(node.cluster());
        String text = SettingsFileWriter.export(Capability.settingsOf(capabilities), node, request.maySeeSecrets());
        if (HoconValue.isTooLarge(text)) {
            request.progress(
                    "WARNING: this export is too large to apply at once; split it, and apply the parts without --prune");
        }
        if (!request.batch()) {
            // The dispatcher would take a quoted value such as "user list" for a suggested command, and rewrite it.
            request.terminal().out(text);
        }
        return text;
    }

    private Report diff(ConsoleRequest request) throws ConsoleException, IOException {
        Reconciler file = read(request);
        return report(request, file.plan(), file);
    }

    private Report apply(ConsoleRequest request) throws ConsoleException, IOException {
        Reconciler file = read(request);
        // A file that is applied and recorded needs no lock, and so writes nothing to the log.
        List<SettingChange> changes =
                file.plan().isEmpty() && file.recordUpdates().isEmpty()
                        ? List.of()
                        : DestructiveOperationLock.runInTurn(
                                node.cluster(), "settings apply", MAX_WAIT_FOR_OTHERS, file::apply);
        return report(request, changes, file);
    }

    private static Report report(ConsoleRequest request, List<SettingChange> changes, Reconciler file)
            throws ConsoleException {
        file.ambiguousSecrets()
                .forEach(secret ->
                        request.progress("WARNING: the cluster keeps its secret for " + TerminalEscaper.of(secret)));
        return Report.of(changes, file);
    }

    private Reconciler read(ConsoleRequest request) throws ConsoleException, IOException {
        ApplyOptions options = ApplyOptions.of(request);
        List<SettingsSection<?>> sections = Capability.settingsOf(capabilities);
        Mistakes mistakes = new Mistakes(SettingsFileReader.nameOf(request));
        Map<String, DeclaredSection> declared = new SettingsFileReader(request, mistakes).read(sections);
        mistakes.requireNone(request);
        Reconciler file = new Reconciler(
                node,
                request,
                options,
                mistakes,
                new CommandDispatcher(node.hooks().commands()),
                sections,
                declared);
        return file;
    }
}
