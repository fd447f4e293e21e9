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
    public static final Capability DECLARATION =
            Capability.builder().commands(SettingsCommands::definitions).build();

    private static final Duration MAX_WAIT_FOR_OTHERS = Duration.ofMinutes(5);
    private static final String USAGE = "<file> [" + Reconciler.PRUNE + "]";

    private record Report(List<SettingChange> changes, List<String> kept, List<String> notCompared) {
        String text(String summary) {
            StringBuilder text = new StringBuilder();
            changes.forEach(change -> text.append(change.text()));
            kept.forEach(
                    setting -> text.append("kept, although not in the file: " + TerminalEscaper.of(setting) + "\n"));
            notCompared.forEach(setting -> text.append("not compared: " + TerminalEscaper.of(setting) + "\n"));
            return text + summary + changes.size() + "\n";
        }
    }

    private final NodeContext node;
    private final List<Capability> capabilities;

    private SettingsCommands(NodeContext node, List<Capability> capabilities) {
        this.node = node;
        this.capabilities = capabilities;
    }

    public static void install(NodeContext node, List<Capability> capabilities) {
        node.hooks().addCommands(definitions(), new SettingsCommands(node, capabilities));
        node.hooks().setChangeDetectors(new ChangeDetectors(node, capabilities)::of);
    }

    private static List<CommandDefinition<SettingsCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "settings export",
                        "",
                        "prints the settings of the cluster as one HOCON file, with references in place of secrets",
                        OutputFields.<String>of()
                                .with("settings", OutputSchema.TEXT, text -> text)
                                .withText(printed -> ""),
                        SettingsCommands::export),
                // This command requires write permission although it changes nothing, because it compares secrets.
                CommandDefinition.change(
                        "settings diff",
                        USAGE,
                        "checks a settings file, and shows what applying it would change",
                        report("differs", "Settings that differ: "),
                        SettingsCommands::diff),
                CommandDefinition.change(
                        "settings apply",
                        USAGE,
                        "makes the cluster match a settings file; --prune: also deletes the entries that the file's sections lack",
                        report("changed", "SUCCESS: settings changed: "),
                        SettingsCommands::apply));
    }

    private static OutputFields<Report> report(String flag, String summary) {
        return OutputFields.<Report>of()
                .with("success", OutputSchema.FLAG, report -> true)
                .with(flag, OutputSchema.FLAG, report -> !report.changes().isEmpty())
                .with("changes", OutputSchema.list(SettingChange.FIELDS), Report::changes)
                .with("kept", OutputSchema.list(OutputSchema.TEXT), Report::kept)
                .with("notCompared", OutputSchema.list(OutputSchema.TEXT), Report::notCompared)
                .withText(report -> report.text(summary));
    }

    private String export(ConsoleRequest request) throws ConsoleException, IOException {
        // Without a quorum, the node might export an outdated or empty state, which --prune would later restore.
        ReadBarrier.require(node.cluster());
        String text = SettingsFileWriter.export(Capability.settingsOf(capabilities), node);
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
        return new Report(file.plan(), file.kept(), file.notCompared());
    }

    private Report apply(ConsoleRequest request) throws ConsoleException, IOException {
        Reconciler file = read(request);
        // A file without differences needs no lock, and so writes nothing to the log.
        List<SettingChange> changes = file.plan().isEmpty()
                ? List.of()
                : DestructiveOperationLock.runInTurn(
                        node.cluster(), "settings apply", MAX_WAIT_FOR_OTHERS, file::apply);
        return new Report(changes, file.kept(), file.notCompared());
    }

    private Reconciler read(ConsoleRequest request) throws ConsoleException, IOException {
        List<SettingsSection<?>> sections = Capability.settingsOf(capabilities);
        Mistakes mistakes = new Mistakes(SettingsFileReader.nameOf(request));
        Map<String, DeclaredSection> declared = new SettingsFileReader(request, mistakes).read(sections);
        mistakes.requireNone(request);
        return new Reconciler(
                node, request, mistakes, new CommandDispatcher(node.hooks().commands()), sections, declared);
    }
}
