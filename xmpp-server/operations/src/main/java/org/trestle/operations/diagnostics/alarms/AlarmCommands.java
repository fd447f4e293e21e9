package org.trestle.operations.diagnostics.alarms;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.alarm.AlarmCollector.ReportedAlarm;
import org.trestle.admin.capability.Capability;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.cluster.ClusterCapability;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp alarms} command. */
public final class AlarmCommands implements Subsystem {
    public static final OutputFields<ReportedAlarm> ALARM = OutputFields.of(fields -> fields.with(
                    "id", OutputSchema.TEXT, seen -> seen.active().id())
            .with("type", OutputSchema.TEXT, seen -> seen.active().alarm().type())
            .with("about", OutputSchema.TEXT, seen -> seen.active().alarm().about())
            .with(
                    "activeTimeSeconds",
                    OutputSchema.NUMBER,
                    seen -> seen.active().age().toSeconds())
            .with(
                    "failureReason",
                    OutputSchema.TEXT,
                    seen -> seen.active().alarm().reason())
            .with("words", OutputSchema.TEXT, ReportedAlarm::description)
            .with("cure", OutputSchema.TEXT, seen -> seen.active().alarm().remedy())
            .optional("node", OutputSchema.TEXT, seen -> seen.node().isEmpty() ? null : seen.node()));

    private static final OutputFields<List<ReportedAlarm>> ALARMS =
            OutputFields.lines("alarms", ALARM, AlarmCommands::line, "this node sees no active alarms");

    private final AlarmCollector alarms;
    private final Map<String, Capability.AlarmType> types = new HashMap<>();

    AlarmCommands(AlarmCollector alarms, List<Capability.AlarmType> declared) {
        this.alarms = alarms;
        declared.forEach(type -> types.put(type.type(), type));
    }

    private static String line(ReportedAlarm seen) {
        return TerminalEscaper.of(seen.description()) + " (for "
                + DurationText.format(seen.active().age()) + ")\n  "
                + TerminalEscaper.of(seen.active().alarm().remedy());
    }

    @Override
    public String name() {
        return "alarms";
    }

    public static List<CommandDefinition<AlarmCommands, ?>> definitions() {
        return List.of(CommandDefinition.readOnly(
                "xmpp alarms",
                "",
                "shows the active alarms of all nodes, with their remedies",
                ALARMS,
                AlarmCommands::list));
    }

    /** Returns the alarms of all nodes, and warns of the nodes that did not answer. */
    public List<ReportedAlarm> list(ConsoleRequest request) throws ConsoleException {
        return await(alarms.request(), request);
    }

    /** Asks all nodes for their alarms now, and returns the action that completes {@link #list}. */
    public ConsoleCommand.Action<List<ReportedAlarm>> startListing() {
        AlarmCollector.Pending pending = alarms.request();
        return request -> await(pending, request);
    }

    private static List<ReportedAlarm> await(AlarmCollector.Pending pending, ConsoleRequest request)
            throws ConsoleException {
        return pending.await(silent ->
                request.progress(String.join(", ", silent) + " did not answer: alarms raised there are not shown"));
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        return alarms.now().stream()
                .filter(seen -> !seen.node().isEmpty() || !typeOf(seen).checkedByDoctor())
                .map(this::finding)
                .toList();
    }

    /** A member with a later release can report a type that this node does not know. */
    private Capability.AlarmType typeOf(ReportedAlarm seen) {
        String type = seen.active().alarm().type();
        return types.getOrDefault(type, new Capability.AlarmType(type, "", Layer.LOGIN, Set.of(), false));
    }

    private DiagnosticFinding finding(ReportedAlarm seen) {
        Capability.AlarmType type = typeOf(seen);
        // Another node's loss of quorum stops nothing on this one.
        boolean isHarmless = type.type().equals(ClusterCapability.QUORUM_LOST)
                && !seen.node().isEmpty();
        return new DiagnosticFinding(
                type.layer(),
                isHarmless ? Set.of() : type.stops(),
                seen.description() + " (for "
                        + DurationText.format(seen.active().age()) + ")",
                seen.active().alarm().remedy());
    }

    @Override
    public void start() {
        alarms.own().begin();
    }

    @Override
    public void close() {
        alarms.own().close();
    }
}
